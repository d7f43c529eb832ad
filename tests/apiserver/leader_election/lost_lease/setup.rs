//! A leader that has lost its Lease stops setting a database up: its settings, its extensions, its marker and its credential.

use covenant::cluster::fence::Fence;
use covenant::controller::database::backend::PostgresBackend;
use harness::admin_client;
use harness::lab::{DATABASE, INSTANCE, Lab, TENANT, uid};
use harness::vault::{IN_MEMORY, Vault};
use harness::world::team::rotating_database;
use harness::world::wired::is_credential;
use harness::world::{World, new_database, store};
use serde_json::json;

use super::succession::{Succession, closing};

/// A start-up message.
const ADMIN_LOGIN_TO_SHOP: &str = "user\0administrator\0database\0shop\0";

#[test]
#[ignore = "slow"]
fn a_former_leader_applies_no_setting() {
    // Only before PostgreSQL 16 does an inspection grant the ADMIN OPTION.
    let succession = Succession::of(World::builder("lease-settings").major(14));
    let world = &succession.world;
    world.restrict_public_schema();
    world.tenant("shop", &rotating_database());
    world.switch_login("shop", "1");

    succession.assert_former_leader_refuses(|| {
        world.sql("postgres", "REVOKE ADMIN OPTION FOR shop FROM administrator");
        world.patch_spec(DATABASE, &world.database_of("shop"), &json!({"connectionLimit": 20}));
    });
    succession.assert_former_leader_refuses(|| drop(world.sql("postgres", "REVOKE shop FROM _shop")));
    succession.assert_former_leader_refuses(|| {
        world.sql("postgres", "CREATE ROLE monitor LOGIN");
        world.patch_spec(INSTANCE, "main", &json!({"connectRole": "monitor"}));
    });
    succession
        .assert_former_leader_refuses(|| world.patch_spec(INSTANCE, "main", &json!({"connectRole": null})));

    // The owner may install the first extension. Only the admin role can try the second, and only in a new database.
    succession.assert_former_leader_refuses(|| {
        world.patch_spec(TENANT, "shop", &json!({"extensions": ["citext"]}));
    });
    let mut spec = new_database();
    spec["extensions"] = json!(["dblink"]);
    succession.assert_former_leader_refuses_after(&[&ADMIN_LOGIN_TO_SHOP.replace("shop", "blog")], || {
        world.lab.create(TENANT, "blog", &spec);
    });
}

#[test]
#[ignore = "slow"]
fn a_former_leader_neither_completes_a_database_nor_takes_one_over() {
    let succession = Succession::new("lease-setup");
    let world = &succession.world;
    let lab = &world.lab;
    world.sql(
        "template1",
        "ALTER SCHEMA public OWNER TO administrator; REVOKE CREATE ON SCHEMA public FROM PUBLIC",
    );
    succession.assert_former_leader_refuses_after(&[ADMIN_LOGIN_TO_SHOP], || {
        lab.create(DATABASE, "former", &Lab::database_spec("shop"));
    });
    let former = uid(&lab.until_reason(DATABASE, "former", "Available"));

    // The Lease is lost while the credential is copied.
    succession.stop_successor();
    lab.force_delete(DATABASE, "former");
    lab.database("shop");
    world.annotate(DATABASE, "shop", "former-uid", &former);
    let fence = Fence::open();
    lab.proxy.on_writes(1, closing(fence.clone()), is_credential);
    let assert_no_change = succession.no_further_change();
    succession.until_refused(succession.start_leader(fence), assert_no_change);
    lab.until_reason(DATABASE, "shop", "Available");
}

#[test]
#[ignore = "slow"]
fn a_former_leader_neither_writes_nor_deletes_in_openbao() {
    let mut succession = Succession::new("lease-openbao");
    let vault = Vault::start(succession.world.lab.cluster(), IN_MEMORY);
    succession.flags = vault.flags(&[]);
    let lab = &succession.world.lab;
    succession.world.restart_with(vault.flags(&[]));

    // After the first login, a leader stores the database's identity with the credential.
    let fence = Fence::open();
    let (leader, held) = succession.hold_leader(&fence, &["user\0shop\0"], || drop(lab.database("shop")));
    let uid = uid(&lab.get(DATABASE, "shop"));
    let version = || vault.get(&format!("secret/data/covenant/{uid}"))["metadata"]["version"].clone();
    fence.close();
    drop(held);
    succession.until_refused(leader, || assert_eq!(version(), 1));
    lab.until_reason(DATABASE, "shop", "Available");

    // This store has its token before the Lease is lost.
    let client = lab.block_on(admin_client(lab.cluster()));
    let store = store(&client, &succession.flags);
    assert!(lab.block_on(store.read(&uid)).unwrap().is_some());
    let _backend = PostgresBackend::new(client, "covenant-system", fence, store.clone());
    assert!(lab.block_on(store.remove(&uid)).is_err());
    assert_eq!(version(), 2);
}

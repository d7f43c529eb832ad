//! A team that keeps its database, or gets it back, keeps its password and is not held.

use harness::lab::{DATABASE, Lab, TENANT};
use harness::wait_until;
use harness::world::backup::back_up;
use harness::world::fixtures::tenant_with_row;
use harness::world::restores::{
    Statuses, catalog, claim, hand_back, replace_cluster, store_record, stored_record,
};
use harness::world::{World, new_database};
use serde_json::{Value, json};

use super::{ask_for_shop, let_friend_in, prune};

#[test]
#[ignore = "slow"]
fn a_take_over_for_the_same_name_keeps_the_password_but_a_reopening_does_not() {
    let world = &World::new("take-over-same");
    let lab = &world.lab;
    tenant_with_row(world, "shop", &new_database(), "Retain");
    let login = world.secret("shop");
    let_friend_in(world, "shop");
    let _session = world.open_session(&login, "shop", "TABLE rows");
    let name = format!("{}/shop", lab.namespace);
    let assert_undisturbed = || {
        lab.until_reason(TENANT, "shop", "Ready");
        assert!(world.secret("shop")["password"] == login["password"], "the password was replaced");
        assert_eq!(world.session_count(), "1");
    };

    prune(world, "shop");
    let (_, offer) = ask_for_shop(world, "shop");
    assert!(offer.contains(&format!("last used by {name}")), "{offer}");
    lab.follow(&offer, "former-uid");
    assert_undisturbed();

    // Git brings back a reserved Database, and then its Tenant.
    prune(world, "shop");
    lab.create(DATABASE, "kept", &Lab::database_spec("shop"));
    world.annotate(DATABASE, "kept", "reserved-for", &name);
    lab.follow(&world.until_message(DATABASE, "kept", "former-uid"), "former-uid");
    lab.until_reason(DATABASE, "kept", "Available");
    let reopen = ["reopen", "pgdb/kept", "--for", &name, "--yes"];
    world.run_covenant(&reopen).assert_code(1).assert_stderr_has("covenant revoke pgdb/kept");
    lab.create(TENANT, "shop", &claim("kept"));
    assert_undisturbed();

    world.release("shop");
    lab.create(TENANT, "shop", &claim("kept"));
    world.run_covenant(&reopen).assert_code(1).assert_stderr_has(" is held: ");
    assert!(!world.logs_in(&login));
}

#[test]
#[ignore = "slow"]
fn a_tenant_with_a_secret_has_its_records_corrected() {
    let world = &World::new("record-corrected");
    let lab = &world.lab;
    tenant_with_row(world, "shop", &new_database(), "Retain");
    let_friend_in(world, "shop");
    let (database, before) = (world.database_of("shop"), catalog(world));
    let (ready, name) = (lab.get(TENANT, "shop"), format!("{}/shop", lab.namespace));

    for record in [json!({"named": "other/team"}), json!("unknown"), json!("lockedOut"), Value::Null] {
        world.kill();
        store_record(world, &database, &record);
        world.sql_as(&world.secret("shop"), "COMMENT ON DATABASE shop IS 'covenant-tenant:other/team'");

        world.start();

        wait_until("the record", || stored_record(world, &database) == json!({"named": name}));
        let comment = "SELECT shobj_description(oid, 'pg_database') FROM pg_database WHERE datname = 'shop'";
        assert_eq!(world.sql("postgres", comment), format!("covenant-tenant:{name}"));
    }

    // A comment that leaves no room for the record disturbs nobody either.
    world.sql_as(&world.secret("shop"), &format!("COMMENT ON DATABASE shop IS '{}'", "x".repeat(70_000)));
    world.restart_controllers();
    lab.until_idle();
    lab.until_reason(DATABASE, &database, "Bound");
    world.assert_ready_unchanged(&ready);
    assert!(catalog(world) == before, "a password was replaced");
}

#[test]
#[ignore = "slow"]
fn a_backup_from_before_the_record_is_handed_back_with_its_password() {
    let world = &World::new("record-missing");
    let lab = &world.lab;
    tenant_with_row(world, "shop", &new_database(), "Retain");
    let_friend_in(world, "shop");
    let (database, login) = (world.database_of("shop"), world.secret("shop"));
    world.kill();
    store_record(world, &database, &Value::Null);

    replace_cluster(world, &back_up(world), Statuses::Lost);
    let offer = world.until_message(DATABASE, &database, "covenant hand-back");
    hand_back(world, &["shop"]);

    lab.until_reason(TENANT, "shop", "Ready");
    assert!(world.secret("shop")["password"] == login["password"], "the password was replaced");
    assert!(offer.contains(&format!("{}/shop", lab.namespace)), "{offer}");
    assert!(offer.contains("revoke that if it was another team's"), "{offer}");
}

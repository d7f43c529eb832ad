//! After the request, the Tenant is deleted or replaced, or a failover undoes the revocation.

use harness::lab::{DATABASE, TENANT, uid};
use harness::world::standby::Standby;
use harness::world::{World, new_database};
use serde_json::json;

#[test]
#[ignore = "slow"]
fn a_revocation_outlives_the_tenant_that_asked_for_it() {
    let world = World::new("outlived");
    let (leaked, database) = (world.tenant("shop", &new_database()), world.database_of("shop"));
    world.server.stop().unwrap();
    world.annotate(TENANT, "shop", "revoke", "leak");
    let uid = uid(&world.lab.get(TENANT, "shop"));
    world.release("shop");
    world.server.restart().unwrap();
    world.until_answered(DATABASE, &database, "revocation", &uid);
    assert!(!world.logs_in(&leaked));
}

#[test]
#[ignore = "slow"]
fn next_tenant_can_reuse_a_revoke_value() {
    let world = World::new("same-value");
    let database = world.provision_database("shop");
    world.revoke("shop", "1");
    world.reopen("shop");
    world.tenant("next", &json!({"databaseRef": {"name": database}}));
    assert!(world.lab.get(TENANT, "next")["status"]["login"].is_null());
    world.revoke("next", "1");
}

#[test]
#[ignore = "slow"]
fn the_advice_after_a_lost_revocation_ends_the_leaked_password_and_its_session() {
    let world = World::builder("lost-revocation").inspected_often().start();
    let leaked = world.tenant("shop", &new_database());
    let standby = Standby::of(&world.server);
    world.annotate(TENANT, "shop", "revoke", "1");
    world.until_revoked("shop", "1");
    standby.promote(&world.server);
    let _intruder = world.open_session(&leaked, "shop", "SELECT 1");
    world.until_message(DATABASE, &world.database_of("shop"), "an earlier password may work");
    world.lab.follow(&world.until_message(TENANT, "shop", "an earlier password may work"), "covenant revoke");
    world.until_usable("shop");
    assert!(!world.logs_in(&leaked));
    assert_eq!(world.session_count(), "0");
}

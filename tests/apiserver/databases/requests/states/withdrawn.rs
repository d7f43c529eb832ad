//! Tests requests that change while the controller waits for a connection. The request counts as it is when its turn comes.

use harness::lab::{DATABASE, TENANT};
use harness::postgresql::Frozen;
use harness::wait_until;
use harness::world::team::rotating_database;
use harness::world::{World, new_database};
use serde_json::json;

use super::tenant_in_overlap;

/// The number of the controller's ordinary connections to one server.
const CONNECTIONS: usize = 2;

#[test]
#[ignore = "slow"]
fn abandon_keeps_a_database_whose_drop_has_not_started() {
    let world = World::new("abandon");
    let lab = &world.lab;
    let tenants = ["a", "b", "c", "d", "e", "f"];
    let secrets = tenants.map(|tenant| world.tenant(tenant, &new_database()));

    let frozen = Frozen::new(&world.server);
    let databases = tenants.map(|tenant| world.drop_tenant(tenant));
    for database in &databases {
        lab.until(DATABASE, database, "deleting", |database| database["status"]["phase"] == "Deleting");
    }
    // The drops must be waiting for a connection by now.
    lab.until_silent();
    for database in &databases {
        world.annotate(DATABASE, database, "abandon", "true");
    }
    drop(frozen);
    for database in &databases {
        lab.until_gone(DATABASE, database);
    }
    lab.until_quiet();

    let mut kept = 0;
    for ((tenant, database), secret) in tenants.iter().zip(&databases).zip(&secrets) {
        let is_kept = world.databases_and_roles(tenant) == (1, 1) && world.logs_in(secret);
        let has_event =
            |reason: &str| world.database_events(database).iter().any(|event| event["reason"] == reason);
        if is_kept {
            kept += 1;
            wait_until("an Event says that the data stays", || has_event("DatabaseRetained"));
            assert!(!has_event("DatabaseDropped"), "{tenant}");
        }
    }
    // Only a drop that holds a connection can have started.
    assert!(kept >= tenants.len() - CONNECTIONS, "{kept} of {} databases were kept", tenants.len());
}

#[test]
#[ignore = "slow"]
fn a_withdrawn_rotation_or_limit_is_not_carried_out() {
    let (world, wire) = World::builder("withdrawn").start_wired();
    let lab = &world.lab;
    let unrotated = world.tenant("cancelled", &rotating_database());
    let [old, _] = tenant_in_overlap(&world, "extended");
    world.tenant("leaked", &new_database());

    // The neighbours' databases take both connections, so the other two Tenants have to wait for one. The controller waits
    // minutes for this statement, but only seconds for a frozen server.
    let neighbours: [&str; CONNECTIONS] = ["first", "second"];
    let holds = neighbours.map(|neighbour| {
        let resume = wire.hold("CREATE DATABASE");
        lab.create(TENANT, neighbour, &new_database());
        wait_until("the statement is held", || wire.has_matched());
        resume
    });
    // The end of an overlap could take the third, reserved connection, so a revocation holds that, just before its transaction.
    let reserve = wire.hold("NOT pg_is_in_recovery()");
    world.annotate(TENANT, "leaked", "revoke", "1");
    wait_until("the statement is held", || wire.has_matched());
    world.set_overlap("extended", "0s");
    world.annotate(TENANT, "cancelled", "rotate", "1");
    lab.until(TENANT, "cancelled", "recorded", |tenant| {
        !tenant["status"]["pendingRequests"]["rotate"].is_null()
    });
    lab.until_silent();
    world.set_overlap("extended", "1h");
    world.patch_spec(TENANT, "cancelled", &json!({"rotation": null}));
    drop((holds, reserve));

    for neighbour in neighbours {
        lab.until_reason(TENANT, neighbour, "Ready");
    }
    world.until_rotation("extended", "OverlapRunning", "");
    lab.until_quiet();
    assert!(world.password_works(&old), "the withdrawn overlap limit of 0s was applied");
    assert_eq!(world.secret("cancelled"), unrotated);
    assert!(world.logs_in(&unrotated));
}

#[test]
#[ignore = "slow"]
fn a_policy_set_to_delete_before_the_controller_sees_the_tenants_deletion_drops_the_data() {
    let world = World::new("late-policy");
    let database = world.provision_database("shop");
    world.kill();
    world.lab.delete(TENANT, "shop");
    world.lab.set_reclaim_policy(&database, "Delete");
    world.start();
    world.lab.until_gone(DATABASE, &database);
    assert_eq!(world.databases_and_roles("shop"), (0, 0));
}

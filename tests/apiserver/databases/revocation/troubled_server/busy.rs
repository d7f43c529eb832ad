//! The work of other databases holds both ordinary connections to the server. A third is reserved for ending access.

use std::time::{Duration, Instant};

use covenant::controlplane::postgresql::MAJORS;
use harness::fault::Fault;
use harness::lab::{DATABASE, TENANT};
use harness::postgresql::Paused;
use harness::world::synchronous::require_standby;
use harness::world::wired::is_credential;
use harness::world::{World, guest_of, new_database};
use harness::{eventually, wait_until};
use serde_json::{Value, json};

use super::{hold_before_connecting, inspect, processes, uninspected_world};

/// Waits until two statements satisfy `condition`, and runs `scenario`, which must not wait for their timeout.
#[track_caller]
fn assert_finishes_while_held(world: &World, condition: &str, scenario: impl FnOnce()) {
    let held = eventually("two statements are held", || {
        Some(processes(world, condition)).filter(|held| held.len() == 2)
    });
    scenario();
    assert_eq!(processes(world, condition), held);
}

/// Creates Tenants that read the database of `shop`, and returns their Secrets.
fn guests<const N: usize>(world: &World, names: [&str; N]) -> [Value; N] {
    let grants = names.map(|name| json!({"tenantRef": {"name": name}, "access": "ReadOnly"})).to_vec();
    world.patch_spec(TENANT, "shop", &json!({"grants": grants}));
    let spec = guest_of("shop");
    names.map(|name| world.tenant(name, &spec))
}

/// Runs `scenario` while three drops wait for a checkpoint or for a connection.
fn beside_hanging_drops(world: &World, scenario: impl FnOnce()) {
    let [_, _, third] = ["a", "b", "c"].map(|team| world.tenant(team, &new_database()));
    let paused = Paused::new(&processes(world, "backend_type = 'checkpointer'"));
    let mut databases = vec![world.drop_tenant("a"), world.drop_tenant("b")];

    assert_finishes_while_held(world, "wait_event IN ('CheckpointStart', 'CheckpointDone')", || {
        // Any earlier, it could get the connection that another drop gives up while it waits for a login.
        databases.push(world.drop_tenant("c"));
        scenario();
    });

    assert!(world.logs_in(&third), "the third drop must not use the reserved connection");
    drop(paused);
    for database in databases {
        world.lab.until_gone(DATABASE, &database);
    }
}

#[test]
#[ignore = "slow"]
fn hanging_drops_hold_up_no_revocation() {
    let (world, _wire) = uninspected_world("busy-revoke", *MAJORS.end(), "");
    let lab = &world.lab;
    let leaked = world.tenant("shop", &new_database());
    let _session = world.open_session(&leaked, "shop", "SELECT 1");

    beside_hanging_drops(&world, || {
        world.revoke("shop", "plain");
        lab.until_reason(TENANT, "shop", "Ready");
        assert_eq!(world.session_count(), "0");

        world.patch_spec(DATABASE, &world.database_of("shop"), &json!({"connectionLimit": 20}));
        lab.until_silent();
        world.revoke("shop", "behind-its-own-check");

        lab.proxy.on_writes(usize::MAX, Fault::Delay(Duration::from_millis(1200)), is_credential);
        world.revoke("shop", "slow-store");
        lab.proxy.clear();

        // A revocation is no way past the queue for other work.
        world.patch_spec(TENANT, "shop", &json!({"extensions": ["citext"]}));
        world.revoke("shop", "with-other-work");
        lab.until_silent();
        assert_eq!(world.sql("shop", "SELECT count(*) FROM pg_extension WHERE extname = 'citext'"), "0");
    });
    world.until_usable("shop");
}

#[test]
#[ignore = "slow"]
fn hanging_drops_hold_up_no_inspection_and_no_end_of_a_grant_or_overlap() {
    let (world, _wire) = uninspected_world("busy-others", *MAJORS.end(), "");
    let mut spec = new_database();
    spec["rotation"] = json!({"minOverlap": "1h"});
    let old = world.tenant("shop", &spec);
    let [guest] = guests(&world, ["reports"]);
    world.annotate(TENANT, "shop", "rotate", "1");
    world.until_rotation("shop", "OverlapRunning", "");
    let rotated = Instant::now();

    beside_hanging_drops(&world, || {
        inspect(&world);

        world.patch_spec(TENANT, "shop", &json!({"grants": []}));
        world.lab.until(TENANT, "shop", "without a grant", |shop| shop["status"]["grants"][0].is_null());
        assert!(!world.logs_in(&guest));

        // The overlap expires in five seconds, while the check for this edit still waits for a connection.
        let limit = format!("{}s", rotated.elapsed().as_secs() + 5);
        world.set_overlap("shop", &limit);
        wait_until("the old login is closed", || !world.logs_in(&old));
    });
}

#[test]
#[ignore = "slow"]
fn without_the_standby_a_new_password_waits_neither_for_new_tenants_nor_for_ending_grants() {
    let (world, _wire) = uninspected_world("busy-standby", *MAJORS.end(), "");
    let leaked = world.tenant("shop", &new_database());
    let guests = guests(&world, ["one", "two", "three"]);
    require_standby(&world.server, "gone");
    for team in ["a", "b"] {
        world.lab.create(TENANT, team, &new_database());
    }

    assert_finishes_while_held(&world, "wait_event = 'SyncRep' AND query LIKE 'CREATE DATABASE%'", || {
        let annotations = json!({"database.ayatori.ddupan.top/revoke": "1"});
        let edit = json!({"metadata": {"annotations": annotations}, "spec": {"grants": []}});
        world.lab.patch(TENANT, "shop", &edit).unwrap();

        world.until_revoked("shop", "1");
        world.assert_login_replaced("shop", &leaked);
        assert!(guests.iter().any(|guest| world.logs_in(guest)), "the password has waited for the grants");
    });

    require_standby(&world.server, "");
    world.until_usable("shop");
    wait_until("the grants have ended", || !guests.iter().any(|guest| world.logs_in(guest)));
}

#[test]
#[ignore = "slow"]
fn the_checks_after_a_restart_hold_up_no_revocation() {
    // A login that hangs would time out within seconds, so these checks hang after their login.
    const HANG: &str = "
        CREATE FUNCTION hang() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN PERFORM pg_sleep(3600); END$$;
        CREATE EVENT TRIGGER hang ON ddl_command_start EXECUTE FUNCTION hang()";
    let (world, _wire) = uninspected_world("busy-restart", *MAJORS.end(), "");
    for team in ["shop", "a", "b"] {
        world.tenant(team, &new_database());
    }
    world.kill();
    for team in ["a", "b"] {
        world.sql(team, HANG);
        world.patch_spec(TENANT, team, &json!({"extensions": ["citext"]}));
    }
    let gate = hold_before_connecting(&world, &world.database_of("shop"));
    world.start();

    assert_finishes_while_held(&world, "wait_event = 'PgSleep'", || {
        gate.open();
        world.lab.until_silent();
        world.revoke("shop", "1");
        world.lab.until_reason(TENANT, "shop", "Ready");
    });
}

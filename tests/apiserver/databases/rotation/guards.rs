//! A login is closed, opened or replaced only for reasons that still hold.

use harness::fault::{Fault, Gate};
use harness::lab::{DATABASE, TENANT, uid};
use harness::wait_until;
use harness::world::backup::CREDENTIALS;
use harness::world::team::{rotating_database, rotation};
use harness::world::wired::{hold, is_credential, resume};
use harness::world::{World, new_database};
use serde_json::{Value, json};

/// How many Pods the controller lists at a time.
const PAGE: usize = 100;

/// Creates the Tenant `shop`, and begins an overlap of an hour. Returns the old login.
fn begin_overlap(world: &World) -> Value {
    let old = world.tenant("shop", &rotating_database());
    world.set_overlap("shop", "1h");
    world.annotate(TENANT, "shop", "rotate", "1");
    // The overlap counts from the delivery, once that is stored.
    world
        .lab
        .until(TENANT, "shop", "delivered", |tenant| tenant["status"]["login"]["deliveredTime"].is_string());
    old
}

/// Waits until the rotation either has `reason` or is complete, and asserts that it is the former.
#[track_caller]
fn assert_rotation_waits(world: &World, reason: &str) {
    let tenant = world.lab.until(TENANT, "shop", reason, |tenant| {
        let login = &tenant["status"]["login"];
        let condition = rotation(tenant);
        login["username"] == "_shop" && (condition["reason"] == reason || condition["status"] == "True")
    });
    assert_eq!(rotation(&tenant)["reason"], reason);
}

#[test]
#[ignore = "slow"]
fn a_pod_on_the_second_page_keeps_the_old_login_open() {
    let world = World::new("second-page");
    let old = world.tenant("shop", &rotating_database());
    world.create_pod("worker", &["uri"]);
    // Pods are listed by name, so these fill the first page.
    for number in 0..PAGE {
        world.lab.cluster().create(&json!({"apiVersion": "v1", "kind": "Pod",
            "metadata": {"name": format!("other-{number}"), "namespace": world.lab.namespace},
            "spec": {"serviceAccountName": "app", "containers": [{"name": "app", "image": "app"}]}}));
    }

    world.annotate(TENANT, "shop", "rotate", "1");

    assert_rotation_waits(&world, "PodsOutdated");
    assert!(world.logs_in(&old));
}

#[test]
#[ignore = "slow"]
fn pods_that_cannot_be_listed_keep_the_old_login_open() {
    let world = World::new("unlisted-pods");
    let old = world.tenant("shop", &rotating_database());
    world.create_pod("worker", &["uri"]);
    world.annotate(TENANT, "shop", "rotate", "1");
    world.until_rotation("shop", "PodsOutdated", "");

    world.lab.proxy.on_reads(usize::MAX, Fault::Answer(503), |read| read.resource() == ["pods"]);

    assert_rotation_waits(&world, "RotationBlocked");
    assert!(world.logs_in(&old));
}

#[test]
#[ignore = "slow"]
fn the_last_login_ends_on_time_while_the_store_refuses_writes() {
    let world = World::new("last-login");
    let old = begin_overlap(&world);
    // A failover to a standby that has missed the switch leaves the twin like this.
    world.sql("postgres", "ALTER ROLE _shop NOLOGIN PASSWORD NULL");
    let refusals = world.lab.proxy.on_writes(usize::MAX, Fault::Answer(503), is_credential);

    world.set_overlap("shop", "1s");

    wait_until("the old login is closed", || world.open_logins().is_empty());
    assert!(!world.logs_in(&old));
    assert!(world.lab.proxy.hits(refusals) > 0);
}

#[test]
#[ignore = "slow"]
fn an_overlap_that_is_extended_while_its_login_is_being_closed_goes_on() {
    let (world, wire) = World::builder("extended").start_wired();
    let old = begin_overlap(&world);
    let mut sessions = Vec::new();
    // The second session locks the role. Covenant ends such a session only if the login must still be closed.
    for statement in ["SELECT 1", "BEGIN; ALTER ROLE shop PASSWORD 'mine'"] {
        sessions.push(world.open_session(&old, "shop", statement));
        let held = hold(&wire, "NOLOGIN PASSWORD NULL", || world.set_overlap("shop", "0s"));

        world.set_overlap("shop", "1h");
        resume(&world, &world.database_of("shop"), held);

        assert!(world.logs_in(&old));
        assert_eq!(world.session_count(), sessions.len().to_string(), "{statement}");
    }
}

#[test]
#[ignore = "slow"]
fn a_rotation_that_is_withdrawn_during_the_test_of_its_login_does_not_switch() {
    let (world, wire) = World::builder("withdrawn-switch").start_wired();
    let first = world.tenant("shop", &rotating_database());
    let database = world.database_of("shop");
    let credential = uid(&world.lab.get(DATABASE, &database));
    let stored_password =
        || world.lab.cluster().get("secret", CREDENTIALS, &credential)["data"]["password"].clone();
    let before = stored_password();
    // The controller sends this statement while it tests the new login.
    let held = hold(&wire, "DISCARD ALL", || world.annotate(TENANT, "shop", "rotate", "1"));

    world.patch_spec(TENANT, "shop", &json!({"rotation": null}));
    resume(&world, &database, held);

    assert!(stored_password() == before, "the stored login was replaced");
    assert_eq!(world.secret("shop"), first);
    assert!(world.logs_in(&first));
}

#[test]
#[ignore = "slow"]
fn a_team_that_is_locked_out_during_a_rotation_gets_no_other_login() {
    let (world, wire) = World::builder("locked-out").start_wired();
    world.tenant("shop", &rotating_database());
    // The twin is created after the current login has been tested.
    let held = hold(&wire, "CREATE ROLE", || world.annotate(TENANT, "shop", "rotate", "1"));

    world.sql("postgres", "ALTER ROLE shop NOLOGIN");
    resume(&world, &world.database_of("shop"), held);

    assert_eq!(world.open_logins(), "");
}

#[test]
#[ignore = "slow"]
fn a_rotation_is_planned_again_if_its_database_is_edited() {
    let (world, wire) = World::builder("edited-database").start_wired();
    world.tenant("shop", &rotating_database());
    let held = hold(&wire, "CREATE ROLE", || world.annotate(TENANT, "shop", "rotate", "1"));
    world.patch_spec(DATABASE, &world.database_of("shop"), &json!({"connectionLimit": 7}));

    let _opening = hold(&wire, "ALTER ROLE \"_shop\" PASSWORD", || drop(held));

    assert_eq!(world.sql("postgres", "SELECT rolconnlimit FROM pg_roles WHERE rolname = '_shop'"), "7");
}

/// On a Database without a Tenant, `rotate` also ends the sessions.
#[test]
#[ignore = "slow"]
fn a_rotation_ends_no_session_of_a_tenant_that_cannot_be_read() {
    let world = World::new("unread-tenant");
    let lab = &world.lab;
    let old = world.tenant("shop", &new_database());
    let _session = world.open_session(&old, "shop", "SELECT 1");
    let gate = Gate::default();
    // Pause the rotation at its dry run of the Secret. The failed reads that follow must not count as "no Tenant".
    lab.proxy.on_writes(1, gate.fault(), |write| {
        write.resource()[0] == "secrets" && write.target.contains("dryRun")
    });
    world.annotate(DATABASE, &world.database_of("shop"), "rotate", "1");
    gate.until_holding();

    let failures =
        lab.proxy.on_reads(6, Fault::Answer(503), |read| read.resource() == ["postgresqltenants", "shop"]);
    gate.open();

    world.until_answered(TENANT, "shop", "rotation", "1");
    assert_eq!(lab.proxy.hits(failures), 6);
    assert_eq!(world.session_count(), "1");
}

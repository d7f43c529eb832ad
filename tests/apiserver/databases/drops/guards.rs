//! A drop happens only while it is wanted, and `abandon` stops it at its next step. That annotation lets a deleted
//! Database go and keeps its data. The risk is a controller that goes on with a drop that it decided on before the annotation.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use harness::fault::Gate;
use harness::lab::{DATABASE, Lab, TENANT};
use harness::wait_until;
use harness::world::fixtures::import;
use harness::world::wire::Fault;
use harness::world::wired::{controller_killer, hold, is_credential, resume_and_assert_not_sent};
use harness::world::{World, new_database};

/// Part of the statement with which a drop disables the role, before it touches any data.
const CLOSE_LOGIN: &str = "NOLOGIN PASSWORD NULL";

#[test]
#[ignore = "slow"]
fn abandon_keeps_an_imported_database_while_the_controller_logs_in_to_drop_it() {
    let (world, wire) = World::builder("abandon-import").start_wired();
    import(&world);
    // Hold the startup packet with which the imported role `old` logs in to `postgres`. Only a drop makes that login.
    let held = hold(&wire, "user\0old\0database\0postgres\0", || world.lab.delete(DATABASE, "old"));

    world.annotate(DATABASE, "old", "abandon", "true");
    drop(held);

    world.lab.until_gone(DATABASE, "old");
    assert_eq!(world.databases_and_roles("old"), (1, 1), "the database and its role must stay");
}

#[test]
#[ignore = "slow"]
fn a_drop_that_is_abandoned_during_one_step_takes_no_further_step() {
    let (world, wire) = World::builder("abandon-step").start_wired();
    let database = world.provision_database("shop");
    let held = hold(&wire, CLOSE_LOGIN, || drop(world.drop_tenant("shop")));

    world.annotate(DATABASE, &database, "abandon", "true");
    drop(held);

    world.lab.until_gone(DATABASE, &database);
    assert_eq!(world.databases_and_roles("shop"), (1, 1), "the database and its role must stay");
}

#[test]
#[ignore = "slow"]
fn abandon_stops_a_drop_that_a_restarted_controller_is_resuming() {
    let (world, wire) = World::builder("abandon-resumed").start_wired();
    let secret = world.tenant("shop", &new_database());
    wire.fail(CLOSE_LOGIN, Fault::KillBefore(controller_killer(&Arc::downgrade(&world))));
    let database = world.drop_tenant("shop");
    wait_until("the controller is killed just before it closes the login", || !world.is_running());
    let gate = Gate::default();
    // Pause the next controller at its read of the stored credential: it has decided to drop, but changed nothing yet.
    world.lab.proxy.on_reads(usize::MAX, gate.fault(), is_credential);
    world.start();
    gate.until_holding();
    // A drop goes on without the credential if that read times out, so also stall PostgreSQL until `abandon` is set.
    wire.stall();

    world.annotate(DATABASE, &database, "abandon", "true");
    wire.resume();
    gate.open();

    world.lab.until_gone(DATABASE, &database);
    assert!(world.logs_in(&secret), "the drop has closed the login despite abandon");
}

#[test]
#[ignore = "slow"]
fn the_start_of_a_drop_is_not_recorded_after_abandon() {
    let world = World::new("abandon-start");
    let lab = &world.lab;
    let mut spec = Lab::database_spec("spare");
    spec["reclaimPolicy"] = "Delete".into();
    lab.create(DATABASE, "spare", &spec);
    lab.until_reason(DATABASE, "spare", "Available");
    world.kill();
    lab.delete(DATABASE, "spare");
    // After reading the credential, the controller reads the Database twice: to decide on the drop, and to add the condition
    // DropStarted. `reads_left` counts down to hold the second read, so that `abandon` arrives between the two.
    let gate = Gate::default();
    let reads_left = AtomicU32::new(0);
    lab.proxy.on_reads(usize::MAX, gate.fault(), move |read| {
        if is_credential(read) {
            reads_left.store(2, Ordering::Relaxed);
        }
        if read.resource() != ["postgresqldatabases", "spare"] {
            return false;
        }
        let left = reads_left.load(Ordering::Relaxed);
        reads_left.store(left.saturating_sub(1), Ordering::Relaxed);
        left == 1
    });
    world.start();
    gate.until_holding();

    world.annotate(DATABASE, "spare", "abandon", "true");
    gate.open();

    lab.until_gone(DATABASE, "spare");
    assert_eq!(world.databases_and_roles("spare"), (1, 1), "the database and its role must stay");
    for write in lab.proxy.requests() {
        let conditions = write.body["status"]["conditions"].as_array().cloned().unwrap_or_default();
        assert!(conditions.iter().all(|condition| condition["type"] != "DropStarted"), "{write}");
    }
}

#[test]
#[ignore = "slow"]
fn a_credential_that_vanishes_during_the_creation_drops_nothing() {
    let (world, wire) = World::builder("vanishes-early").start_wired();
    let held = hold(&wire, "CREATE DATABASE", || drop(world.lab.create(TENANT, "shop", &new_database())));
    world.lab.until_bound("shop");

    world.kubectl_on_credential("shop", "delete", &[]);

    // The controller must not take the missing credential for a deleted Database, and begin a drop.
    resume_and_assert_not_sent(&world, &world.database_of("shop"), held, CLOSE_LOGIN);
    assert_eq!(world.databases_and_roles("shop"), (1, 1), "the database and its role must stay");
}

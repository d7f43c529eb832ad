//! Something fails between the end of the old login and the new password. The application is then locked out, so its Tenant
//! must not be Ready.

use std::sync::Arc;

use harness::fault::Fault as ApiFault;
use harness::lab::{DATABASE, TENANT};
use harness::wait_until;
use harness::world::evidence::is_ready;
use harness::world::wire::Fault;
use harness::world::wired::{controller_killer, is_credential};
use harness::world::{World, new_database, on_each};

#[track_caller]
fn until_not_ready(world: &World, case: &str) {
    world.lab.until(TENANT, "shop", &format!("not Ready ({case})"), |tenant| !is_ready(tenant));
}

#[test]
#[ignore = "slow"]
fn many_locks_need_no_temporary_file_and_unreadable_locks_take_ready_away() {
    let settings = "max_locks_per_transaction = 2000\ntemp_file_limit = 0\nallow_system_table_mods = on";
    let world = World::builder("many-locks").settings(settings).start();
    world.tenant("shop", &new_database());
    let take_locks = "DO 'BEGIN FOR i IN 1..60000 LOOP PERFORM pg_advisory_lock(i); END LOOP; END'";
    let locks = world.open_session(&world.administrator(), "postgres", take_locks);
    assert!(!world.server.psql("postgres", "SELECT count(*) FROM pg_locks").is_success());

    world.revoke("shop", "1");
    let leaked = world.until_usable("shop");

    drop(locks);
    world.sql("postgres", "ALTER VIEW pg_locks RENAME TO unreadable");
    world.annotate(TENANT, "shop", "revoke", "2");

    let refused = world.lab.until_reason(TENANT, "shop", "CredentialRefused");
    assert!(!world.logs_in(&leaked));
    world.check_across_restart("shop");
    world.assert_never_ready(&refused);

    world.sql("postgres", "ALTER VIEW unreadable RENAME TO pg_locks");
    world.until_usable("shop");
}

#[test]
#[ignore = "slow"]
fn a_tenant_is_not_ready_if_the_server_is_lost_after_its_login_has_ended() {
    let (world, wire) = World::builder("lost-midway").start_wired();
    let database = world.provision_database("shop");
    let new_password = "PASSWORD 'SCRAM";
    let cases = [
        ("revoke", "COMMIT"),
        ("revoke", "synchronous_commit"),
        ("revoke", new_password),
        ("rotate", "COMMIT"),
    ];
    for (number, (request, statement)) in cases.into_iter().enumerate() {
        world.lab.until_quiet();
        let old = world.secret("shop");
        let stopping = Arc::downgrade(&world);
        let stop = move || stopping.upgrade().unwrap().server.stop().unwrap();
        wire.fail(statement, Fault::KillAfter(Arc::new(stop)));

        world.annotate(DATABASE, &database, request, &number.to_string());

        until_not_ready(&world, &format!("{request}, {statement}"));
        if statement == new_password {
            world.until_message(TENANT, "shop", "has not logged in with a new one yet");
        }
        world.kill();
        world.server.restart().unwrap();
        assert!(!world.logs_in(&old));
        world.start();
        world.until_usable("shop");
    }
}

#[test]
#[ignore = "slow"]
fn a_new_controller_takes_ready_from_a_locked_out_tenant_without_the_server() {
    let (world, wire) = World::builder("crashed-midway").start_wired();
    let proxy = &world.lab.proxy;
    let database = world.provision_database("shop");
    for (request, fault) in
        [("revoke", "none"), ("revoke", "unwritable"), ("revoke", "unreadable"), ("rotate", "admin-secret")]
    {
        world.lab.until_quiet();
        if fault == "unwritable" {
            proxy.on_writes(usize::MAX, ApiFault::Answer(403), is_credential);
        }
        wire.fail("COMMIT", Fault::KillAfter(controller_killer(&Arc::downgrade(&world))));
        world.annotate(DATABASE, &database, request, fault);
        wait_until("the controller has crashed", || !world.is_running());
        assert!(!world.logs_in(&world.secret("shop")));
        world.server.stop().unwrap();
        if fault == "unreadable" {
            proxy.on_reads(usize::MAX, ApiFault::Answer(403), is_credential);
        }
        if fault == "admin-secret" {
            proxy.on_reads(usize::MAX, ApiFault::Answer(403), |read| {
                read.target.contains("covenant-system/secrets/")
            });
        }

        world.start();

        until_not_ready(&world, fault);
        world.kill();
        proxy.clear();
        world.server.restart().unwrap();
        world.start();
        world.until_usable("shop");
    }
}

#[test]
#[ignore = "slow"]
fn a_tenant_stays_ready_while_its_login_outlasts_the_attempts_to_end_it() {
    on_each("failed-ending", |world| {
        let database = world.provision_database("shop");
        let before = world.lab.get(TENANT, "shop");
        let _lock = world.open_session(&world.administrator(), "postgres", "BEGIN; ALTER ROLE shop LOGIN");

        world.annotate(TENANT, "shop", "revoke", "1");

        world.until_message(DATABASE, &database, "lock timeout");
        world.until_message(TENANT, "shop", "lock timeout");
        world.assert_ready_unchanged(&before);
    });
}

//! Tests of locks and sessions that Covenant cannot end: it must not add to them, and must name them.

use harness::lab::{DATABASE, INSTANCE, TENANT};
use harness::wait_until;
use harness::world::evidence::{is_ready, messages};
use harness::world::wire::Fault;
use harness::world::{World, new_database, on_each};
use serde_json::json;

#[test]
#[ignore = "slow"]
fn test_logins_do_not_pile_up_behind_the_lock_of_a_database() {
    on_each("locked-database", |world| {
        let leaked = world.tenant("shop", &new_database());
        world.lab.until_quiet();
        let before = world.lab.get(TENANT, "shop");
        let waiting = || world.sql("postgres", "SELECT count(*) FROM pg_locks WHERE NOT granted");
        let lock = world.open_session(
            &world.administrator(),
            "postgres",
            "BEGIN; ALTER DATABASE shop RENAME TO other",
        );
        let _intruder = world.open_session(&leaked, "postgres", "SELECT 1");

        // This edit makes the controller test the login.
        let database = world.database_of("shop");
        world.patch_spec(DATABASE, &database, &json!({"connectionLimit": 50}));

        wait_until("a login is skipped", || {
            assert_ne!(waiting(), "2");
            messages(&world.lab.get(DATABASE, &database)).contains("has locked the database")
        });
        world.assert_ready_unchanged(&before);
        world.tenant("neighbour", &new_database());

        world.annotate(TENANT, "shop", "revoke", "1");
        wait_until("the Secret has a new password", || world.secret("shop") != leaked);
        assert_eq!(world.session_count(), "1", "only the session with the lock is left");
        assert!(!world.logs_in(&leaked));
        world.until_message(TENANT, "shop", "has locked the database");
        assert_eq!(waiting(), "1");

        drop(lock);
        world.lab.until(DATABASE, &database, "verified", |database| {
            is_ready(database) && !messages(database).contains("locked")
        });
        world.until_usable("shop");
    });
}

#[test]
#[ignore = "slow"]
fn a_restarted_controller_adds_no_login_behind_the_lock_of_a_database() {
    let world = World::new("locked-restart");
    // Its workers would wait for the lock too.
    world.sql("postgres", "ALTER SYSTEM SET autovacuum = off; SELECT pg_reload_conf()");
    world.tenant("shop", &new_database());
    world.lab.until_quiet();
    let waiting = || world.sql("postgres", "SELECT count(*) FROM pg_locks WHERE NOT granted");
    let _lock =
        world.open_session(&world.administrator(), "postgres", "BEGIN; ALTER DATABASE shop RENAME TO other");
    world.restart_controllers();
    wait_until("a test login waits", || waiting() == "1");

    world.restart_controllers();

    wait_until("a login is skipped", || {
        assert_eq!(waiting(), "1");
        messages(&world.lab.get(TENANT, "shop")).contains("has locked the database")
    });
}

#[test]
#[ignore = "slow"]
fn logins_are_tested_on_a_server_that_hides_its_locks() {
    let world = World::new("hidden-locks");
    world.sql("postgres", "REVOKE SELECT ON pg_locks FROM PUBLIC");

    assert!(world.logs_in(&world.tenant("shop", &new_database())));
}

#[test]
#[ignore = "slow"]
fn no_login_is_tested_if_the_look_at_the_locks_loses_its_session() {
    let (world, wire) = World::builder("lost-look").start_wired();
    let database = world.provision_database("shop");
    world.lab.until_quiet();
    let before = world.lab.get(DATABASE, &database);
    wire.fail("AND NOT granted", Fault::LoseReply);

    world.check_again("shop");

    let versions = world.lab.versions_since(&before);
    assert!(versions.iter().any(|version| messages(version).contains("postponed: cannot read the locks")));
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn an_instance_that_connects_to_template1_gets_a_note() {
        let world = World::new("in-template");
        let set_database =
            |name: &str| world.patch_spec(INSTANCE, "main", &json!({"endpoint": {"database": name}}));
        let session = world.open_session(&world.administrator(), "template1", "SELECT 1");

        set_database("template1");

        let message = world.until_message(INSTANCE, "main", "spec.endpoint.database is template1");
        assert!(!message.contains("REVOKE"), "{message}");
        world.lab.until_reason(INSTANCE, "main", "Ready");

        drop(session);
        set_database("postgres");
        world.lab.until(INSTANCE, "main", "without the note", |instance| {
            !messages(instance).contains("endpoint.database")
        });
        world.tenant("shop", &new_database());
    }
}

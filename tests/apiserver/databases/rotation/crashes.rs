//! Interrupts a rotation with overlap at each of its steps. The login in the Tenant's Secret must work at all times, and the
//! rotation must always reach the same final state.
//!
//! A kill before a write leaves about the same state as a kill after the previous one, so those cases run at night.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use harness::fault::{self, Request};
use harness::lab::{DATABASE, TENANT};
use harness::postgresql::fatal_errors;
use harness::wait_until;
use harness::world::team::{rotating_database, rotation};
use harness::world::wire::Fault;
use harness::world::wired::controller_killer;
use harness::world::{World, majors};
use serde_json::Value;

/// The SQL statements at which to inject a fault, each with the number of matches to skip first.
///
/// The order matters. Each entry gets its own rotation, and the rotations alternate in direction. The last statement is sent
/// only when rotating from the role `shop` to `_shop`.
const STATEMENTS: [(&str, usize); 8] = [
    ("PASSWORD 'SCRAM", 0),
    ("COMMIT", 0),
    ("DISCARD ALL", 0),
    ("NOLOGIN PASSWORD NULL", 0),
    ("COMMIT", 1),
    ("pg_terminate_backend", 0),
    ("NOLOGIN PASSWORD NULL", 0),
    (" LOGIN PASSWORD NULL", 0),
];
/// The number of writes to the credential store in one rotation. They save the next password, make that password current,
/// record when the Tenant's Secret received it, and remove the previous login.
const STORE_WRITES: usize = 4;

/// Runs one rotation, restarting the controllers whenever a fault kills them.
fn assert_rotates_once(world: &World, case: &str) {
    let before = world.secret("shop");
    world.annotate(TENANT, "shop", "rotate", case);
    let is_done = || {
        // The login may fail only if the controller has replaced the Secret since it was read.
        let secret = world.secret("shop");
        assert!(world.logs_in(&secret) || world.secret("shop") != secret, "{case}");
        world.start_if_killed();
        let tenant = world.lab.get(TENANT, "shop");
        let is_reported =
            tenant["status"]["login"]["request"] == case && rotation(&tenant)["status"] == "True";
        // The last step, which gives a retired owner LOGIN again, may follow the Tenant's report.
        is_reported && world.role_has_login("shop")
    };
    wait_until(case, is_done);
    let after = world.secret("shop");
    assert!(after["username"] != before["username"], "{case}: not exactly one rotation");
    assert!(world.logs_in(&after), "{case}: the new login");
    assert!(!world.logs_in(&before), "{case}: the old login");
    assert_eq!(Value::from(world.open_logins()), after["username"], "{case}");
    assert!(world.role_has_login("shop"), "{case}");
}

fn faults(world: &Arc<World>) -> [(&'static str, Fault); 3] {
    let kill = controller_killer(&Arc::downgrade(world));
    [
        ("before", Fault::KillBefore(kill.clone())),
        ("after", Fault::KillAfter(kill)),
        ("lost", Fault::LoseReply),
    ]
}

/// `words` selects among the [`faults`].
fn assert_rotation_survives_at_any_statement(words: &[&str]) {
    for major in majors() {
        let (world, wire) = World::builder(&format!("twin-sql-{major}")).major(major).start_wired();
        world.lab.proxy.exempt_from_lag();

        let cases = faults(&world).into_iter().zip(["NOLOGIN", "DROP ROLE", "COMMIT"]);
        for ((word, fault), statement_of_drop) in cases.filter(|((word, _), _)| words.contains(word)) {
            world.tenant("shop", &rotating_database());
            for (statement, skipped) in [("CREATE ROLE", 0)].into_iter().chain(STATEMENTS) {
                wire.fail_after(skipped, statement, fault.clone());
                assert_rotates_once(&world, &format!("{statement} {skipped}, {word}"));
                assert!(wire.has_matched(), "{statement} was never sent");
            }

            wire.fail(statement_of_drop, fault);
            let database = world.drop_tenant("shop");
            world.until_despite_crashes(word, || world.lab.find(DATABASE, &database).is_none());
            assert_eq!(world.databases_and_roles("shop"), (0, 0), "{word}");
            assert_eq!(world.databases_and_roles("_shop"), (0, 0), "{word}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn rotation_survives_a_crash_at_any_statement() {
    assert_rotation_survives_at_any_statement(&["after", "lost"]);
}

fn assert_rotation_survives_at_any_write(words: &[&str]) {
    let (world, _wire) = World::builder("twin-writes").start_wired();
    world.lab.proxy.exempt_from_lag();
    world.tenant("shop", &rotating_database());
    let kill = controller_killer(&Arc::downgrade(&world));

    let writes =
        (0..STORE_WRITES).map(|skipped| ("/covenant-credentials/", skipped)).chain([("-postgresql", 0)]);
    for (path, skipped) in writes {
        let faults = [
            ("before", fault::Fault::KillBefore(kill.clone())),
            ("after", fault::Fault::KillAfter(kill.clone())),
            ("lost", fault::Fault::LoseReply),
        ];
        for (word, fault) in faults.into_iter().filter(|(word, _)| words.contains(word)) {
            let seen = AtomicUsize::new(0);
            let is_it = move |write: &Request| {
                write.target.contains(path) && seen.fetch_add(1, Ordering::Relaxed) == skipped
            };

            let rule = world.lab.proxy.on_writes(1, fault, is_it);
            assert_rotates_once(&world, &format!("{path} {skipped}, {word}"));
            assert_eq!(world.lab.proxy.hits(rule), 1, "{path} {skipped} was never sent");
        }
    }
}

#[test]
#[ignore = "slow"]
fn rotation_survives_a_crash_at_any_write() {
    assert_rotation_survives_at_any_write(&["after", "lost"]);
}

#[test]
#[ignore = "slow"]
fn two_leaders_rotate_once() {
    for major in majors() {
        let (world, _wire) = World::builder(&format!("twin-two-{major}")).major(major).start_wired();
        world.tenant("shop", &rotating_database());
        let _second = world.second_replica();
        for round in 0..6 {
            assert_rotates_once(&world, &round.to_string());
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_former_leader_cannot_close_a_login_that_is_in_use_again() {
    let (world, wire) = World::builder("twin-late").start_wired();
    world.tenant("shop", &rotating_database());

    let resume = wire.hold("NOLOGIN PASSWORD NULL");
    world.annotate(TENANT, "shop", "rotate", "1");
    wait_until("the first leader is about to close the owner", || wire.has_matched());

    let _second = world.second_replica();
    world.until_rotated("shop", "1");
    let owner = world.switch_login("shop", "2");

    // This fault only lets `has_matched` show that the first leader has rolled back.
    wire.fail("ROLLBACK", Fault::LoseReply);
    resume.send(()).unwrap();
    // Also accept a timeout: on a slow machine, PostgreSQL may have aborted the paused transaction already.
    let is_over = || wire.has_matched() || fatal_errors(&world.server, "25P03") > 0;
    wait_until("its transaction is rolled back", is_over);

    assert_eq!(owner["username"], "shop");
    assert!(world.logs_in(&owner));
}

#[test]
#[ignore = "slow"]
fn a_revocation_is_finished_after_a_crash() {
    let (world, wire) = World::builder("revoke-crash").start_wired();
    world.tenant("shop", &rotating_database());

    for (word, fault) in faults(&world) {
        for skipped in [0, 1, 2] {
            let (case, before) = (format!("{word} {skipped}"), world.secret("shop"));
            wire.fail_after(skipped, "COMMIT", fault.clone());
            world.annotate(TENANT, "shop", "revoke", &case);
            world.until_despite_crashes(&case, || {
                world.lab.get(TENANT, "shop")["status"]["login"]["revoked"] == case
            });

            assert!(wire.has_matched(), "{case}");
            assert!(world.logs_in(&world.secret("shop")), "{case}: the new password");
            assert!(!world.logs_in(&before), "{case}: the revoked password");
        }
    }
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn rotation_survives_a_crash_before_any_statement() {
        assert_rotation_survives_at_any_statement(&["before"]);
    }

    #[test]
    #[ignore = "slow"]
    fn rotation_survives_a_crash_before_any_write() {
        assert_rotation_survives_at_any_write(&["before"]);
    }
}

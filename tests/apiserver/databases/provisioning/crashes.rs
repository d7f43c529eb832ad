//! Crash tests. Each write to PostgreSQL or to a Secret is interrupted in three ways: the controller is killed before it, is
//! killed after it, or loses the reply. In every case the Tenant must work, its deletion must leave nothing behind, and
//! other databases must be untouched.
//!
//! A kill before a write leaves about the same state as a kill after the previous one, so those cases run at night.

use std::sync::Arc;

use harness::fault::{self, Request};
use harness::lab::{DATABASE, TENANT, uid};
use harness::wait_until;
use harness::world::evidence::is_ready;
use harness::world::wire::Fault;
use harness::world::wired::controller_killer;
use harness::world::{World, majors, new_database};
use serde_json::json;

/// Fragments of the SQL statements that the controller sends to create, rotate and drop a database, in that order.
const STATEMENTS: [&str; 9] = [
    "CREATE ROLE",
    "CREATE DATABASE",
    "ALLOW_CONNECTIONS true",
    "ALTER ROLE \"shop\" PASSWORD",
    "NOLOGIN PASSWORD NULL",
    "RENAME TO",
    "COMMIT",
    "DROP DATABASE",
    "DROP ROLE",
];

/// The controller's writes to Secrets during a database's lifecycle. Each is an HTTP method and part of the path or Secret
/// name.
const SECRETS: [(&str, &str); 5] = [
    ("POST", "/namespaces/covenant-credentials/secrets"),
    ("PATCH", "/namespaces/covenant-credentials/secrets"),
    ("POST", "-shop-"),
    ("PATCH", "-postgresql"),
    ("DELETE", "/namespaces/covenant-credentials/secrets"),
];

/// How a write is interrupted.
#[derive(Clone, Copy, Debug)]
enum Interruption {
    KilledBefore,
    KilledAfter,
    ReplyLost,
}

/// How many controllers are active at once.
#[derive(Clone, Copy)]
enum Leaders {
    One,
    Two,
}

/// Runs a database's lifecycle: create, log in, rotate, drop. Restarts the controller whenever a fault kills it.
fn assert_lifecycle(world: &World, case: &str, leaders: Leaders) {
    let neighbours = "SELECT oid, datname FROM pg_database WHERE datname NOT LIKE 'shop%' ORDER BY 1";
    let before = world.sql("postgres", neighbours);
    world.lab.create(TENANT, "shop", &new_database());
    let until_ready = || world.until_despite_crashes(case, || is_ready(&world.lab.get(TENANT, "shop")));
    until_ready();
    let first = world.secret("shop");
    assert!(world.logs_in(&first), "{case}");
    let database = world.database_of("shop");
    let uid = uid(&world.lab.get(DATABASE, &database));
    let edit = json!({"metadata": {"annotations": {"database.ayatori.ddupan.top/rotate": "1"}},
        "spec": {"reclaimPolicy": "Delete"}});
    world.lab.patch(DATABASE, &database, &edit).unwrap();
    world.until_despite_crashes(case, || world.secret("shop")["password"] != first["password"]);
    until_ready();
    let logs_in = || world.logs_in(&world.secret("shop"));
    match leaders {
        Leaders::One => assert!(logs_in(), "{case}: Ready with a password that is refused"),
        // The other controller may briefly write the old password back to the Secret.
        Leaders::Two => wait_until(case, logs_in),
    }
    world.lab.delete(TENANT, "shop");
    world.until_despite_crashes(case, || world.lab.find(DATABASE, &database).is_none());
    let left = "SELECT count(*) FROM pg_roles WHERE rolname LIKE 'shop%' OR rolname LIKE 'covenant-drop%'";
    assert_eq!(world.databases_and_roles("shop"), (0, 0), "{case}");
    assert_eq!(world.sql("postgres", left).as_str(), "0", "{case}");
    assert_eq!(world.sql("postgres", neighbours), before, "{case}");
    assert!(world.lab.cluster().find("secret", "covenant-credentials", &uid).is_none(), "{case}");
}

fn assert_lifecycle_survives_at_any_statement(interruptions: &[Interruption]) {
    for major in majors() {
        let (world, wire) = World::builder(&format!("crash-sql-{major}")).major(major).start_wired();
        world.lab.proxy.exempt_from_lag();
        let kill = controller_killer(&Arc::downgrade(&world));

        for statement in STATEMENTS {
            for interruption in interruptions {
                let fault = match interruption {
                    Interruption::KilledBefore => Fault::KillBefore(kill.clone()),
                    Interruption::KilledAfter => Fault::KillAfter(kill.clone()),
                    Interruption::ReplyLost => Fault::LoseReply,
                };
                wire.fail(statement, fault);

                assert_lifecycle(
                    &world,
                    &format!("{statement}, {interruption:?}, on PostgreSQL {major}"),
                    Leaders::One,
                );
                assert!(wire.has_matched(), "{statement} was never sent");
            }
        }
    }
}

fn assert_lifecycle_survives_at_any_secret_write(interruptions: &[Interruption]) {
    let (world, _wire) = World::builder("crash-api").start_wired();
    world.lab.proxy.exempt_from_lag();
    let kill = controller_killer(&Arc::downgrade(&world));

    for (method, path) in SECRETS {
        for interruption in interruptions {
            let fault = match interruption {
                Interruption::KilledBefore => fault::Fault::KillBefore(kill.clone()),
                Interruption::KilledAfter => fault::Fault::KillAfter(kill.clone()),
                Interruption::ReplyLost => fault::Fault::LoseReply,
            };
            let is_it = move |write: &Request| write.method == method && writes_secret(write, path);
            let rule = world.lab.proxy.on_writes(1, fault, is_it);

            assert_lifecycle(&world, &format!("{method} {path}, {interruption:?}"), Leaders::One);
            assert_eq!(world.lab.proxy.hits(rule), 1, "{method} {path} was never sent");
        }
    }
}

#[test]
#[ignore = "slow"]
fn lifecycle_survives_a_crash_at_any_secret_write() {
    assert_lifecycle_survives_at_any_secret_write(&[Interruption::KilledAfter, Interruption::ReplyLost]);
}

/// Whether the request writes a Secret whose path or name contains `part`.
fn writes_secret(write: &Request, part: &str) -> bool {
    let name = write.body["metadata"]["name"].as_str().unwrap_or_default();
    write.target.contains("/secrets")
        && !write.target.contains("dryRun")
        && (write.target.contains(part) || name.contains(part))
}

#[test]
#[ignore = "slow"]
fn a_second_leader_does_no_harm() {
    for major in majors() {
        let (world, _wire) = World::builder(&format!("two-leaders-{major}")).major(major).start_wired();
        let _second = world.second_replica();
        for round in 0..3 {
            assert_lifecycle(
                &world,
                &format!("two leaders, round {round}, on PostgreSQL {major}"),
                Leaders::Two,
            );
        }
    }
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn lifecycle_survives_a_crash_before_any_statement() {
        assert_lifecycle_survives_at_any_statement(&[Interruption::KilledBefore]);
    }

    #[test]
    #[ignore = "slow"]
    fn lifecycle_survives_a_crash_before_any_secret_write() {
        assert_lifecycle_survives_at_any_secret_write(&[Interruption::KilledBefore]);
    }

    #[test]
    #[ignore = "slow"]
    fn lifecycle_survives_a_crash_at_any_statement() {
        assert_lifecycle_survives_at_any_statement(&[Interruption::KilledAfter, Interruption::ReplyLost]);
    }
}

//! Tests the advice after a failover has lost a password change, and for role attributes that defeat a new password.

use harness::lab::{DATABASE, TENANT, message};
use harness::world::World;
use harness::world::standby::Standby;
use harness::world::team::rotating_database;
use serde_json::Value;

use super::check_now;

/// Switches to the twin, and lets a failover undo that. Returns the login that works again.
fn lose_switch(world: &World, request: &str) -> Value {
    let (old, standby) = (world.until_usable("shop"), Standby::of(&world.server));
    world.set_overlap("shop", "1h");
    world.annotate(TENANT, "shop", "rotate", request);
    world.until_rotation("shop", "OverlapRunning", "minOverlap");
    standby.promote(&world.server);
    world.until_message(TENANT, "shop", "even if the new role fails");
    assert!(world.logs_in(&old));
    old
}

/// Lets `maxOverlap` pass, and returns the Tenant's message after that.
fn end_overlap(world: &World) -> String {
    world.set_overlap("shop", "1s");
    message(
        &world
            .lab
            .until(TENANT, "shop", "the overlap is over", |tenant| !message(tenant).contains("maxOverlap")),
    )
}

#[test]
#[ignore = "slow"]
fn after_a_lost_switch_the_old_password_ends_on_time_and_one_request_brings_a_login() {
    let world = World::builder("lost-switch").inspected_often().start();
    world.tenant("shop", &rotating_database());

    // The first failover loses the twin itself, and the second one only its password and LOGIN.
    for request in ["1", "2"] {
        let old = lose_switch(&world, request);
        let _session = world.open_session(&old, "shop", "SELECT 1");

        let advice = end_overlap(&world);
        assert!(!world.logs_in(&old));
        assert_eq!(world.session_count(), "0");

        world.lab.follow(&advice, "revoke");
        world.until_usable("shop");
        assert_eq!(world.open_logins(), "shop");
        for request in ["to-twin", "to-owner"] {
            world.switch_login("shop", request);
        }
    }
}

#[test]
#[ignore = "slow"]
fn after_a_lost_switch_an_administrators_lock_out_stays() {
    let world = World::builder("lost-locked").inspected_often().start();
    world.tenant("shop", &rotating_database());

    for when in ["before", "after"] {
        lose_switch(&world, when);
        if when == "after" {
            end_overlap(&world);
        }

        world.sql("postgres", "ALTER ROLE shop NOLOGIN");
        end_overlap(&world);
        let advice = world.until_message(TENANT, "shop", "No role has LOGIN");
        world.annotate(TENANT, "shop", "revoke", when);
        world.until_message(TENANT, "shop", "ALTER ROLE … LOGIN");
        assert_eq!(world.open_logins(), "", "{when} the end of the overlap");

        world.follow_sql("postgres", &advice, "ALTER ROLE");
        world.until_usable("shop");
    }
}

#[test]
#[ignore = "slow"]
fn attributes_that_defeat_a_new_password_are_reported_with_their_statement() {
    // From PostgreSQL 16 on, REPLICATION is no obstacle.
    let world = World::builder("attributes").major(14).start();
    world.tenant("shop", &rotating_database());
    world.switch_login("shop", "1");
    let database = world.database_of("shop");

    for (change, reason, part) in [
        ("_shop VALID UNTIL '2020-01-01'", "CredentialRefused", "VALID UNTIL"),
        ("shop VALID UNTIL '2020-01-01'", "Ready", "VALID UNTIL"),
        ("_shop REPLICATION", "Ready", "NOREPLICATION"),
        ("_shop SUPERUSER", "Ready", "NOSUPERUSER"),
    ] {
        world.sql("postgres", &format!("ALTER ROLE {change}"));
        check_now(&world);
        let advice = world.until_message(TENANT, "shop", part);
        world.lab.until_reason(TENANT, "shop", reason);
        world.until_message(DATABASE, &database, part);
        assert!(!advice.contains("covenant "), "{advice}");

        world.follow_sql("postgres", &advice, part);
        check_now(&world);
        // Only the Database keeps a note until the new process has checked the server.
        for (kind, name) in [(DATABASE, database.as_str()), (TENANT, "shop")] {
            world.lab.until(kind, name, "the advice is gone", |object| !message(object).contains(part));
        }
    }

    world.annotate(TENANT, "shop", "revoke", "1");
    world.until_revoked("shop", "1");
    world.until_usable("shop");
}

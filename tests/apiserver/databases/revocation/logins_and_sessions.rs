//! Tests the requests that invalidate old passwords immediately: `revoke` on a Tenant or Database, and `rotate` on a
//! Database.

use harness::lab::{DATABASE, TENANT};
use harness::world::evidence::is_ready;
use harness::world::team::rotating_database;
use harness::world::{World, new_database, on_each};
use harness::{Finished as _, eventually, wait_until};
use serde_json::{Value, json};

/// Starts a rotation and blocks its completion with a Pod, so that two logins work. Returns the old and the new Secret data.
fn with_two_logins(world: &World, request: &str) -> [Value; 2] {
    let before = world.secret("shop");
    world.begin_rotation_held_by_pod(request, request);
    [before, world.secret("shop")]
}

fn is_marked_as_revoked(world: &World) -> bool {
    let get =
        ["get", "secret", "main-shop-postgresql", "-n", &world.lab.namespace, "-o", "jsonpath={.metadata}"];
    world.lab.cluster().kubectl(&get).success().contains("secrets.codepop.tech/revoked-at")
}

#[test]
#[ignore = "slow"]
fn only_an_overlap_that_max_overlap_ends_marks_the_secret_as_revoked() {
    let world = World::new("expired");
    world.tenant("shop", &rotating_database());
    world.switch_login("shop", "1");
    let [old, new] = with_two_logins(&world, "2");
    assert!(!is_marked_as_revoked(&world));

    world.patch_spec(TENANT, "shop", &json!({"rotation": {"maxOverlap": "0s"}}));
    wait_until("the Secret has revoked-at", || is_marked_as_revoked(&world));
    assert!(!world.logs_in(&old));
    assert_eq!(world.secret("shop"), new);
}

#[test]
#[ignore = "slow"]
fn a_revocation_closes_both_logins_and_ends_all_sessions() {
    on_each("revoke", |world| {
        world.tenant("shop", &rotating_database());
        let database = world.database_of("shop");

        for (kind, name, annotation, answer, sessions) in [
            (TENANT, "shop", "revoke", "/status/login/revoked", "0"),
            (DATABASE, &database, "revoke", "/status/revocation", "0"),
            // `rotate` ends both passwords too, but keeps the two sessions.
            (DATABASE, &database, "rotate", "/status/rotation", "2"),
        ] {
            let logins = with_two_logins(world, &format!("{annotation}-{}", kind.to_lowercase()));
            assert!(!is_marked_as_revoked(world));

            // Simulate an intruder who tries to block `revoke`. The intruder connects to another database and locks the role
            // in an open transaction.
            let held =
                if annotation == "revoke" { "BEGIN; ALTER ROLE shop PASSWORD 'mine'" } else { "SELECT 1" };
            let _sessions = [
                world.open_session(&logins[0], "postgres", held),
                world.open_session(&logins[1], "shop", "SELECT 1"),
            ];

            world.annotate(kind, name, annotation, "1");
            world
                .lab
                .until(TENANT, "shop", answer, |tenant| tenant.pointer(answer).is_some() && is_ready(tenant));

            assert_eq!(
                (world.session_count().as_str(), world.open_logins().as_str()),
                (sessions, "shop"),
                "{answer}"
            );
            assert!(world.logs_in(&world.secret("shop")), "the new password");
            assert!(!logins.iter().any(|login| world.logs_in(login)), "the two former passwords");
            assert!(is_marked_as_revoked(world));
            world.until_rotation("shop", "Complete", "");
        }

        let is_advice = |event: &Value| {
            event["reason"] == "LoginClosed"
                && event.to_string().contains("pooler")
                && event.to_string().contains("KILL shop")
        };
        // Events are written in the background, so they may follow the status.
        eventually("an Event about poolers", || world.lab.events_in("default").into_iter().find(is_advice));
    });
}

#[test]
#[ignore = "slow"]
fn a_team_can_replace_its_password_but_not_open_a_closed_login() {
    let world = World::new("revoke-closed");
    let first = world.tenant("shop", &new_database());
    world.sql("postgres", "ALTER ROLE shop NOLOGIN");
    world.annotate(TENANT, "shop", "revoke", "1");
    world.until_message(TENANT, "shop", "ALTER ROLE … LOGIN");
    assert_eq!(world.open_logins(), "");
    world.sql("postgres", "ALTER ROLE shop LOGIN");
    world.lab.until_reason(TENANT, "shop", "Ready");
    world.assert_login_replaced("shop", &first);
}

#[test]
#[ignore = "slow"]
fn rotating_a_released_database_ends_the_sessions_of_the_former_team() {
    let world = World::new("former-team");
    let (secret, database) = (world.tenant("shop", &new_database()), world.database_of("shop"));
    let _session = world.open_session(&secret, "shop", "SELECT 1");
    world.lab.delete(TENANT, "shop");
    world.lab.until_reason(DATABASE, &database, "Released");
    world.annotate(DATABASE, &database, "rotate", "1");
    world.until_answered(DATABASE, &database, "rotation", "1");
    assert_eq!(world.session_count(), "0");
    assert!(!world.logs_in(&secret));
}

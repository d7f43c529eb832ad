//! The end of a rotation closes one role, while the application uses the other.

use covenant::api::names::REVOKED_AT_ANNOTATION;
use harness::lab::{DATABASE, TENANT};
use harness::wait_until;
use harness::world::held_login::HeldLogin;
use harness::world::team::rotating_database;
use harness::world::{World, new_database, on_each};
use serde_json::{Value, json};

use super::{
    NEVER, WAITING, begin_waiting_revocation, blocked_login, blocked_pids, lock_lobby,
    set_authentication_timeout,
};

/// Rotates, and returns the new login. The old one stays open until the Pod `worker` is deleted.
fn begin_overlap(world: &World, request: &str) -> Value {
    world.begin_rotation_held_by_pod("worker", request);
    world.secret("shop")
}

#[test]
#[ignore = "slow"]
fn a_retired_owner_loses_its_login_and_the_twin_keeps_its_own() {
    on_each("retired-owner", |world| {
        set_authentication_timeout(world, NEVER);
        let owner = world.tenant("shop", &rotating_database());
        let twin = begin_overlap(world, "1");
        let lock = lock_lobby(world);
        let [old, new] = [owner, twin].map(|secret| blocked_login(world, &secret, "lobby"));

        world.delete_pod("worker");

        world.until_rotated("shop", "1");
        drop(lock);
        assert!(!old.works());
        assert!(new.works());
    });
}

#[test]
#[ignore = "slow"]
fn retiring_the_twin_waits_for_blocked_logins_but_a_revocation_ends_them() {
    on_each("retired-twin", |world| {
        set_authentication_timeout(world, NEVER);
        world.tenant("shop", &rotating_database());
        let twin = world.switch_login("shop", "1");
        let owner = begin_overlap(world, "2");
        let _lock = lock_lobby(world);
        let _logins = [owner, twin].map(|secret| blocked_login(world, &secret, "lobby"));

        world.delete_pod("worker");

        world.until_rotation("shop", "OverlapRunning", WAITING);
        assert_eq!(blocked_pids(world).lines().count(), 2);
        world.revoke("shop", "1");
        assert_eq!(blocked_pids(world), "");
    });
}

#[test]
#[ignore = "slow"]
fn max_overlap_marks_the_secret_as_revoked_before_the_wait_and_once_for_each_rotation() {
    let world = World::new("expired-while-waiting");
    set_authentication_timeout(&world, NEVER);
    let mut spec = new_database();
    spec["rotation"] = json!({"minOverlap": "1s", "maxOverlap": "1s"});
    world.tenant("shop", &spec);
    world.create_pod("worker", &["uri"]);
    let revoked_at = || {
        let secret = world.lab.cluster().find("secret", &world.lab.namespace, "main-shop-postgresql");
        secret.unwrap()["metadata"]["annotations"][REVOKED_AT_ANNOTATION].clone()
    };
    for request in ["1", "2"] {
        let earlier = revoked_at();
        let stalled = HeldLogin::start(&world.server, &world.administrator());

        world.annotate(TENANT, "shop", "rotate", request);

        world.until_rotation("shop", "OverlapRunning", WAITING);
        wait_until("the Secret has a new revoked-at", || revoked_at() != earlier);
        let stamp = revoked_at();
        assert!(stamp.is_string());
        assert!(stalled.works());
        world.until_rotated("shop", request);
        assert_eq!(revoked_at(), stamp);
    }
}

#[test]
#[ignore = "slow"]
fn rotate_on_the_database_does_not_open_a_retired_owner_early() {
    on_each("reset-while-retiring", |world| {
        set_authentication_timeout(world, NEVER);
        let login = HeldLogin::start(&world.server, &world.tenant("shop", &rotating_database()));
        let database = world.database_of("shop");
        world.annotate(TENANT, "shop", "rotate", "1");
        world.until_rotation("shop", "OverlapRunning", WAITING);

        world.annotate(DATABASE, &database, "rotate", "1");

        world.until_message(DATABASE, &database, WAITING);
        assert!(world.logs_in(&world.secret("shop")));
        assert!(!login.works());
        wait_until("the owner's new password is delivered", || world.secret("shop")["username"] == "shop");
        world.until_usable("shop");
    });
}

#[test]
#[ignore = "slow"]
fn rotate_on_a_bound_database_keeps_sessions_and_awaits_no_login() {
    on_each("plain-reset", |world| {
        set_authentication_timeout(world, NEVER);
        let secret = world.tenant("shop", &new_database());
        let _session = world.open_session(&secret, "shop", "SELECT 1");
        let login = HeldLogin::start(&world.server, &secret);

        world.rotate_through_database("shop", "1");

        assert_eq!(world.session_count(), "1");
        assert!(login.works());
    });
}

#[test]
#[ignore = "slow"]
fn a_revocation_finishes_although_the_twin_is_dropped_during_its_wait() {
    on_each("dropped-twin", |world| {
        set_authentication_timeout(world, NEVER);
        world.tenant("shop", &rotating_database());
        for request in ["1", "2"] {
            world.switch_login("shop", request);
        }
        // The login cannot be signalled, so the wait comes before the passwords are removed.
        world.sql(
            "postgres",
            "REVOKE SELECT ON pg_locks FROM PUBLIC; GRANT SELECT ON pg_locks TO administrator",
        );
        let lock = lock_lobby(world);
        let login = blocked_login(world, &world.secret("shop"), "lobby");
        begin_waiting_revocation(world, "shop");

        world.sql("postgres", "DROP ROLE _shop");
        drop(lock);

        world.until_usable("shop");
        assert!(!login.works());
    });
}

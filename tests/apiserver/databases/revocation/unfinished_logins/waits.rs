//! A revocation lists the logins that are under way, and keeps the role closed until they end: one may have the old password.
//! A `HeldLogin` pauses in its password exchange. `works()` lets it finish, and returns whether it got a session.

use harness::lab::{DATABASE, TENANT, message};
use harness::wait_until;
use harness::world::held_login::HeldLogin;
use harness::world::team::condition;
use harness::world::wired::{hold, hold_last};
use harness::world::{World, majors, new_database, on_each};

use super::{NEVER, WAITING, begin_waiting_revocation, set_authentication_timeout};

/// Part of the statement that removes the password once more, after the sessions have ended.
const REMOVAL: &str = "WITH PASSWORD NULL";

/// Waits until the controller has read the logins several more times, or has opened the role.
fn until_looked_again(world: &World) {
    let looks = || world.server.log().matches("SELECT pid, virtualtransaction, database").count();
    let before = looks();
    wait_until("the logins are read again", || looks() > before + 2 || world.role_has_login("shop"));
}

#[test]
#[ignore = "slow"]
fn a_retry_does_not_wait_for_later_logins() {
    on_each("kept-list", |world| {
        set_authentication_timeout(world, NEVER);
        world.tenant("shop", &new_database());
        let earlier = HeldLogin::start(&world.server, &world.administrator());
        begin_waiting_revocation(world, "shop");

        let later = HeldLogin::start(&world.server, &world.administrator());
        let database = world.database_of("shop");
        let reasons = |(kind, name)| {
            let object = world.lab.get(kind, name);
            ["OldPasswordEnded", "AwaitingLogins"].map(|type_| condition(&object, type_)["reason"].clone())
        };
        let both = [(TENANT, "shop"), (DATABASE, database.as_str())];
        wait_until("both report the wait", || both.map(reasons) == [["LoginsClosed", "LoginsInProgress"]; 2]);
        assert!(earlier.works());

        world.until_usable("shop");
        assert!(later.works());
        wait_until("the wait is over", || both.map(reasons).iter().flatten().all(serde_json::Value::is_null));
    });
}

#[test]
#[ignore = "slow"]
fn the_role_stays_closed_across_a_crash() {
    for major in majors() {
        let world = World::builder(&format!("crashed-wait-{major}")).major(major).start();
        set_authentication_timeout(&world, NEVER);
        let login = HeldLogin::start(&world.server, &world.tenant("shop", &new_database()));
        begin_waiting_revocation(&world, "shop");

        world.restart_controllers();

        until_looked_again(&world);
        assert!(!login.works());
        world.until_usable("shop");
    }
}

#[test]
#[ignore = "slow"]
fn a_revocation_also_waits_for_later_logins_if_the_role_was_opened_by_hand() {
    on_each("opened-meanwhile", |world| {
        set_authentication_timeout(world, NEVER);
        let mut secret = world.tenant("shop", &new_database());
        let first = HeldLogin::start(&world.server, &secret);
        begin_waiting_revocation(world, "shop");
        world.sql("postgres", "ALTER ROLE shop PASSWORD 'by hand'");
        secret["password"] = "by hand".into();
        let second = HeldLogin::start(&world.server, &secret);

        world.sql("postgres", "ALTER ROLE shop LOGIN");

        wait_until("the role is closed again", || !world.role_has_login("shop"));
        drop(first);
        until_looked_again(world);
        assert!(!second.works());
        world.until_usable("shop");
    });
}

#[test]
#[ignore = "slow"]
fn a_revocation_also_waits_for_a_login_that_began_after_a_server_restart() {
    let (world, wire) = World::builder("other-server").start_wired();
    world.sql("postgres", "ALTER SYSTEM SET log_statement = 'all'");
    set_authentication_timeout(&world, NEVER);
    let mut secret = world.tenant("shop", &new_database());
    let _first = HeldLogin::start(&world.server, &secret);
    begin_waiting_revocation(&world, "shop");

    // Like a promoted standby, the server has a login with an old password before the controller sees it.
    let held = hold(&wire, "pg_terminate_backend", || ());
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    wire.redirect(silent.local_addr().unwrap().port());
    world.server.restart().unwrap();
    world.sql("postgres", "ALTER ROLE shop PASSWORD 'old'");
    secret["password"] = "old".into();
    let second = HeldLogin::start(&world.server, &secret);
    wire.redirect(world.server.port);
    drop((held, silent));

    until_looked_again(&world);
    assert!(!second.works());
    world.until_usable("shop");
}

#[test]
#[ignore = "slow"]
fn a_password_that_a_session_sets_just_before_its_end_is_useless() {
    let (world, wire) = World::builder("last-password").start_wired();
    let mut secret = world.tenant("shop", &new_database());
    let stalled = HeldLogin::start(&world.server, &world.administrator());
    let held = hold(&wire, "pg_terminate_backend", || world.annotate(TENANT, "shop", "revoke", "1"));
    world.sql("postgres", "SET ROLE shop; ALTER ROLE shop PASSWORD 'mine'");
    drop(held);
    world.until_message(TENANT, "shop", WAITING);

    secret["password"] = "mine".into();
    let unlisted = HeldLogin::start(&world.server, &secret);
    drop(stalled);

    world.until_usable("shop");
    assert!(!unlisted.works());
}

#[test]
#[ignore = "slow"]
fn a_revocation_also_waits_for_a_login_that_begins_between_its_steps() {
    let (world, wire) = World::builder("between-steps").start_wired();
    set_authentication_timeout(&world, NEVER);
    let mut secret = world.tenant("shop", &new_database());
    secret["password"] = "mine".into();
    let revoke = |request| world.annotate(TENANT, "shop", "revoke", request);
    let begin_login = || {
        world.sql("postgres", "ALTER ROLE shop PASSWORD 'mine'");
        HeldLogin::start(&world.server, &secret)
    };
    let assert_awaited = |login: HeldLogin, request: &str| {
        wait_until("it waits, or opens the role", || {
            message(&world.lab.get(TENANT, "shop")).contains(WAITING) || world.role_has_login("shop")
        });
        assert!(!login.works(), "the login has outlived revocation {request}");
        world.until_revoked("shop", request);
        world.until_usable("shop");
    };

    // The login begins after the first list.
    let held = hold(&wire, REMOVAL, || revoke("1"));
    let late = begin_login();
    drop(held);
    assert_awaited(late, "1");

    // The login begins after the last list, but on a server that has started since.
    let listed = HeldLogin::start(&world.server, &world.administrator());
    let held = hold_last(&wire, &[REMOVAL, "pg_terminate_backend"], || revoke("2"));
    world.fake_restart();
    let late = begin_login();
    drop((listed, held));
    assert_awaited(late, "2");
}

/// An administrator who lifts the lock-out would otherwise let in a login with the password of the first revocation.
#[test]
#[ignore = "slow"]
fn each_revocation_of_a_locked_out_role_ends_its_sessions_and_lists_the_logins() {
    let (world, wire) = World::builder("locked-twice").start_wired();
    let _session = world.open_session(&world.tenant("shop", &new_database()), "shop", "SELECT 1");
    world.sql("postgres", "ALTER ROLE shop NOLOGIN");
    let list = "SELECT pid, virtualtransaction, database";

    let held = hold(&wire, list, || world.annotate(TENANT, "shop", "revoke", "1"));
    assert_eq!(world.session_count(), "0", "a list that fails would leave the session alive");
    drop(held);
    world.until_revoked("shop", "1");

    drop(wire.hold(list));
    world.annotate(TENANT, "shop", "revoke", "2");
    world.until_revoked("shop", "2");
    assert!(wire.has_matched(), "the second revocation has relied on the list of the first");
}

/// A newer leader may have finished the revocation, and delivered that password.
#[test]
#[ignore = "slow"]
fn the_second_removal_spares_the_password_of_a_role_that_is_open_again() {
    let (world, wire) = World::builder("open-again").start_wired();
    world.tenant("shop", &new_database());
    let held = hold(&wire, REMOVAL, || world.annotate(TENANT, "shop", "revoke", "1"));
    world.sql("postgres", "ALTER ROLE shop LOGIN PASSWORD 'newer'");

    let _next_change = hold(&wire, "ALTER ROLE", || drop(held));

    assert_eq!(world.open_logins(), "shop");
}

#[test]
#[ignore = "slow"]
fn a_revocation_stops_waiting_for_a_stalled_login_after_authentication_timeout() {
    on_each("bound", |world| {
        world.tenant("shop", &new_database());
        // This exchange keeps its own timeout, and so stands for a process that the server never ends.
        set_authentication_timeout(world, NEVER);
        let endless = HeldLogin::start(&world.server, &world.administrator());
        set_authentication_timeout(world, "3s");

        world.revoke("shop", "1");

        let message = message(&world.lab.until_reason(TENANT, "shop", "Ready"));
        assert!(!message.contains("survive"), "{message}");
        assert!(endless.works());
    });
}

#[test]
#[ignore = "slow"]
fn a_revocation_works_without_pg_locks_and_warns() {
    on_each("hidden-locks", |world| {
        let leaked = world.tenant("shop", &new_database());
        let _session = world.open_session(&leaked, "shop", "SELECT 1");
        world.sql("postgres", "REVOKE SELECT ON pg_locks FROM PUBLIC");

        let output = world.lab.run_command(&format!("covenant revoke pgt/shop -n {}", world.lab.namespace));

        world.lab.until_idle();
        assert_eq!(world.session_count(), "0");
        assert!(output.contains("may not read pg_locks"), "{output}");
        let warning = || condition(&world.lab.get(TENANT, "shop"), "LoginMaySurvive");
        assert_eq!(warning()["reason"], "LoginsNotListed");

        world.sql("postgres", "GRANT SELECT ON pg_locks TO PUBLIC");
        world.revoke("shop", "again");
        wait_until("the warning is gone", || warning().is_null());
    });
}

//! The leaked login has many sessions, or the administrator can open no further one.

use covenant::controller::database::postgres::Session;
use covenant::controlplane::postgresql::MAJORS;
use harness::lab::{DATABASE, TENANT, message, ready_status};
use harness::postgresql::Paused;
use harness::postgresql::fatal_errors;
use harness::wait_until;
use harness::world::evidence::messages;
use harness::world::new_database;
use harness::world::synchronous::require_standby;
use tokio::net::TcpSocket;

use super::{SMALL, fill, hold_before_connecting, inspect, log_in, processes, uninspected_world};

/// These versions differ in how they count and end sessions, so both run for every change.
const OLDEST_AND_NEWEST: [u32; 2] = [*MAJORS.start(), *MAJORS.end()];
const ADMINISTRATOR: &str = "usename = 'administrator' AND query_start IS NOT NULL";

#[test]
#[ignore = "slow"]
fn the_last_session_of_a_full_server_is_kept_for_a_revocation() {
    for major in OLDEST_AND_NEWEST {
        let (world, _wire) = uninspected_world("full", major, SMALL);
        let lab = &world.lab;
        let [leaked, _] = ["shop", "neighbour"].map(|team| world.tenant(team, &new_database()));
        inspect(&world);
        lab.until_quiet();
        let neighbour = lab.get(TENANT, "neighbour");
        let kept = processes(&world, ADMINISTRATOR);
        let _sessions = fill(&world, &world.server, &leaked);
        let intruders = processes(&world, "usename = 'shop'");

        let instance = inspect(&world);

        assert_eq!(ready_status(&instance), "False");
        assert!(message(&instance).contains("can still revoke access"), "{}", message(&instance));
        world.check_again("neighbour");
        assert_eq!(processes(&world, ADMINISTRATOR), kept);

        world.revoke("shop", "1");

        assert!(processes(&world, "usename = 'shop'").iter().all(|pid| !intruders.contains(pid)));
        lab.until_reason(TENANT, "shop", "Ready");
        assert_eq!(ready_status(&inspect(&world)), "True");
        world.assert_ready_unchanged(&neighbour);
    }
}

#[test]
#[ignore = "slow"]
fn a_drop_that_is_queued_already_does_not_get_the_last_session() {
    let (world, _wire) = uninspected_world("full-drop", *MAJORS.end(), SMALL);
    let lab = &world.lab;
    let secret = world.tenant("shop", &new_database());
    let database = world.database_of("shop");
    world.lab.set_reclaim_policy(&database, "Delete");
    lab.until_quiet();
    let sessions = fill(&world, &world.server, &secret);
    let gate = hold_before_connecting(&world, &database);
    lab.delete(TENANT, "shop");
    gate.until_holding();
    assert_eq!(ready_status(&inspect(&world)), "False");

    gate.open();

    world.until_message(DATABASE, &database, "keeps its last session");
    assert_eq!(world.open_logins(), "shop", "the drop must not have closed the login yet");
    drop(sessions);
    lab.until_gone(DATABASE, &database);
    assert_eq!(world.databases_and_roles("shop"), (0, 0));
}

#[test]
#[ignore = "slow"]
fn a_revocation_finishes_on_a_full_server_without_its_standby() {
    let (world, _wire) = uninspected_world("full-standby", *MAJORS.end(), SMALL);
    let leaked = world.tenant("shop", &new_database());
    world.lab.until_quiet();
    require_standby(&world.server, "gone");
    let _sessions = fill(&world, &world.server, &leaked);
    let intruders = processes(&world, "usename = 'shop'");

    world.revoke("shop", "1");

    assert!(processes(&world, "usename = 'shop'").iter().all(|pid| !intruders.contains(pid)));
    world.until_usable("shop");
}

#[test]
#[ignore = "slow"]
fn all_sessions_are_signalled_before_any_is_waited_for() {
    for major in OLDEST_AND_NEWEST {
        let (world, _wire) = uninspected_world("many-sessions", major, "max_connections = 220");
        let [leaked, neighbour] = ["shop", "neighbour"].map(|team| world.tenant(team, &new_database()));
        world.lab.until_quiet();
        let _bystanders = [
            world.open_session(&neighbour, "neighbour", "SELECT 1"),
            world.open_session(&world.administrator(), "shop", "SELECT 1"),
        ];
        let sessions: Vec<Session> =
            (0..200).map(|_| log_in(&world, &world.server, &leaked).unwrap()).collect();
        // A wait of a second for each of these would outlast the statement, in whichever direction it goes.
        let paused = Paused::new(&processes(&world, "usename = 'shop'")[25..175]);

        world.annotate(TENANT, "shop", "revoke", "1");

        wait_until("the 50 sessions that are not paused have ended", || {
            sessions.iter().filter(|session| session.is_closed()).count() == 50
        });
        assert!(world.lab.get(TENANT, "shop")["status"]["login"]["revoked"].is_null());
        drop(paused);
        world.until_revoked("shop", "1");
        assert!(world.logs_in(&world.secret("shop")));
        wait_until("all have ended", || sessions.iter().all(Session::is_closed));
        assert_eq!(world.session_count(), "2");
    }
}

#[test]
#[ignore = "slow"]
fn an_administrator_with_two_connections_completes_everything_and_reports_no_refusal() {
    let (world, wire) = uninspected_world("admin-limit", *MAJORS.end(), "");
    let lab = &world.lab;
    world.sql("postgres", "ALTER ROLE administrator CONNECTION LIMIT 2");
    world.tenant("shop", &new_database());
    let mut objects = vec![lab.get(TENANT, "shop"), lab.get(DATABASE, &world.database_of("shop"))];
    let [first, second] = ["a", "b"].map(|team| {
        let release = wire.hold("CREATE DATABASE");
        lab.create(TENANT, team, &new_database());
        wait_until("the statement is held", || wire.has_matched());
        objects.push(lab.get(TENANT, team));
        release
    });

    world.annotate(TENANT, "shop", "revoke", "1");
    wait_until("a third login is refused", || fatal_errors(&world.server, "53300") > 0);
    drop(first);
    world.until_revoked("shop", "1");
    assert!(world.logs_in(&world.secret("shop")));
    world.until_usable("a");
    assert_eq!(ready_status(&inspect(&world)), "True");
    drop(second);
    world.until_usable("b");
    lab.until_quiet();
    assert_eq!(ready_status(&inspect(&world)), "True");
    lab.until_quiet();

    // Covenant now has only one session, but the server is not full.
    let _other = world.open_session(&world.administrator(), "postgres", "SELECT 1");
    assert_eq!(ready_status(&inspect(&world)), "True");
    for version in objects.iter().flat_map(|object| lab.versions_since(object)) {
        assert!(!messages(&version).contains("too many"), "{:#}", version["status"]);
    }
    lab.until_gone(DATABASE, &world.drop_tenant("a"));
}

#[test]
#[ignore = "slow"]
fn the_last_session_outlives_a_login_that_times_out() {
    let (world, wire) = uninspected_world("full-overloaded", *MAJORS.end(), SMALL);
    let leaked = world.tenant("shop", &new_database());
    inspect(&world);
    world.lab.until_quiet();
    let _sessions = fill(&world, &world.server, &leaked);
    // This listener never answers, so the inspection's login times out. The server stays full: only the kept session can revoke.
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    wire.redirect(silent.local_addr().unwrap().port());
    let instance = inspect(&world);
    assert!(message(&instance).contains("check that the server runs"), "{}", message(&instance));
    wire.redirect(world.server.port);
    inspect(&world);

    world.revoke("shop", "1");
}

/// Any other session would hold up a smart shutdown, during which a Service no longer leads to the server.
#[test]
#[ignore = "slow"]
fn an_unreachable_server_keeps_the_last_session_only_if_it_was_full() {
    let (world, wire) = uninspected_world("full-unreachable", *MAJORS.end(), SMALL);
    let secret = world.tenant("shop", &new_database());
    inspect(&world);
    world.lab.until_quiet();
    // A port that is bound but not listening refuses connections.
    let closed = TcpSocket::new_v4().unwrap();
    closed.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let inspect_at = |port| {
        wire.redirect(port);
        ready_status(&inspect(&world))
    };
    let sessions = fill(&world, &world.server, &secret);
    assert_eq!(inspect_at(world.server.port), "False");

    inspect_at(closed.local_addr().unwrap().port());
    assert_eq!(processes(&world, ADMINISTRATOR).len(), 1);

    drop(sessions);
    wait_until("the server has room", || inspect_at(world.server.port) == "True");
    world.lab.until_quiet();

    inspect_at(closed.local_addr().unwrap().port());
    wait_until("Covenant has no session", || processes(&world, ADMINISTRATOR).is_empty());
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn rotate_on_a_full_server_says_that_it_waits_for_the_instance() {
        let (world, _wire) = uninspected_world("full-rotate", *MAJORS.end(), SMALL);
        let secret = world.tenant("shop", &new_database());
        let database = world.database_of("shop");
        inspect(&world);
        world.lab.until_quiet();
        let sessions = fill(&world, &world.server, &secret);
        assert_eq!(ready_status(&inspect(&world)), "False");

        world.annotate(DATABASE, &database, "rotate", "1");

        world.until_message(DATABASE, &database, "rotate request waits until the Instance is Ready");
        drop(sessions);
        world.until_answered(DATABASE, &database, "rotation", "1");
    }
}

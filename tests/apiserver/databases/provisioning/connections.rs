//! Tests that the third connection to a server saves the administrator's sessions, and never takes their place.

use std::sync::Arc;
use std::sync::mpsc::Sender;
use std::time::Duration;

use harness::lab::{INSTANCE, TENANT};
use harness::postgresql::fatal_errors;
use harness::wait_until;
use harness::world::evidence::messages;
use harness::world::wire::Wire;
use harness::world::{World, new_database};
use serde_json::json;

/// An inspection replaces the administrator's sessions, so this world has none unless the Instance changes.
fn quiet_world(id: &str, settings: &str) -> (Arc<World>, Wire) {
    let (world, wire) =
        World::builder(id).settings(settings).inspect_interval(Duration::from_hours(1)).start_wired();
    world.lab.until_quiet();
    (world, wire)
}

/// Creates a Tenant that keeps one of the two connections busy with `statement`, until the result is dropped.
fn hold_neighbour(world: &World, wire: &Wire, statement: &str) -> Sender<()> {
    let release = wire.hold(statement);
    let mut spec = new_database();
    spec["extensions"] = json!(["citext"]);
    world.lab.create(TENANT, "neighbour", &spec);
    wait_until("the statement is held", || wire.has_matched());
    release
}

fn admin_sessions(world: &World) -> Vec<String> {
    let query = format!(
        "SELECT pid FROM pg_stat_activity WHERE application_name = 'covenant' AND usename = '{}' ORDER BY 1",
        world.server.administrator
    );
    world.sql("postgres", &query).lines().map(str::to_owned).collect()
}

#[test]
#[ignore = "slow"]
fn the_administrator_stays_connected_while_logins_are_tested() {
    let (world, wire) = quiet_world("third", "");
    // One admin session is busy. The other must not be closed and reopened to make room for each Tenant's test login.
    let _held = hold_neighbour(&world, &wire, "CREATE DATABASE");
    world.tenant("first", &new_database());
    let sessions = admin_sessions(&world);
    assert_eq!(sessions.len(), 2);

    world.tenant("second", &new_database());

    assert_eq!(admin_sessions(&world), sessions);
}

#[test]
#[ignore = "slow"]
fn no_idle_session_outlasts_an_inspection() {
    let (world, wire) = quiet_world("idle-session", "");
    let held = hold_neighbour(&world, &wire, "CREATE DATABASE");
    world.tenant("shop", &new_database());
    drop(held);
    world.lab.until_reason(TENANT, "neighbour", "Ready");
    world.lab.until_quiet();
    let sessions = admin_sessions(&world);
    assert_eq!(sessions.len(), 2);

    // This edit causes an inspection, and leaves the endpoint and the credentials as they are.
    world.sql("postgres", "CREATE ROLE monitor");
    world.patch_spec(INSTANCE, "main", &json!({"connectRole": "monitor"}));

    wait_until("both are closed", || admin_sessions(&world).iter().all(|pid| !sessions.contains(pid)));
}

#[test]
#[ignore = "slow"]
fn a_hanging_login_holds_up_no_revocation_on_a_server_with_room_for_two() {
    let (world, wire) = quiet_world("crowded", "max_connections = 6\nsuperuser_reserved_connections = 4");
    let leaked = world.tenant("shop", &new_database());
    // This statement runs in the session that tests the neighbour's login.
    let held = hold_neighbour(&world, &wire, "CREATE EXTENSION");
    let neighbour = world.lab.get(TENANT, "neighbour");

    world.annotate(TENANT, "shop", "revoke", "1");

    // The administrator keeps its last session, so the new password is delivered now, and tested later.
    world.until_revoked("shop", "1");
    assert!(world.secret("shop")["password"] != leaked["password"]);
    let refusals = fatal_errors(&world.server, "28P01");
    let login = world.server.psql_as("shop", leaked["password"].as_str().unwrap(), "shop", "SELECT 1");
    assert!(!login.is_success(), "{}", login.stderr);
    assert!(fatal_errors(&world.server, "28P01") > refusals, "{}", login.stderr);
    for version in world.lab.versions_since(&neighbour) {
        assert!(!messages(&version).contains("no answer"), "the revocation has waited for the timeout");
    }
    drop(held);
    world.lab.until_reason(TENANT, "neighbour", "Ready");
    world.lab.until_reason(TENANT, "shop", "Ready");
    // The controller's sessions would take the place of the test's.
    world.kill();
    wait_until("the new password works", || world.logs_in(&world.secret("shop")));
    assert!(!world.logs_in(&leaked));
}

#[test]
#[ignore = "slow"]
fn a_connection_limit_does_not_cost_the_administrator_its_only_session() {
    let (world, _wire) = quiet_world("only-session", "");
    world.tenant("shop", &new_database());
    world.lab.until_quiet();
    let ready = world.lab.get(TENANT, "shop");
    let sessions = admin_sessions(&world);
    assert_eq!(sessions.len(), 1);
    world.sql("postgres", "ALTER DATABASE shop CONNECTION LIMIT 0");

    world.check_again("shop");

    assert!(fatal_errors(&world.server, "53300") > 0);
    assert_eq!(admin_sessions(&world), sessions);
    world.assert_ready_unchanged(&ready);
}

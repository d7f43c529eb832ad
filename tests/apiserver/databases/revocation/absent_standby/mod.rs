//! Servers with synchronous replication whose standby is away. Each commit then takes Covenant ten seconds.

mod drops;
mod failures;
mod interrupted;
mod replica;

use std::sync::Arc;

use harness::eventually;
use harness::lab::{DATABASE, TENANT};
use harness::world::synchronous::{require_standby, until_unconfirmed};
use harness::world::team::rotating_database;
use harness::world::wire::Wire;
use harness::world::{World, new_database, on_each};
use serde_json::Value;

const WARNING: &str = "warning: No standby of PostgreSQLInstance \"main\" has confirmed";

/// A world behind a proxy with the Tenant `shop`, and that Tenant's Secret.
fn wired_shop(id: &str) -> (Arc<World>, Wire, Value) {
    let (world, wire) = World::builder(id).start_wired();
    let secret = world.tenant("shop", &new_database());
    (world, wire, secret)
}

/// Waits until a session of Covenant waits for the standby, and returns its process ID.
#[track_caller]
fn until_waiting(world: &World) -> String {
    eventually("a commit waits", || Some(waiting(world)).filter(|pid| !pid.is_empty()))
}

fn waiting(world: &World) -> String {
    world.sql("postgres", "SELECT pid FROM pg_stat_activity WHERE wait_event = 'SyncRep'")
}

/// Runs `covenant revoke` on the Tenant `shop`, and returns all that it prints.
#[track_caller]
fn revoke(world: &World) -> String {
    world.lab.run_command(&format!("covenant revoke pgt/shop -n {} 2>&1", world.lab.namespace))
}

#[test]
#[ignore = "slow"]
fn a_revocation_finishes_on_the_primary_and_warns() {
    on_each("unconfirmed-revoke", |world| {
        // This must not hide the server's warning.
        world.sql("postgres", "ALTER ROLE administrator SET client_min_messages = error");
        world.restart_controllers();
        let leaked = world.tenant("shop", &new_database());
        let _session = world.open_session(&leaked, "shop", "SELECT 1");
        require_standby(&world.server, "gone");

        let output = revoke(world);

        world.assert_login_replaced("shop", &leaked);
        assert_eq!(world.session_count(), "0");
        assert!(output.contains(WARNING), "{output}");
        until_unconfirmed(world, "shop", r#"disabling login for "shop"; the new password of "shop""#);

        require_standby(&world.server, "");
        let output = revoke(world);
        assert!(!output.contains("warning"), "the earlier warning is repeated: {output}");
    });
}

#[test]
#[ignore = "slow"]
fn a_single_login_gets_its_new_password() {
    on_each("unconfirmed-reset", |world| {
        let old = world.tenant("shop", &new_database());
        let _session = world.open_session(&old, "shop", "SELECT 1");
        require_standby(&world.server, "gone");

        world.annotate(DATABASE, &world.database_of("shop"), "rotate", "1");

        world.until_answered(TENANT, "shop", "rotation", "1");
        world.lab.until_reason(TENANT, "shop", "Ready");
        world.assert_login_replaced("shop", &old);
        assert_eq!(world.session_count(), "1");
        until_unconfirmed(world, "shop", r#"the new password of "shop""#);
    });
}

#[test]
#[ignore = "slow"]
fn a_switch_of_logins_waits_for_the_standby() {
    on_each("unconfirmed-switch", |world| {
        let old = world.tenant("shop", &rotating_database());
        require_standby(&world.server, "gone");

        world.annotate(TENANT, "shop", "rotate", "1");

        world.until_rotation("shop", "RotationBlocked", "synchronous replication");
        assert_eq!(world.secret("shop"), old);
        assert!(world.logs_in(&old));

        require_standby(&world.server, "");
        world.until_rotated("shop", "1");
        world.assert_login_replaced("shop", &old);
    });
}

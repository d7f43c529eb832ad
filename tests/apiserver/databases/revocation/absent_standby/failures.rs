//! Tests with a real standby that stops or is promoted, and with cancel requests that get lost.

use harness::lab::{DATABASE, INSTANCE, TENANT};
use harness::wait_until;
use harness::world::on_each;
use harness::world::synchronous::{require_standby, until_unconfirmed};
use harness::world::team::rotating_database;
use serde_json::json;

use super::replica::{logs_in, promote, start_standby};
use super::{WARNING, revoke, waiting, wired_shop};

#[test]
#[ignore = "slow"]
fn a_revocation_waits_for_a_healthy_standby_and_not_for_a_stopped_one() {
    let (world, _wire, first) = wired_shop("standby-stopped");
    let standby = start_standby(&world);

    let output = revoke(&world);
    let leaked = world.secret("shop");
    assert!(logs_in(&standby, &leaked), "the new password");
    assert!(!logs_in(&standby, &first), "the revoked password");
    assert!(!output.contains("warning"), "{output}");
    assert!(!world.server.log().contains("canceling"), "a wait was cancelled");

    standby.stop().unwrap();
    let _session = world.open_session(&leaked, "shop", "SELECT 1");
    let output = revoke(&world);
    assert!(output.contains(WARNING), "{output}");
    assert!(world.server.log().contains("canceling"), "no commit has waited");
    world.assert_login_replaced("shop", &leaked);
    assert_eq!(world.session_count(), "0");
    until_unconfirmed(&world, "shop", "the new password");

    standby.restart().unwrap();
    let secret = world.secret("shop");
    wait_until("the standby has the new password", || logs_in(&standby, &secret));
    assert!(!logs_in(&standby, &leaked));
}

#[test]
#[ignore = "slow"]
fn a_failover_that_undoes_a_revocation_leads_to_a_new_one() {
    let (world, wire, leaked) = wired_shop("standby-promoted");
    let standby = start_standby(&world);
    standby.stop().unwrap();
    let output = revoke(&world);
    assert!(output.contains(WARNING), "{output}");

    world.server.stop().unwrap();
    promote(&standby);
    wire.redirect(standby.port);
    assert!(logs_in(&standby, &leaked));
    // Any edit brings the next inspection forward.
    world.patch_spec(INSTANCE, "main", &json!({"defaults": {"connectionLimit": 50}}));

    harness::wait_until("the Secret works on the new primary", || logs_in(&standby, &world.secret("shop")));
    assert!(!logs_in(&standby, &leaked), "the revoked password");
    world.lab.until_reason(TENANT, "shop", "Ready");
}

#[test]
#[ignore = "slow"]
fn a_revocation_finishes_although_every_cancel_request_is_lost() {
    let (world, wire, leaked) = wired_shop("lost-cancel");
    let _session = world.open_session(&leaked, "shop", "SELECT 1");
    require_standby(&world.server, "gone");
    wire.lose_cancel_requests();

    world.annotate(DATABASE, &world.database_of("shop"), "revoke", "1");

    world.until_answered(TENANT, "shop", "revocation", "1");
    world.lab.until_reason(TENANT, "shop", "Ready");
    // The warning about a cancelled wait has no SQLSTATE of its own.
    assert!(!world.server.log().contains("due to user request"), "a cancel request has arrived");
    world.assert_login_replaced("shop", &leaked);
    assert_eq!(world.session_count(), "0");
    assert_eq!(waiting(&world), "");
    until_unconfirmed(&world, "shop", "the new password");
}

#[test]
#[ignore = "slow"]
fn the_old_login_of_a_rotation_is_closed() {
    on_each("unconfirmed-retire", |world| {
        let old = world.tenant("shop", &rotating_database());
        let session = world.open_session(&old, "shop", "SELECT 1");
        world.annotate(TENANT, "shop", "rotate", "1");
        world.until_rotation("shop", "SessionsOpen", "");
        require_standby(&world.server, "gone");

        drop(session);

        world.until_rotated("shop", "1");
        world.assert_login_replaced("shop", &old);
        until_unconfirmed(world, "shop", r#"disabling login for "shop""#);
    });
}

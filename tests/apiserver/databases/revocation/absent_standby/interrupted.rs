//! Something else goes wrong while a commit waits for the standby.

use harness::lab::{DATABASE, TENANT};
use harness::world::synchronous::{require_standby, until_unconfirmed};

use super::replica::{logs_in, promote, start_standby};
use super::{until_waiting, waiting, wired_shop};

#[test]
#[ignore = "slow"]
fn a_revocation_finishes_after_a_crash_during_the_wait() {
    let (world, wire, leaked) = wired_shop("crash-in-wait");
    let _session = world.open_session(&leaked, "shop", "SELECT 1");
    require_standby(&world.server, "gone");
    // Unlike a process that crashes, the test's controller would still send a cancel request.
    wire.lose_cancel_requests();
    world.annotate(DATABASE, &world.database_of("shop"), "revoke", "1");
    let orphan = until_waiting(&world);

    world.kill();

    assert_eq!(waiting(&world), orphan);
    assert!(world.logs_in(&leaked), "the waiting commit must not have taken effect yet");
    wire.relay_cancel_requests();
    world.start();
    world.until_answered(TENANT, "shop", "revocation", "1");
    world.lab.until_reason(TENANT, "shop", "Ready");
    world.assert_login_replaced("shop", &leaked);
    assert_eq!(world.session_count(), "0");
    assert_eq!(waiting(&world), "");
    until_unconfirmed(&world, "shop", "the new password");
}

#[test]
#[ignore = "slow"]
fn a_commit_without_an_answer_is_not_done_and_the_delivered_login_is_tested() {
    let (world, wire, old) = wired_shop("unknown-outcome");
    let database = world.database_of("shop");
    require_standby(&world.server, "gone");
    wire.lose_cancel_requests();
    world.annotate(DATABASE, &database, "rotate", "1");
    let pid = until_waiting(&world);
    // Hold the next attempt before its transaction begins. The server would end an idle one, with another error.
    let retry = wire.hold("NOT pg_is_in_recovery()");

    // The commit takes effect, and its connection breaks.
    world.sql("postgres", &format!("SELECT pg_terminate_backend({pid})"));

    let tenant = world.lab.until_reason(TENANT, "shop", "CredentialRefused");
    assert!(tenant["status"]["rotation"].is_null());
    assert!(world.lab.get(DATABASE, &database)["status"]["rotation"].is_null());
    assert_eq!(world.secret("shop"), old);

    require_standby(&world.server, "");
    drop(retry);
    world.until_answered(TENANT, "shop", "rotation", "1");
    world.lab.until_reason(TENANT, "shop", "Ready");
    world.assert_login_replaced("shop", &old);
}

#[test]
#[ignore = "slow"]
fn a_change_on_a_primary_that_was_replaced_is_repeated_on_the_new_one() {
    let (world, wire, old) = wired_shop("standby-took-over");
    let standby = start_standby(&world);
    standby.stop().unwrap();
    promote(&standby);
    wire.lose_cancel_requests();
    world.annotate(DATABASE, &world.database_of("shop"), "rotate", "1");
    let pid = until_waiting(&world);

    // The former primary still runs, and answers that it has committed.
    wire.redirect(standby.port);
    world.sql("postgres", &format!("SELECT pg_cancel_backend({pid})"));

    world.until_answered(TENANT, "shop", "rotation", "1");
    world.lab.until_reason(TENANT, "shop", "Ready");
    assert!(logs_in(&standby, &world.secret("shop")), "the new password");
    assert!(!logs_in(&standby, &old), "the old password");
}

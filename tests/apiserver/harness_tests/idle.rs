//! Tests that the wait for idle controllers sees work that a pause in their requests hides.

use std::time::Duration;

use harness::fault::{Fault, Gate};
use harness::lab::{Lab, TENANT};
use harness::wait_until;

#[test]
#[ignore = "slow"]
fn a_late_write_and_a_retry_are_waited_for() {
    let lab = Lab::running("idle");
    let is_status =
        |write: &harness::fault::Request| write.resource() == ["postgresqltenants", "shop", "status"];
    // Each of these leaves more than a second without a request.
    lab.proxy.on_writes(1, Fault::Delay(Duration::from_secs(2)), is_status);
    let failure = lab.proxy.on_writes(1, Fault::Answer(500), is_status);
    lab.tenant("shop");

    lab.until_quiet();

    assert_eq!(lab.proxy.hits(failure), 1);
    assert_eq!(lab.get(TENANT, "shop")["status"]["phase"], "Bound");
}

#[test]
#[ignore = "slow"]
fn unfinished_work_is_named() {
    let lab = Lab::running("busy");
    let gate = Gate::default();
    lab.proxy.on_writes(usize::MAX, gate.fault(), |write| write.resource() == ["postgresqltenants", "shop"]);
    lab.tenant("shop");
    gate.until_holding();
    assert!(lab.unfinished().contains(&format!("running: Tenant {}/shop", lab.namespace)));
    gate.open();
    lab.until_idle();

    lab.proxy.pause_watch("postgresqltenants");
    lab.tenant("late");
    wait_until("the change is missed", || {
        lab.unfinished() == ["not seen: the last change of late in a PostgreSQLTenantList"]
    });
}

//! Tests that later workloads wait for a Pod that stays ready, where `minReadySeconds` cannot hold a rollout up.

use harness::Finished as _;
use serde_json::json;

use super::Application;

#[test]
#[ignore = "slow"]
fn a_restart_whose_pods_are_available_runs_until_one_has_stayed_ready() {
    let app = Application::with_ledger();
    app.change_deployment(&json!({"progressDeadlineSeconds": 600}));
    let _controller = app.start_controller(&app.flags());

    app.set_key("password", "wrong");
    app.start_unsteady_pod();
    app.until_rolled_out();
    app.until_message("one must stay ready");
    app.touch_secret("failing");
    app.until_pods_current("False", "RestartRunning");
    app.assert_ledger_is_held();

    app.stay_ready();
    app.touch_secret("working");
    app.until_ledger_restarts();
}

#[test]
#[ignore = "slow"]
fn a_release_that_comes_with_the_change_holds_the_next_workload_until_a_pod_has_stayed_ready() {
    let app = Application::with_ledger();
    let first = app.start_controller(&app.flags_with_long_delay());
    app.write(&json!({"stringData": {"password": "wrong"}}));
    app.kubectl("set env deployment/web CHECKSUM=2").success();
    app.start_unsteady_pod();
    app.until_message("no Pod runs with outdated Secret content");
    first.kill();

    let _second = app.start_controller(&app.flags());
    let status = app.write(&json!({"metadata": {"labels": {"touched": "1"}}}));
    let message = status["workloads"][1]["message"].to_string();
    assert!(message.contains("for the rollout of Deployment"), "{status:#}");
    assert_eq!(app.ledger_generation(), 1);

    app.stay_ready();
    app.touch_secret("working");
    app.until_ledger_restarts();
}

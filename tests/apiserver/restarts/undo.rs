//! Tests that `kubectl rollout undo` does not pass a wrong value on to the next workload.

use harness::Finished as _;
use harness::controller::Controller;
use serde_json::json;

use super::{Application, FUTURE};

/// The Deployment's restart has failed and is undone. It has the generation 4.
fn undone() -> (Application, Controller) {
    let app = Application::with_ledger();
    let controller = app.start_controller(&app.flags());
    app.set_key("password", "wrong");
    app.until_pods_current("False", "RolloutStuck");

    app.kubectl("rollout undo deployment/web").success();
    app.until_pods_current("False", "RestartReverted");
    app.touch_secret("undone");
    app.assert_ledger_is_held();
    app.until_message_of("web", 1, "whose restart was undone");
    (app, controller)
}

#[test]
#[ignore = "slow"]
fn after_an_undo_the_next_workload_waits_until_the_correction_has_reached_the_first() {
    let (app, _controller) = undone();

    app.set_key("password", "corrected");
    app.until_generation(5);
    assert_eq!(app.ledger_generation(), 1);

    app.start_newest_pod();
    app.until_ledger_restarts();
}

#[test]
#[ignore = "slow"]
fn a_correction_ends_the_wait_for_a_workload_that_was_undone_and_paused() {
    let (app, _controller) = undone();
    app.kubectl("rollout pause deployment/web").success();

    app.set_key("password", "corrected");

    app.until_ledger_restarts();
}

#[test]
#[ignore = "slow"]
fn an_undo_without_an_old_pod_to_return_to_holds_the_next_workload_too() {
    let app = Application::with_ledger();
    app.use_recreate();
    let _controller = app.start_controller(&app.flags());
    app.set_key("password", "wrong");
    app.until_pods_current("False", "RolloutStuck");

    app.kubectl("rollout undo deployment/web").success();
    let is_undone = |it: &serde_json::Value| it["status"]["workloads"][0]["restart"]["state"] == "Reverted";
    app.cluster.wait_for("sctr", &app.namespace, "web", is_undone);
    app.until_only_newest_pod_is_pending();
    app.report(&app.until_pending_pod(), &json!({"waiting": {"reason": "CrashLoopBackOff"}}));
    app.touch_secret("undone");

    app.assert_ledger_is_held();
}

#[test]
#[ignore = "slow"]
fn a_revocation_a_restart_by_hand_and_scaling_to_zero_each_end_the_wait_after_an_undo() {
    let endings: [fn(&Application); 3] = [
        |app| _ = app.revoke(),
        |app| {
            app.until_pod_count(2);
            app.kubectl("rollout restart deployment/web").success();
            app.start_pod(FUTURE);
        },
        |app| _ = app.kubectl("scale deployment/web --replicas=0").success(),
    ];
    for end in endings {
        let (app, _controller) = undone();
        end(&app);
        app.until_ledger_restarts();
    }
}

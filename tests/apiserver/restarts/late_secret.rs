//! Tests a Secret that is created after the Pods that refer to it as optional.

use harness::controller::Controller;
use harness::{Finished as _, wait_until};
use serde_json::{Value, json};

use super::{Application, FUTURE, LONG_AGO};

impl Application {
    /// Like `restartable`, but the Secret does not exist, and the reference to it is optional. The only Pod is pending, and
    /// the Deployment has the generation 2.
    fn without_secret() -> Self {
        let app = Self::restartable();
        app.kubectl("delete secret web").success();
        let container = json!({"name": "web", "image": "web", "envFrom": [{"secretRef": {"name": "web", "optional": true}}]});
        app.change_deployment(&json!({"strategy": {"type": "Recreate", "rollingUpdate": null},
            "template": {"spec": {"containers": [container]}}}));
        app.until_pending_pod();
        app
    }

    /// Starts a controller, and waits until the contract reports the missing Secret.
    fn start_controller_before_secret(&self) -> Controller {
        let controller = Controller::start(&self.namespace, &self.flags());
        let is_missing = |contract: &Value| contract["status"].to_string().contains("SecretNotFound");
        self.cluster.wait_for("sctr", &self.namespace, "web", is_missing);
        controller
    }

    fn create_secret(&self, password: &str) {
        self.kubectl(&format!("create secret generic web --from-literal=password={password}")).success();
    }
}

#[test]
#[ignore = "slow"]
fn a_late_secret_restarts_the_pods_that_lack_it_once_it_is_valid() {
    let app = Application::without_secret();
    app.start_pod(LONG_AGO);
    let _controller = app.start_controller_before_secret();
    app.create_secret("first");
    app.until_generation(3);
    app.finish_restart(3);

    let invalid = Application::without_secret();
    invalid.start_pod(LONG_AGO);
    invalid.start_controller_before_secret().kill();
    invalid.create_secret("bad");
    let _second = Controller::start(&invalid.namespace, &invalid.flags());
    invalid.until_pods_current("False", "RestartBlocked");
    assert_eq!(invalid.generation(), 2);
    invalid.set_key("password", "second");
    invalid.until_generation(3);
}

#[test]
#[ignore = "slow"]
fn a_late_secret_restarts_no_pod_that_is_still_pulling_its_image() {
    let app = Application::without_secret();
    let _controller = app.start_controller_before_secret();
    app.create_secret("first");
    // Each reconcile could take a cached count for the reason to restart.
    let mut touches = 0;
    wait_until("the Pod counts as current", || {
        touches += 1;
        let status = app.write(&json!({"metadata": {"labels": {"touched": touches.to_string()}}}));
        assert!(status["content"]["changedTime"].is_string(), "{status:#}");
        assert!(status["workloads"][0]["restart"].is_null(), "{status:#}");
        status["workloads"][0]["reason"] == "AllPodsCurrent"
    });
    app.start_pod(FUTURE);
    app.touch_secret("started");
    assert_eq!(app.generation(), 2);
}

#[test]
#[ignore = "slow"]
fn a_late_secret_restarts_nothing_for_a_contract_that_was_restored_with_a_record() {
    let app = Application::without_secret();
    app.start_pod(LONG_AGO);
    let first = app.start_controller_before_secret();
    app.create_secret("bad");
    let mut backup = app.until_pods_current("False", "RestartBlocked");
    first.kill();
    app.kubectl("delete sctr/web secret/web").success();

    // The contract comes back before its Secret, with a new UID.
    backup["metadata"] = json!({"name": "web", "namespace": app.namespace});
    app.cluster.create(&backup);
    app.cluster.patch("sctr", &app.namespace, "web/status", &json!({"status": backup["status"]}));
    let _second = app.start_controller_before_secret();
    app.create_secret("first");
    app.until_pods_current("Unknown", "NoRecord");
    assert_eq!(app.generation(), 2);
}

//! Tests a Secret that is created after the Pods that refer to it as optional.

use harness::controller::Controller;
use harness::{Finished as _, wait_until};
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use super::guards::roll_out;
use super::unwell::next_second;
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

    /// Like `restartable`, but the Pod also takes the optional Secret `mail`, which has a contract and does not exist. The
    /// Deployment has the generation 2.
    fn without_mail() -> Self {
        let app = Self::restartable();
        let secrets =
            json!([{"secretRef": {"name": "web"}}, {"secretRef": {"name": "mail", "optional": true}}]);
        roll_out(&app, &json!({"containers": [{"name": "web", "image": "web", "envFrom": secrets}]}));
        app.cluster.create(&json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
            "metadata": {"name": "mail", "namespace": app.namespace}, "spec": {
                "secretRef": {"name": "mail"}, "requiredKeys": [{"name": "token", "minLength": 5}],
                "workloadRefs": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}]}}));
        app
    }

    fn until_mail_has(&self, reason: &str) {
        let has_reason = |contract: &Value| contract["status"]["conditions"].to_string().contains(reason);
        self.cluster.wait_for("sctr", &self.namespace, "mail", has_reason);
    }

    /// Like `without_secret`, but only an init container mounts the Secret. The Deployment has the generation 3.
    fn without_mounted_secret() -> Self {
        let app = Self::without_secret();
        let render =
            json!({"name": "render", "image": "web", "volumeMounts": [{"name": "web", "mountPath": "/web"}]});
        app.change_deployment(&json!({"template": {"spec": {
            "initContainers": [render], "containers": [{"name": "web", "image": "web"}],
            "volumes": [{"name": "web", "secret": {"secretName": "web", "optional": true}}]}}}));
        app.change_contract(
            &json!({"workloadRefs": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web",
            "containers": ["render"], "includeInitContainers": true}]}),
        );
        wait_until(
            "only the new Pod is left",
            || matches!(&app.cluster.list("pods", &app.namespace)[..], [pod] if pod["spec"]["initContainers"].is_array()),
        );
        app
    }

    /// Runs the pending Pod. It has reached its node at `scheduled`, and its containers start only in the far future.
    fn start_pod_scheduled_at(&self, scheduled: Timestamp) {
        let name = format!("{}/status", self.until_pending_pod()["metadata"]["name"].as_str().unwrap());
        let rendered =
            json!({"name": "render", "state": {"terminated": {"exitCode": 0, "startedAt": FUTURE}}});
        let status = json!({"status": {"startTime": scheduled, "initContainerStatuses": [rendered]}});
        self.cluster.patch("pod", &self.namespace, &name, &status);
        self.start_pod(FUTURE);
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

#[test]
#[ignore = "slow"]
fn an_invalid_late_secret_blocks_the_other_contract_until_a_correction_a_deletion_or_a_revocation() {
    let endings: [fn(&Application); 3] = [
        |app| app.set_mail("corrected"),
        |app| _ = app.kubectl("delete secret mail").success(),
        |app| _ = app.revoke(),
    ];
    for end in endings {
        let app = Application::without_mail();
        let _controller = Controller::start(&app.namespace, &app.flags());
        app.until_pods_current("Unknown", "NoRecord");
        app.until_mail_has("SecretNotFound");
        app.set_mail("bad");
        app.until_mail_has("RestartBlocked");

        app.set_key("password", "second");
        app.until_message(
            "SecretContract \"mail\" blocks the restart, because new Pods would get an invalid Secret",
        );
        assert_eq!(app.generation(), 2);

        end(&app);
        app.until_generation(3);
    }
}

#[test]
#[ignore = "slow"]
fn an_optional_secret_that_was_invalid_before_its_contract_blocks_nothing() {
    let app = Application::without_mail();
    app.set_mail("bad");
    let _controller = app.start_controller(&app.flags());
    app.set_key("password", "second");
    app.until_generation(3);
}

#[test]
#[ignore = "slow"]
fn a_late_secret_that_is_only_mounted_restarts_once_the_pods_from_over_five_seconds_before_it() {
    for (seconds_before, generation) in [(5, 3), (6, 4)] {
        let app = Application::without_mounted_secret();
        app.start_controller_before_secret().kill();
        app.create_secret("first");
        let secret = app.cluster.get("secret", &app.namespace, "web");
        let written: Timestamp =
            secret["metadata"]["managedFields"][0]["time"].as_str().unwrap().parse().unwrap();
        app.start_pod_scheduled_at(written - SignedDuration::from_secs(seconds_before));

        let _controller = Controller::start(&app.namespace, &app.flags());
        app.until_generation(generation);
        if generation == 4 {
            app.start_pod_scheduled_at(written);
        }
        let contract = app.until_pods_current("True", "AllPodsCurrent");
        assert!(contract["status"]["content"]["changedTime"].is_string(), "{contract:#}");
        assert_eq!(app.generation(), generation);
    }
}

#[test]
#[ignore = "slow"]
fn a_pod_that_started_while_an_optional_secret_was_deleted_is_not_current() {
    let app = Application::without_secret();
    app.create_secret("first");
    let _controller = app.start_controller(&app.flags());
    app.kubectl("delete secret web").success();
    app.until_pods_current("Unknown", "NotEvaluated");
    app.start_pod(&next_second());

    next_second();
    app.create_secret("first");

    app.until_pods_current("Unknown", "NoRecord");
    assert_eq!(app.generation(), 2);
}

#[test]
#[ignore = "slow"]
fn pods_that_require_a_secret_stay_current_when_it_is_created_again_with_the_same_values() {
    let app = Application::restartable();
    app.kubectl("rollout restart deployment/web").success();
    app.start_pod(&next_second());
    let _controller = app.start_controller(&app.flags());
    app.until_pods_current("True", "AllPodsCurrent");
    app.kubectl("delete secret web").success();
    app.until_pods_current("Unknown", "NotEvaluated");

    next_second();
    app.create_secret("first");

    app.until_pods_current("True", "AllPodsCurrent");
}

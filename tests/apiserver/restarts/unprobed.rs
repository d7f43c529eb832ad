//! Tests the `minReadySeconds` that a restart sets on a workload without a probe.
//! `start_pod` leaves out since when a Pod is ready. With that field, such a Pod is never available, like one that keeps crashing.

use harness::fault::Fault;
use harness::{Finished as _, wait_until};
use serde_json::{Value, json};

use super::unwell::next_second;
use super::{Application, LONG_AGO};

impl Application {
    /// Leaves the Deployment's `minReadySeconds` to Covenant. The Pods so far stay available when it is set.
    fn unprobed(self) -> Self {
        let ready = json!({"status": {"conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": LONG_AGO}]}});
        for pod in self.cluster.list("pods", &self.namespace) {
            let path = format!(
                "/api/v1/namespaces/{}/pods/{}/status",
                self.namespace,
                pod["metadata"]["name"].as_str().unwrap()
            );
            // A Pod of an earlier rollout may be gone by now.
            _ = self.cluster.patch_path(&path, &ready);
        }
        self.choose_min_ready("Deployment", "web", None);
        self
    }

    fn min_ready(&self) -> Value {
        self.cluster.get("deployment", &self.namespace, "web")["spec"]["minReadySeconds"].take()
    }

    #[track_caller]
    fn until_min_ready(&self, seconds: &Value) {
        self.cluster
            .wait_for("deployment", &self.namespace, "web", |it| it["spec"]["minReadySeconds"] == *seconds);
    }

    #[track_caller]
    pub(super) fn until_pod_count(&self, count: usize) {
        wait_until(&format!("{count} Pods exist"), || {
            self.cluster.list("pods", &self.namespace).len() == count
        });
    }

    /// Restarts the Deployment with a wrong value, and waits until its new Pod is ready beside the old one.
    fn fail_restart(&self) {
        self.set_key("password", "wrong");
        self.start_pod(LONG_AGO);
        assert_eq!(self.min_ready(), 1);
        self.cluster.wait_for("deployment", &self.namespace, "web", |it| it["status"]["readyReplicas"] == 2);
        self.touch_secret("failing");
    }

    /// Starts the pending Pod, which stays ready.
    fn run_pending_pod(&self) {
        self.report(&self.until_pending_pod(), &json!({"running": {"startedAt": next_second()}}));
    }

    /// The specs of the Deployment and the StatefulSet, without the annotation of a restart.
    fn specs(&self) -> [Value; 2] {
        [("deployment", "web"), ("statefulset", "ledger")].map(|(kind, name)| {
            let mut spec = self.cluster.get(kind, &self.namespace, name)["spec"].take();
            spec["template"]["metadata"]["annotations"] = Value::Null;
            spec
        })
    }
}

#[test]
#[ignore = "slow"]
fn a_wrong_value_costs_no_old_pod_and_after_its_correction_and_a_crash_the_specs_are_as_before() {
    let app = Application::with_ledger().unprobed();
    app.choose_min_ready("StatefulSet", "ledger", None);
    app.change_deployment(&json!({"progressDeadlineSeconds": 600}));
    let before = app.specs();
    let first = app.start_controller(&app.flags());

    app.fail_restart();
    app.assert_ledger_is_held();
    assert_eq!(app.min_ready(), 1);
    assert_eq!(app.cluster.list("pods", &app.namespace).len(), 3);

    first.kill();
    app.set_key("password", "corrected");
    let _second = app.start_controller(&app.flags());
    app.run_pending_pod();
    app.until_ledger_restarts();
    assert_eq!(app.specs()[1]["minReadySeconds"], 1);
    app.run_pending_pod();

    app.until_pods_current("True", "AllPodsCurrent");
    wait_until("the specs are as before", || app.specs() == before);
}

#[test]
#[ignore = "slow"]
fn only_the_first_new_pod_is_waited_for() {
    let app = Application::restartable().unprobed();
    app.change_deployment(&json!({"replicas": 3}));
    app.start_pod(LONG_AGO);
    app.start_pod(LONG_AGO);
    let _controller = app.start_controller(&app.flags());
    app.set_key("password", "second");
    app.until_min_ready(&json!(1));

    app.run_pending_pod();

    app.until_min_ready(&Value::Null);
    app.until_pods_current("False", "RestartRunning");
}

#[test]
#[ignore = "slow"]
fn deleting_the_contract_during_a_failing_restart_costs_no_old_pod_and_another_contract_cleans_up() {
    let app = Application::with_mail().unprobed();
    let _controller = app.start_controller(&app.flags());
    app.fail_restart();

    app.kubectl("delete sctr web").success();
    let touched =
        app.cluster.patch("secret", &app.namespace, "mail", &json!({"metadata": {"labels": {"a": "b"}}}));
    app.cluster.wait_for("sctr", &app.namespace, "mail", |it| {
        it["status"]["observedSecret"]["resourceVersion"] == touched["metadata"]["resourceVersion"]
    });
    assert_eq!(app.min_ready(), 1);
    assert_eq!(app.cluster.list("pods", &app.namespace).len(), 2);

    app.kubectl("rollout undo deployment/web").success();
    app.until_min_ready(&Value::Null);
}

#[test]
#[ignore = "slow"]
fn a_revocation_sets_no_wait_and_ends_that_of_an_earlier_restart() {
    let app = Application::restartable().unprobed();
    let _controller = app.start_controller(&app.flags());
    app.fail_restart();

    app.revoke();
    app.until_generation(3);
    assert_eq!(app.min_ready(), Value::Null);

    // This time the old login is closed after the restart has begun.
    app.set_key("password", "third");
    app.until_min_ready(&json!(1));
    app.close_old_login();
    app.until_min_ready(&Value::Null);
}

#[test]
#[ignore = "slow"]
fn a_value_that_the_team_applies_is_left_alone_even_if_it_is_zero() {
    let app = Application::restartable();
    let _controller = app.start_controller(&app.flags());
    app.set_key("password", "second");
    app.until_generation(2);
    assert_eq!(app.min_ready(), Value::Null);
    app.finish_restart(2);

    let app = app.unprobed();
    app.set_key("password", "third");
    app.until_min_ready(&json!(1));
    app.choose_min_ready("Deployment", "web", Some(1));
    app.run_pending_pod();
    app.until_pods_current("True", "AllPodsCurrent");
    app.touch_secret("done");
    assert_eq!(app.min_ready(), 1);
}

#[test]
#[ignore = "slow"]
fn a_restart_goes_without_the_field_and_says_so_if_that_is_refused_but_not_after_a_passing_error() {
    let app = Application::restartable().unprobed();
    let (proxy, first) = app.start_controller_behind_proxy();
    let refuse =
        |fault| proxy.on_writes(usize::MAX, fault, |write| write.body["spec"]["minReadySeconds"].is_number());
    refuse(Fault::Answer(500));
    app.set_key("password", "second");
    app.until_message("the restart was not accepted");
    assert_eq!(app.generation(), 1);

    first.kill();
    proxy.clear();
    refuse(Fault::Say(403, "the controller may change only the annotation".to_owned()));
    let _second = app.start_controller_via(&proxy, &app.flags());

    app.finish_restart(2);
    wait_until("an Event warns", || {
        let events = app.cluster.list("events", &app.namespace);
        events.iter().any(|it| it["type"] == "Warning" && it.to_string().contains("refused minReadySeconds"))
    });
}

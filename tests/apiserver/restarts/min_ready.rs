//! Tests the `minReadySeconds` that a restart sets.

use std::sync::Arc;

use harness::fault::Fault;
use harness::{Finished as _, wait_until};
use serde_json::{Value, json};

use super::unwell::next_second;
use super::{Application, FUTURE, LONG_AGO};

impl Application {
    /// Leaves the Deployment's `minReadySeconds` to Covenant.
    fn without_min_ready(self) -> Self {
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
        self.start_unsteady_pod();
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
    let app = Application::with_ledger().without_min_ready();
    app.choose_min_ready("StatefulSet", "ledger", None);
    app.change_deployment(&json!({"progressDeadlineSeconds": 600}));
    let probe = json!({"name": "web", "readinessProbe": {"tcpSocket": {"port": 80}}});
    app.kubectl(&format!(
        "patch deployment/web -p {}",
        json!({"spec": {"template": {"spec": {"containers": [probe]}}}})
    ))
    .success();
    app.start_pod(LONG_AGO);
    app.until_pod_count(2);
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
    let app = Application::restartable().without_min_ready();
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
fn deleting_the_contract_during_a_failing_restart_costs_no_old_pod_and_the_field_goes_once_the_pods_work() {
    let app = Application::restartable().without_min_ready();
    let (proxy, first) = app.start_controller_behind_proxy();
    app.fail_restart();

    app.kubectl("delete sctr web").success();
    first.kill();
    // A fault that does nothing only counts the requests that it matches.
    let reads = proxy.on_reads(usize::MAX, Fault::First(Arc::new(|| ())), |read| {
        read.resource() == ["deployments", "web"]
    });
    let _second = app.start_controller_via(&proxy, &app.flags());
    wait_until("the new leader finds the field", || proxy.hits(reads) > 0);
    app.kubectl("annotate deployment/web touched=1").success();
    wait_until("it looks again", || proxy.hits(reads) > 1);
    assert_eq!(app.min_ready(), 1);
    assert_eq!(app.cluster.list("pods", &app.namespace).len(), 2);

    proxy.on_writes(1, Fault::Answer(500), |write| write.target.contains("/deployments/"));
    app.stay_ready();
    app.until_min_ready(&Value::Null);
}

#[test]
#[ignore = "slow"]
fn a_repairing_release_reaches_the_only_pod_of_a_crashing_stateful_set() {
    let app = Application::with_ledger();
    app.choose_min_ready("StatefulSet", "ledger", None);
    let _controller = app.start_controller(&app.flags());
    app.set_key("password", "second");
    app.start_pod(LONG_AGO);
    app.until_ledger_restarts();
    app.start_unsteady_pod();
    let crashed = json!({"name": "web", "restartCount": 1, "state": {"running": {"startedAt": FUTURE}}});
    app.cluster.patch(
        "pod",
        &app.namespace,
        "ledger-0/status",
        &json!({"status": {"containerStatuses": [crashed]}}),
    );
    app.touch_secret("crashed");
    app.until_message_of("web", 1, "Pod \"ledger-0\" has crashed");
    assert_eq!(app.specs()[1]["minReadySeconds"], 1);

    app.kubectl("set image statefulset/ledger web=repaired").success();

    assert_eq!(app.until_pending_pod()["spec"]["containers"][0]["image"], "repaired");
    assert_eq!(app.specs()[1]["minReadySeconds"], Value::Null);
}

#[test]
#[ignore = "slow"]
fn a_revocation_sets_no_wait_and_ends_that_of_an_earlier_restart() {
    let app = Application::restartable().without_min_ready();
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

    let app = app.without_min_ready();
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
    let app = Application::restartable().without_min_ready();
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

//! Tests restarts in a cluster that is not well: full and dead nodes, releases that fail, and policies that refuse a patch.
//! `with_ledger` lists the StatefulSet `ledger` after the Deployment `web`. Each edit or restart adds 1 to a generation.

use std::sync::Arc;

use covenant::api::names::REVOKED_AT_ANNOTATION;
use covenant::process::clock;
use harness::controller::Controller;
use harness::fault::{Fault, Proxy};
use harness::program::unwrapped;
use harness::{Finished as _, eventually, wait_until};
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use super::{Application, FUTURE, LONG_AGO};

const OVERDUE: &str = "is still terminating after its grace period";

/// Waits for the next second and returns it. Kubernetes cannot order what happens within one.
pub(super) fn next_second() -> String {
    let next = Timestamp::from_second(clock::now().as_second() + 1).unwrap();
    wait_until("the next second", || clock::now() >= next);
    next.to_string()
}

fn time(value: &Value) -> Timestamp {
    value.as_str().unwrap().parse().unwrap()
}

impl Application {
    pub(super) fn change_deployment(&self, spec: &Value) {
        self.cluster.patch("deployment", &self.namespace, "web", &json!({"spec": spec}));
    }

    pub(super) fn use_recreate(&self) {
        self.change_deployment(&json!({"strategy": {"type": "Recreate", "rollingUpdate": null}}));
    }

    pub(super) fn flags_with_long_delay(&self) -> [&str; 5] {
        self.flags().map(|flag| if flag == "--restart-delay=1s" { "--restart-delay=1h" } else { flag })
    }

    /// Sets `revoked-at` for the Secret's last change, as the end of a Tenant's `maxOverlap` does.
    pub(super) fn close_old_login(&self) {
        self.write(&json!({"metadata": {"annotations": {REVOKED_AT_ANNOTATION: clock::now()}}}));
    }

    pub(super) fn revoke(&self) -> Value {
        let now = clock::now();
        self.write(&json!({"metadata": {"annotations": {REVOKED_AT_ANNOTATION: now}}, "stringData": {"password": now}}))
    }

    pub(super) fn until_pending_pod(&self) -> Value {
        eventually("a new Pod", || {
            self.cluster
                .list("pods", &self.namespace)
                .into_iter()
                .find(|pod| pod["status"]["phase"] == "Pending")
        })
    }

    /// Gives a Pod's container this state, as a kubelet would. The Pod is ready if the container runs.
    pub(super) fn report(&self, pod: &Value, state: &Value) {
        let is_ready = if state["running"].is_object() { "True" } else { "False" };
        let status = json!({"phase": "Running", "containerStatuses": [{"name": "web", "state": state}],
            "conditions": [{"type": "Ready", "status": is_ready, "lastTransitionTime": next_second()}]});
        let name = format!("{}/status", pod["metadata"]["name"].as_str().unwrap());
        self.cluster.patch("pod", &self.namespace, &name, &json!({"status": status}));
    }

    /// Waits until the message of the workload at `index` in a contract has this text, and returns the workload's entry.
    #[track_caller]
    pub(super) fn until_message_of(&self, contract: &str, index: usize, text: &str) -> Value {
        let says = |contract: &Value| {
            let message = contract["status"]["workloads"][index]["message"].as_str();
            message.is_some_and(|message| message.contains(text))
        };
        self.cluster.wait_for("sctr", &self.namespace, contract, says)["status"]["workloads"][index].take()
    }

    #[track_caller]
    pub(super) fn until_ledger_restarts(&self) {
        wait_until("the StatefulSet restarts", || self.ledger_generation() == 2);
    }

    /// Binds the only Pod to a node that has no kubelet, and deletes the Pod, which then never ends. Returns its name.
    fn lose_node(&self) -> String {
        // The taint keeps the DaemonSets of other tests away.
        self.cluster
            .create(&json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": self.namespace},
            "spec": {"taints": [{"key": "example.com/dead", "effect": "NoSchedule"}]}}));
        let pod = self.cluster.list("pods", &self.namespace).remove(0);
        let name = pod["metadata"]["name"].as_str().unwrap();
        self.cluster.create(&json!({"apiVersion": "v1", "kind": "Binding",
            "metadata": {"name": name, "namespace": self.namespace}, "target": {"name": self.namespace}}));
        self.kubectl(&format!("delete pod {name} --grace-period=1 --wait=false")).success();
        name.to_owned()
    }

    /// Kubernetes would remove the Pod of a deleted node too, but only after a minute.
    fn remove_node(&self, pod: &str) {
        self.kubectl(&format!("delete node/{} pod/{pod} --force", self.namespace)).success();
    }

    /// Starts a controller behind a proxy that answers its patches of one resource as Gatekeeper's refusal does.
    fn start_controller_with_policy_against(&self, resource: &'static str) -> (Proxy, Controller) {
        let proxy = self.start_proxy();
        let denial = "admission webhook \"validation.gatekeeper.sh\" denied the request: frozen";
        proxy.on_writes(usize::MAX, Fault::Say(403, denial.to_owned()), move |write| {
            write.target.contains(resource)
        });
        let controller = self.start_controller_via(&proxy, &self.flags());
        self.until_pods_current("Unknown", "NoRecord");
        (proxy, controller)
    }
}

#[test]
#[ignore = "slow"]
fn a_pod_without_a_node_holds_the_next_workload_only_until_another_has_stayed_ready() {
    let app = Application::with_ledger();
    app.change_deployment(&json!({"replicas": 2}));
    app.start_pod(LONG_AGO);
    let _controller = app.start_controller(&app.flags());
    app.set_key("password", "second");
    app.until_pods_current("False", "RolloutStuck");
    app.assert_ledger_is_held();

    app.report(&app.until_pending_pod(), &json!({"running": {"startedAt": next_second()}}));
    app.until_ledger_restarts();
    app.until_pods_current("False", "RolloutStuck");
}

#[test]
#[ignore = "slow"]
fn closing_the_old_login_ends_the_hold_of_a_stuck_restart() {
    let app = Application::with_ledger();
    let _controller = app.start_controller(&app.flags());
    app.set_key("password", "second");
    app.until_pods_current("False", "RolloutStuck");
    app.assert_ledger_is_held();
    app.close_old_login();
    app.until_ledger_restarts();
}

#[test]
#[ignore = "slow"]
fn a_recreate_release_that_crashes_holds_the_next_workload_beyond_its_deadline() {
    let app = Application::with_ledger();
    app.use_recreate();
    let first = app.start_controller(&app.flags_with_long_delay());
    let changed = time(&app.write(&json!({"stringData": {"password": "wrong"}}))["content"]["changedTime"]);
    next_second();
    app.kubectl("set image deployment/web web=next").success();
    let pod = app.until_pending_pod();
    app.report(&pod, &json!({"waiting": {"reason": "CrashLoopBackOff"}}));
    first.kill();

    let _second = app.start_controller(&app.flags());
    // The second reconcile finds the Deployment current already.
    for round in ["1", "2"] {
        let status = app.write(&json!({"metadata": {"labels": {"touched": round}}}));
        let hold =
            format!("waits until {} for the rollout of Deployment", changed + SignedDuration::from_hours(1));
        assert!(status["workloads"][1]["message"].to_string().contains(&hold), "{status:#}");
        assert_eq!(status["workloads"][0]["reason"], "AllPodsCurrent");
    }
    app.report(&pod, &json!({"running": {"startedAt": next_second()}}));
    app.until_ledger_restarts();
}

#[test]
#[ignore = "slow"]
fn a_second_secret_waits_for_a_rollout_as_long_as_that_creates_pods() {
    let app = Application::with_mail();
    let first = app.start_controller(&app.flags_with_long_delay());
    app.write(&json!({"stringData": {"password": "second"}}));
    next_second();
    app.set_mail("second");
    app.until_message_of("mail", 0, "in case the Secret changes again");
    next_second();
    // This starts the restart for the first change alone.
    app.close_old_login();
    let created = time(&app.until_pending_pod()["metadata"]["creationTimestamp"]);
    first.kill();

    let _second = app.start_controller(&app.flags());
    let waiting = app.until_message_of("mail", 0, "for a rollout to end");
    let renewed = format!("until {}", created + SignedDuration::from_mins(10));
    assert!(waiting["message"].to_string().contains(&renewed), "{waiting}");
    app.start_pod(FUTURE);
    app.until_message_of("mail", 0, "no Pod runs with outdated Secret content");
    assert_eq!(app.generation(), 3, "2 after the setup, plus one restart for both changes");
}

#[test]
#[ignore = "slow"]
fn a_refused_restart_gives_only_the_answer_and_holds_back_no_earlier_workload() {
    let app = Application::with_ledger();
    let _running = app.start_controller_with_policy_against("/statefulsets/");
    app.set_key("password", "second");
    app.start_pod(LONG_AGO);
    let refused = app.until_message_of("web", 1, "was not accepted");
    assert!(refused["message"].as_str().unwrap().ends_with("denied the request: frozen"), "{refused}");
    assert!(!app.status(&[]).out.contains("restarts.enabled"));

    app.set_key("password", "third");
    app.until_generation(4);
}

#[test]
#[ignore = "slow"]
fn a_revocation_restarts_the_second_workload_although_a_policy_refuses_the_first() {
    let app = Application::with_ledger();
    let _running = app.start_controller_with_policy_against("/deployments/");
    app.revoke();
    app.until_ledger_restarts();
}

#[test]
#[ignore = "slow"]
fn a_revocation_does_not_wait_for_the_restart_of_a_later_workload() {
    let app = Application::with_ledger();
    let _controller = app.start_controller(&app.flags());
    app.set_key("password", "second");
    app.start_pod(LONG_AGO);
    app.until_ledger_restarts();
    app.revoke();
    app.until_generation(4);
}

#[test]
#[ignore = "slow"]
fn the_pods_of_an_incomplete_rollout_are_not_listed_again_while_no_restart_waits() {
    let app = Application::with_ledger();
    let proxy = app.start_proxy();
    // A fault that does nothing only counts the requests that it matches.
    let lists = proxy.on_reads(usize::MAX, Fault::First(Arc::new(|| ())), |read| read.resource() == ["pods"]);
    let _controller = app.start_controller_via(&proxy, &app.flags());
    app.until_pods_current("Unknown", "NoRecord");
    app.set_key("password", "second");
    app.start_pod(LONG_AGO);
    app.until_ledger_restarts();
    app.start_pod(LONG_AGO);
    app.until_pods_current("True", "AllPodsCurrent");

    app.change_deployment(&json!({"replicas": 2}));
    app.until_pending_pod();
    let before = proxy.hits(lists);
    app.touch_secret("1");
    assert_eq!(proxy.hits(lists), before);
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_pod_on_a_dead_node_is_named_and_blocks_only_a_recreate_restart() {
        let [rolling, recreating] = [(); 2].map(|()| Application::with_restart_on_change());
        recreating.use_recreate();
        // Both wait for the same minute.
        let lost = [&rolling, &recreating].map(|app| {
            app.allow_restarts();
            let controller = app.start_controller(&app.flags_with_long_delay());
            app.write(&json!({"stringData": {"password": "second"}}));
            next_second();
            let pod = app.lose_node();
            app.start_pod(&next_second());
            (pod, controller)
        });
        for (app, (pod, _)) in [&rolling, &recreating].into_iter().zip(&lost) {
            app.until_pods_current("False", "RestartBlocked");
            let report = unwrapped(&app.status(&[]).out);
            assert!(report.contains(&format!("Pod \"{pod}\" {OVERDUE}")), "{report}");
            assert!(!report.contains("rollout"), "{report}");
            assert!(!report.contains("delete"), "{report}");
        }

        rolling.revoke();
        rolling.until_generation(2);
        rolling.remove_node(&lost[0].0);

        recreating.revoke();
        let blocked = recreating.until_message("Recreate, a restart would start no new Pod");
        assert!(blocked["message"].to_string().contains(&lost[1].0), "{blocked}");
        assert_eq!((&blocked["reason"], recreating.generation()), (&json!("RestartBlocked"), json!(2)));
        recreating.remove_node(&lost[1].0);
        recreating.touch_secret("1");
        recreating.until_generation(3);
    }
}

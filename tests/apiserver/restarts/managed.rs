//! Tests workloads whose Pods an Argo Rollout or an operator manages. Neither runs here: the tests create their objects.

use std::sync::Arc;

use harness::fault::Fault;
use harness::program::{covenant, unwrapped};
use harness::{Finished as _, wait_until};
use serde_json::{Value, json};

use super::{Application, FUTURE, LONG_AGO};

fn owners(api_version: &str, kind: &str, name: &str) -> Value {
    json!([{"apiVersion": api_version, "kind": kind, "name": name, "uid": "made-up", "controller": true}])
}

impl Application {
    /// Like `restartable`, but the Deployment is scaled to zero, and a ReplicaSet of the Argo Rollout `name` runs its template.
    fn with_fake_rollout(name: &str) -> Self {
        let app = Self::restartable();
        let deployment =
            app.cluster.patch("deployment", &app.namespace, "web", &json!({"spec": {"replicas": 0}}));
        wait_until("the old Pod is gone", || app.cluster.list("pods", &app.namespace).is_empty());
        let labels = json!({"app": "web", "rollouts-pod-template-hash": "5d"});
        // The garbage collector leaves an object alone if it does not know the owner's kind.
        let owners = owners("argoproj.io/v1alpha1", "Rollout", name);
        app.cluster.create(&json!({"apiVersion": "apps/v1", "kind": "ReplicaSet",
            "metadata": {"name": format!("{name}-5d"), "namespace": app.namespace, "ownerReferences": owners},
            "spec": {"selector": {"matchLabels": labels},
                "template": {"metadata": {"labels": labels}, "spec": deployment["spec"]["template"]["spec"]}}}));
        app.start_pod(LONG_AGO);
        app
    }

    /// Asserts that `covenant status` and `covenant scan` give this advice, and no command for the Deployment.
    #[track_caller]
    fn assert_advice(&self, advice: &str) {
        let scan = covenant(self.cluster.kubeconfig(), &["scan", "--server", "-n", &self.namespace], "");
        for report in [self.status(&[]).out, scan.out].map(|report| unwrapped(&report)) {
            assert!(report.contains(advice), "{report}");
            assert!(!report.contains("rollout restart"), "{report}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_pods_of_a_rollout_are_counted_until_it_is_restarted_and_its_deployment_is_never_patched() {
    let app = Application::with_fake_rollout("web");
    let command = format!("kubectl argo rollouts restart web --namespace {}", app.namespace);
    let proxy = app.start_proxy();
    // A fault that does nothing only counts the requests that it matches.
    let lists = proxy.on_reads(usize::MAX, Fault::First(Arc::new(|| ())), |read| read.resource() == ["pods"]);
    let _controller = app.start_controller_via(&proxy, &app.flags());
    app.until_pods_current("Unknown", "NoRecord");
    app.assert_advice(&command);

    app.set_key("password", "second");
    app.until_pods_current("False", "RestartBlocked");
    app.assert_advice(&command);
    app.assert_advice("before new ones start");

    // Nothing that the controller watches changes when Argo replaces a Pod.
    app.kubectl("delete pods --all").success();
    app.start_pod(FUTURE);
    app.until_pods_current("True", "AllPodsCurrent");
    let before = proxy.hits(lists);
    app.touch_secret("1");
    assert_eq!(proxy.hits(lists), before, "current Pods are not counted again");
    assert!(proxy.requests().iter().all(|write| !write.target.contains("/deployments/")));
}

#[test]
#[ignore = "slow"]
fn a_rollout_of_another_name_keeps_the_wait_from_ending_also_after_an_upgrade() {
    let app = Application::with_fake_rollout("canary");
    let first = app.start_controller(&app.flags());
    let status = app.write(&json!({"stringData": {"password": "second"}}));
    assert_eq!(status["workloads"][0]["reason"], "RestartBlocked");
    assert_eq!(app.status(&["--wait=0s"]).code, 1);
    first.kill();

    // An earlier release did not count these Pods.
    let uncounted = json!({"kind": "Deployment", "name": "web", "outdatedPods": 0, "reason": "AllPodsCurrent",
        "message": "it has no Pods"});
    app.cluster.patch("sctr", &app.namespace, "web/status", &json!({"status": {"workloads": [uncounted]}}));
    let _second = app.start_controller(&app.flags());
    app.until_message("kubectl argo rollouts restart canary");
    assert_eq!(app.generation(), 2);
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn the_owner_of_a_workload_is_named_before_and_after_a_change() {
        let app = Application::with_restart_on_change();
        let owners = owners("example.com/v1", "Shop", "main");
        app.cluster.patch(
            "deployment",
            &app.namespace,
            "web",
            &json!({"metadata": {"ownerReferences": owners}}),
        );
        let _controller = app.start_controller(&app.flags());
        app.until_message("Note: restartOnChange has no effect, because Shop \"main\" owns the workload");
        app.assert_advice("through its owner");

        app.set_key("password", "second");
        app.until_pods_current("False", "RestartBlocked");
        app.assert_advice("Shop \"main\"");
    }
}

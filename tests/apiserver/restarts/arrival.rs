//! Tests that a real change arrives, that an ignored one restarts nothing, and that no old Pod counts as current.

use std::sync::Arc;

use harness::controller::Controller;
use harness::fault::Fault;
use harness::{Finished as _, wait_until};
use serde_json::{Value, json};

use super::{Application, LONG_AGO};

impl Application {
    #[track_caller]
    pub(super) fn until_ignored(&self, keys: &Value) -> Value {
        let ignores = |contract: &Value| contract["status"]["content"]["ignoredKeys"] == *keys;
        self.cluster.wait_for("sctr", &self.namespace, "web", ignores)["status"].take()
    }
}

#[test]
#[ignore = "slow"]
fn a_key_that_keeps_changing_does_not_hold_back_the_restart() {
    let app = Application::restartable();
    let flags =
        app.flags().map(|flag| if flag == "--restart-delay=1s" { "--restart-delay=8s" } else { flag });
    let _controller = Controller::start(&app.namespace, &flags);
    app.until_pods_current("Unknown", "NoRecord");
    app.set_key("password", "second");
    let mut salt = 0;
    wait_until("the restart", || {
        salt += 1;
        app.write(&json!({"stringData": {"HASH": salt.to_string()}}));
        app.generation() != 1
    });
}

#[test]
fn an_ignored_key_restarts_nothing_and_its_edit_cancels_nothing() {
    let app = Application::restartable();
    let slow = ["--leader-elect=false", "--restart-delay=1h", "--watch-namespace", &app.namespace];
    let first = Controller::start(&app.namespace, &slow);
    app.until_pods_current("Unknown", "NoRecord");
    app.set_key("password", "second");
    app.until_pods_current("False", "RestartPending");
    app.change_contract(&json!({"rotation": {"ignoreKeys": ["HASH"]}}));
    assert_eq!(app.until_ignored(&json!(["HASH"]))["workloads"][0]["reason"], "RestartPending");
    first.kill();
    let _second = Controller::start(&app.namespace, &app.flags());
    app.finish_restart(2);

    let salted = app.write(&json!({"stringData": {"HASH": "salt"}}));
    assert_eq!(salted["workloads"][0]["reason"], "AllPodsCurrent");
    app.change_contract(&json!({"rotation": {"ignoreKeys": null}}));
    let counting = app.until_ignored(&Value::Null);
    assert_eq!(counting["workloads"][0]["reason"], "NoRecord");
    assert_eq!(counting["content"]["changedTime"], salted["content"]["changedTime"]);
    assert_eq!(app.generation(), 2);
}

#[test]
#[ignore = "slow"]
fn pods_stay_outdated_while_a_new_stateful_set_adopts_them() {
    let app = Application::without_restart_on_change();
    let labels = json!({"app": "ledger"});
    let set = json!({"apiVersion": "apps/v1", "kind": "StatefulSet",
        "metadata": {"name": "ledger", "namespace": app.namespace},
        "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": {
            "containers": [{"name": "web", "image": "web", "envFrom": [{"secretRef": {"name": "web"}}]}]}}}});
    app.cluster.create(&set);
    app.start_pod(LONG_AGO);
    app.change_contract(
        &json!({"workloadRefs": [{"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "ledger"}]}),
    );
    let controller = Controller::alone(&app.namespace);
    app.until_pods_current("Unknown", "NoRecord");
    app.set_key("password", "second");
    app.until_pods_current("False", "PodsOutdated");
    app.kubectl("delete statefulset ledger --cascade=orphan").success();
    app.until_pods_current("Unknown", "NotEvaluated");
    controller.kill();

    // Take the Pod from its new owner just before each list, so that the count always comes before the adoption.
    let proxy = app.start_proxy();
    let (cluster, namespace) = (app.cluster, app.namespace.clone());
    let orphan = move || {
        cluster.patch("pod", &namespace, "ledger-0", &json!({"metadata": {"ownerReferences": null}}));
    };
    proxy.on_reads(usize::MAX, Fault::First(Arc::new(orphan)), |read| read.resource() == ["pods"]);
    app.cluster.create(&set);
    let _controller = app.start_controller_via(&proxy, &app.flags());
    let is_counted = |contract: &Value| contract["status"]["workloads"][0]["outdatedPods"].is_number();
    let contract = app.cluster.wait_for("sctr", &app.namespace, "web", is_counted);
    assert_eq!(contract["status"]["workloads"][0]["outdatedPods"], 1);
}

#[test]
#[ignore = "slow"]
fn a_restart_that_an_older_covenant_has_left_blocked_still_happens() {
    let app = Application::restartable();
    let slow = ["--leader-elect=false", "--restart-delay=1h", "--watch-namespace", &app.namespace];
    let first = Controller::start(&app.namespace, &slow);
    app.until_pods_current("Unknown", "NoRecord");
    app.write(&json!({"stringData": {"proxy": ""}}));
    first.kill();
    // Remove the status fields that the older version did not write.
    let mut workload = app.until_pods_current("False", "RestartBlocked")["status"]["workloads"][0].take();
    workload.as_object_mut().unwrap().retain(|field, _| field != "waitingSince" && field != "block");
    let content = json!({"envFromKeys": null, "addedKeys": null, "faultyKeys": null, "faults": null, "faultTime": null});
    let earlier = json!({"status": {"content": content, "workloads": [workload]}});
    app.cluster.patch("sctr", &app.namespace, "web/status", &earlier);

    let _second = Controller::start(&app.namespace, &app.flags());
    let status = app.write(&json!({"metadata": {"labels": {"touched": "yes"}}}));
    assert_eq!(status["workloads"][0]["reason"], "RestartBlocked");
    app.change_contract(&json!({"requiredKeys": [{"name": "proxy", "nonEmpty": false}]}));
    app.finish_restart(2);
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_changed_secret_costs_one_read_of_each_object_and_one_write() {
        let app = Application::without_restart_on_change();
        app.kubectl("scale deployment/web --replicas=0").success();
        wait_until("the old Pod is gone", || app.cluster.list("pods", &app.namespace).is_empty());
        app.change_contract(&json!({"rotation": {"ignoreKeys": ["HASH"]}}));
        let proxy = app.start_proxy();
        // A fault that does nothing only counts the requests that it matches.
        let lists =
            proxy.on_reads(usize::MAX, Fault::First(Arc::new(|| ())), |read| read.resource() == ["pods"]);
        let reads = proxy.on_reads(usize::MAX, Fault::First(Arc::new(|| ())), |read| {
            read.resource().last() == Some(&"web")
        });
        let controller = app.start_controller_via(&proxy, &app.flags());
        // The first list of each watch enqueues the contract, which must not be counted below.
        controller.ready();
        let contract = app.until_pods_current("True", "AllPodsCurrent");
        assert!(
            contract["status"]["conditions"].to_string().contains(r#"Deployment \"web\" has no Pods"#),
            "{contract}"
        );
        app.touch_secret("1");

        let writes =
            || proxy.requests().iter().filter(|write| write.target.contains("secretcontracts")).count();
        let requests = || [proxy.hits(reads), proxy.hits(lists), writes()];
        // Expected: [reads of the contract, Secret and Deployment, lists of Pods, status writes].
        for (key, expected) in [("password", [3, 1, 1]), ("HASH", [3, 0, 1])] {
            let before = requests();
            app.write(&json!({"stringData": {key: "second"}}));
            assert_eq!(requests(), [0, 1, 2].map(|kind| before[kind] + expected[kind]), "{key}");
        }
    }
}

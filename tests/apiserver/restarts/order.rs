//! Tests the order of a contract's restarts, and their waits.
//! A workload's generation starts at 1, and each edit or restart adds 1.

use covenant::api::names::SECRET_CHANGED_ANNOTATION;
use harness::advice::shell;
use harness::fault::{Fault, Gate};
use harness::{Finished as _, wait_until};
use serde_json::{Value, json};

use super::{Application, FUTURE, LONG_AGO};

impl Application {
    /// Like `restartable`, but the contract lists the StatefulSet `ledger` second. A rollout of the Deployment is stuck after a second.
    pub(super) fn with_ledger() -> Self {
        let app = Self::restartable();
        app.change_deployment(&json!({"progressDeadlineSeconds": 1}));
        let labels = json!({"app": "ledger"});
        app.cluster.create(&json!({"apiVersion": "apps/v1", "kind": "StatefulSet",
            "metadata": {"name": "ledger", "namespace": app.namespace},
            "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": {
                "containers": [{"name": "web", "image": "web", "envFrom": [{"secretRef": {"name": "web"}}]}]}}}}));
        app.choose_min_ready("StatefulSet", "ledger", Some(0));
        app.start_pod(LONG_AGO);
        app.change_contract(
            &json!({"workloadRefs": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
            {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "ledger"}]}),
        );
        app
    }

    fn flags_with_long_interval(&self) -> [&str; 5] {
        self.flags().map(|flag| if flag == "--restart-interval=0s" { "--restart-interval=1h" } else { flag })
    }

    pub(super) fn ledger_generation(&self) -> Value {
        self.cluster.get("statefulset", &self.namespace, "ledger")["metadata"]["generation"].take()
    }

    /// Starts the Pod of the Deployment's current template, once the pending Pods of earlier ones are gone.
    pub(super) fn start_newest_pod(&self) {
        self.until_only_newest_pod_is_pending();
        self.start_pod(LONG_AGO);
    }

    pub(super) fn until_only_newest_pod_is_pending(&self) {
        let template = self.cluster.get("deployment", &self.namespace, "web")["spec"]["template"].take();
        let restarted_for =
            |object: &Value| object["metadata"]["annotations"][SECRET_CHANGED_ANNOTATION].clone();
        wait_until("only the newest Pod is pending", || {
            let pods = self.cluster.list("pods", &self.namespace);
            let pending = pods.iter().filter(|pod| pod["status"]["phase"] == "Pending");
            pending.map(restarted_for).eq([restarted_for(&template)])
        });
    }

    /// Waits until the StatefulSet is held back for the Secret's last change, and asserts that it was never restarted.
    #[track_caller]
    pub(super) fn assert_ledger_is_held(&self) {
        let is_decided = |contract: &Value| {
            let ledger = &contract["status"]["workloads"][1];
            ledger["restart"].is_object() || ledger["message"].to_string().contains("waiting for Deployment")
        };
        let contract = self.cluster.wait_for("sctr", &self.namespace, "web", is_decided);
        assert_eq!(contract["status"]["workloads"][1]["restart"], Value::Null);
        assert_eq!(self.ledger_generation(), 1);
    }
}

#[test]
#[ignore = "slow"]
fn a_stuck_deployment_is_tried_again_and_the_stateful_set_waits_for_it() {
    let app = Application::with_ledger();
    let first = app.start_controller(&app.flags_with_long_interval());
    app.set_key("password", "wrong");
    app.until_pods_current("False", "RolloutStuck");
    app.set_key("password", "repaired");
    app.until_message("because the last one was recent");
    app.assert_ledger_is_held();

    first.kill();
    let _second = app.start_controller(&app.flags());
    app.until_generation(4);
    app.assert_ledger_is_held();
    app.start_newest_pod();
    wait_until("the StatefulSet restarts", || app.ledger_generation() == 2);
}

/// The contract `zone` has begun a restart of the Deployment. Then the controller has stopped, and the password has changed.
fn with_unfinished_restart_by_zone() -> Application {
    let app = Application::with_ledger();
    app.change_deployment(&json!({"progressDeadlineSeconds": 600}));
    let web = json!([{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}]);
    app.cluster.create(&json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
        "metadata": {"name": "zone", "namespace": app.namespace},
        "spec": {"secretRef": {"name": "web"}, "workloadRefs": web, "rotation": {"restartOnChange": true}}}));
    app.change_contract(&json!({"rotation": {"ignoreKeys": ["ZONE"]}}));
    let first = app.start_controller(&app.flags_with_long_interval());
    app.set_key("ZONE", "wrong");
    app.until_generation(4);
    first.kill();

    app.set_key("password", "second");
    app
}

#[test]
#[ignore = "slow"]
fn a_new_leader_knows_that_the_restart_of_another_contract_is_unfinished() {
    // The other contract is `zone`. The contract under test lists that Deployment first, and then the StatefulSet `ledger`.
    let app = with_unfinished_restart_by_zone();

    let _second = app.start_controller(&app.flags_with_long_interval());

    app.until_message("for a rollout to end");
    app.assert_ledger_is_held();
}

#[test]
#[ignore = "slow"]
fn a_plan_from_before_the_other_contract_was_read_restarts_nothing() {
    let app = with_unfinished_restart_by_zone();
    // Only the other contract's record can hold the StatefulSet now.
    app.change_deployment(&json!({"paused": true}));
    let proxy = app.start_proxy();
    let zone = Gate::default();
    let dry_run = Gate::default();
    proxy.on_reads(usize::MAX, zone.fault(), |read| read.resource() == ["secretcontracts", "zone"]);
    proxy.on_writes(usize::MAX, dry_run.fault(), |write| write.resource() == ["statefulsets", "ledger"]);
    let _second = app.start_controller_via(&proxy, &app.flags_with_long_interval());
    // A dry run shows that the restart is planned. Hold it until `zone` has been read, which outdates the plan.
    dry_run.until_holding();

    zone.open();
    let version = app.cluster.get("secret", &app.namespace, "web")["metadata"]["resourceVersion"].take();
    app.cluster.wait_for("sctr", &app.namespace, "zone", |it| {
        it["status"]["observedSecret"]["resourceVersion"] == version
    });
    dry_run.open();
    app.touch_secret("1");
    app.assert_ledger_is_held();
}

#[test]
#[ignore = "slow"]
fn a_restart_is_not_done_before_min_ready_seconds() {
    let app = Application::with_ledger();
    // A rolling update would keep the old Pod, which holds the StatefulSet too.
    app.use_recreate();
    app.change_deployment(&json!({"minReadySeconds": 3000, "progressDeadlineSeconds": 3600}));
    let _controller = app.start_controller(&app.flags());
    app.set_key("password", "wrong");
    app.until_generation(5);
    app.until_only_newest_pod_is_pending();
    app.report(&app.until_pending_pod(), &json!({"running": {"startedAt": FUTURE}}));
    app.cluster.wait_for("deployment", &app.namespace, "web", |it| {
        it["status"]["updatedReplicas"] == 1 && it["status"]["readyReplicas"] == 1
    });
    app.touch_secret("1");
    app.assert_ledger_is_held();
}

#[test]
#[ignore = "slow"]
fn a_generated_value_restarts_and_its_rollback_gets_the_command_that_skips_the_interval() {
    let app = Application::restartable();
    // A late update of the Deployment's status would make a patch conflict, and so be sent again.
    app.until_rolled_out();
    let proxy = app.start_proxy();
    let flags = app.flags_with_long_interval();
    let _controller = app.start_controller_via(&proxy, &flags);
    app.until_pods_current("Unknown", "NoRecord");
    app.set_key("password", "drawn-by-a-chart");
    app.finish_restart(2);
    let patches = proxy.requests().iter().filter(|write| write.target.contains("/deployments/")).count();
    assert_eq!(patches, 2, "a dry run and the restart");

    app.set_key("password", "first");
    let waiting = app.until_message("To restart it now");
    let command = shell(waiting["message"].as_str().unwrap(), "rollout restart");
    assert_eq!(
        app.kubectl(command.strip_prefix("kubectl ").unwrap()).success(),
        "deployment.apps/web restarted\n"
    );
    app.start_pod(FUTURE);
    app.until_pods_current("True", "AllPodsCurrent");
    assert_eq!(app.generation(), 3);
}

#[test]
#[ignore = "slow"]
fn a_release_that_ends_a_long_block_is_waited_for() {
    let app = Application::restartable();
    let first = app.start_controller(&app.flags());
    let mut status = app.write(&json!({"stringData": {"password": "bad"}}));
    first.kill();

    // Move the change, and so the start of the block, back by years.
    status["workloads"][0]["waitingSince"] = json!("2021-01-01T00:00:00Z");
    app.cluster.patch("sctr", &app.namespace, "web/status", &json!({"status": status}));
    app.kubectl("set image deployment/web web=next").success();
    app.set_key("password", "repaired");

    let _second = app.start_controller(&app.flags());
    let is_decided = |contract: &Value| {
        let workload = &contract["status"]["workloads"][0];
        workload["restart"].is_object()
            || (workload["reason"] == "RestartPending" && workload["block"].is_null())
    };
    app.cluster.wait_for("sctr", &app.namespace, "web", is_decided);
    app.until_message("for a rollout to end");

    app.start_pod(FUTURE);
    app.until_pods_current("True", "AllPodsCurrent");
    assert_eq!(app.generation(), 2);
}

#[test]
#[ignore = "slow"]
fn a_release_that_comes_with_a_change_holds_back_the_stateful_set() {
    let app = Application::with_ledger();
    let patience = json!({"spec": {"progressDeadlineSeconds": 600}});
    app.cluster.patch("deployment", &app.namespace, "web", &patience);
    let _controller = app.start_controller(&app.flags());
    app.kubectl("set image deployment/web web=next").success();
    app.set_key("password", "second");
    let is_decided = |contract: &Value| {
        let ledger = &contract["status"]["workloads"][1];
        ledger["restart"].is_object()
            || ledger["message"].to_string().contains("for the rollout of Deployment")
    };
    app.cluster.wait_for("sctr", &app.namespace, "web", is_decided);
    assert_eq!(app.ledger_generation(), 1);

    app.start_pod(FUTURE);
    wait_until("the StatefulSet restarts", || app.ledger_generation() == 2);
}

#[test]
#[ignore = "slow"]
fn a_refused_restart_keeps_its_turn_until_a_person_restarts_the_workload() {
    let app = Application::with_ledger();
    let proxy = app.start_proxy();
    let denial = Fault::Say(400, "admission webhook \"freeze.example.com\" denied the request".to_owned());
    proxy.on_writes(usize::MAX, denial, |write| write.target.contains("/deployments/"));
    let _controller = app.start_controller_via(&proxy, &app.flags());
    app.until_pods_current("Unknown", "NoRecord");
    app.set_key("password", "second");
    app.until_pods_current("False", "RestartBlocked");
    app.until_message("freeze.example.com");
    app.assert_ledger_is_held();

    app.kubectl("rollout restart deployment/web").success();
    app.start_pod(FUTURE);
    wait_until("the StatefulSet restarts", || app.ledger_generation() == 2);
}

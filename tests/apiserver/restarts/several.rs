//! Tests the rules that differ only with two of a kind: namespaces, references to a Secret, or containers.

use harness::controller::Controller;
use harness::{Finished as _, eventually};
use serde_json::json;

use super::guards::{create_contract, revocation, roll_out};
use super::{Application, FUTURE, LONG_AGO};

fn only_pod(app: &Application) -> String {
    eventually("only the new Pod is left", || match &app.cluster.list("pods", &app.namespace)[..] {
        [pod] => pod["metadata"]["name"].as_str().map(str::to_owned),
        _ => None,
    })
}

#[test]
#[ignore = "slow"]
fn a_deleted_secret_blocks_a_restart_if_one_of_two_references_is_required() {
    let app = Application::restartable();
    let required = ["web", "mail"].map(|name| json!({"secretRef": {"name": name}}));
    let optional = json!({"name": "SALT", "valueFrom": {"secretKeyRef": {"name": "mail", "key": "salt", "optional": true}}});
    roll_out(
        &app,
        &json!({"containers": [{"name": "web", "image": "web", "envFrom": required, "env": [optional]}]}),
    );
    create_contract(app.cluster, &app.namespace, "mail", "web");
    let _controller = app.start_controller(&app.flags());

    app.kubectl("delete secret mail").success();
    app.write(&revocation());
    let decided = app.cluster.wait_for("sctr", &app.namespace, "web", |contract| {
        contract["status"]["workloads"][0]["reason"] != "RestartPending"
    });
    let workload = &decided["status"]["workloads"][0];
    assert_eq!(workload["reason"], "RestartBlocked", "{workload}");
    assert!(workload["message"].to_string().contains("mail"), "{workload}");
    assert_eq!(app.generation(), 2);
}

#[test]
#[ignore = "slow"]
fn a_pod_is_outdated_while_one_of_two_containers_is_old() {
    let app = Application::without_restart_on_change();
    let container = |name| json!({"name": name, "image": "web", "envFrom": [{"secretRef": {"name": "web"}}]});
    roll_out(&app, &json!({"containers": [container("web"), container("worker")]}));
    let pod = only_pod(&app);
    let running = |name, time| json!({"name": name, "state": {"running": {"startedAt": time}}});
    let status =
        json!({"status": {"containerStatuses": [running("web", LONG_AGO), running("worker", FUTURE)]}});
    app.cluster.patch("pod", &app.namespace, &format!("{pod}/status"), &status);
    let _controller = app.start_controller(&app.flags());

    let workload = app.write(&json!({"stringData": {"password": "second"}}))["workloads"][0].take();
    assert_eq!(workload["reason"], "PodsOutdated", "{workload}");
}

#[test]
#[ignore = "slow"]
fn a_stuck_restart_of_another_team_holds_back_only_ordinary_restarts() {
    let [stuck, locked_out] = [Application::with_restart_on_change(), Application::with_restart_on_change()];
    stuck.allow_restarts();
    locked_out.allow_restarts();
    let more = ["--restarts-at-once=1", "--watch-namespace", &locked_out.namespace];
    let _controller = stuck.start_controller(&[&stuck.flags()[..], &more].concat());
    locked_out.touch_secret("1");
    stuck.set_key("password", "wrong");
    stuck.until_generation(2);
    locked_out.set_key("password", "second");
    locked_out.until_message("the restart is queued");
    locked_out.close_old_login();
    locked_out.touch_secret("2");
    assert_eq!(locked_out.generation(), 1, "the other restart is still running");

    stuck.change_deployment(&json!({"progressDeadlineSeconds": 1}));
    locked_out.until_generation(2);
    locked_out.write(&json!({"stringData": {"password": "third"}}));
    locked_out.until_message("the restart is queued");
    stuck.start_pod(FUTURE);
    locked_out.until_generation(3);
}

#[test]
#[ignore = "slow"]
fn a_pod_is_outdated_if_its_volume_is_older_than_the_change_and_its_container_newer() {
    let app = Application::restartable();
    let mount = json!({"name": "web", "mountPath": "/password", "subPath": "password"});
    roll_out(
        &app,
        &json!({"containers": [{"name": "web", "image": "web", "volumeMounts": [mount]}],
            "volumes": [{"name": "web", "secret": {"secretName": "web"}}]}),
    );
    let status = json!({"status": {"startTime": LONG_AGO,
        "containerStatuses": [{"name": "web", "state": {"running": {"startedAt": FUTURE}}}]}});
    app.cluster.patch("pod", &app.namespace, &format!("{}/status", only_pod(&app)), &status);
    let _controller = app.start_controller(&app.flags());
    // So far, this is a Pod that has waited for its Secret.
    app.until_pods_current("True", "AllPodsCurrent");

    let workload = app.write(&json!({"stringData": {"password": "second"}}))["workloads"][0].take();
    assert_eq!(workload["outdatedPods"], 1, "{workload}");
    app.finish_restart(3);
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn the_limit_on_restarts_spans_the_watched_namespaces() {
        let [first, second] = [Application::with_restart_on_change(), Application::with_restart_on_change()];
        first.allow_restarts();
        second.allow_restarts();
        let more = ["--restarts-at-once=1", "--watch-namespace", &second.namespace];
        let _controller = Controller::start(&first.namespace, &[&first.flags()[..], &more].concat());
        first.touch_secret("1");
        second.touch_secret("1");

        // This rollout runs until the test starts its Pod.
        first.write(&revocation());
        first.until_generation(2);
        let workload = second.write(&revocation())["workloads"][0].take();
        assert_eq!(workload["reason"], "RestartPending", "{workload}");
        assert_eq!(second.generation(), 1);

        first.start_pod(FUTURE);
        second.until_generation(2);
    }
}

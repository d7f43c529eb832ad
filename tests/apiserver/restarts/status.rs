//! Tests that `covenant status` succeeds only if the listed workloads work.

use harness::controller::Controller;
use harness::manual::blocks;
use harness::program::covenant;
use harness::{Finished as _, eventually};
use serde_json::{Value, json};

use super::unwell::next_second;
use super::{Application, FUTURE, LONG_AGO};

const NO_READY_POD: &str = "/web has no Pod that has been ready for 20 seconds";

impl Application {
    /// Reports that each running Pod has been ready for long.
    pub(super) fn stay_ready(&self) {
        let ready = json!({"type": "Ready", "status": "True", "lastTransitionTime": LONG_AGO});
        let patch = json!({"status": {"conditions": [ready]}});
        for pod in self.kubectl("get pods --field-selector=status.phase=Running -o name").success().lines() {
            // The Pod of a rollout may be gone by now.
            let _ = self.kubectl(&format!("patch {pod} --subresource=status -p {patch}"));
        }
    }

    #[track_caller]
    fn assert_waits_for(&self, text: &str) {
        self.status(&["--wait=0s"]).assert_code(1).assert_stderr_has(text);
    }
}

#[test]
#[ignore = "slow"]
fn the_wait_ends_only_when_a_new_pod_has_stayed_ready() {
    let app = Application::without_restart_on_change();
    let _controller = app.start_controller(&app.flags());
    app.write(&json!({"stringData": {"password": "second"}}));
    app.use_recreate();
    app.kubectl("rollout restart deployment/web").success();
    let pod = app.until_pending_pod();

    app.report(&pod, &json!({"terminated": {"exitCode": 1, "startedAt": FUTURE}}));
    app.until_pods_current("True", "AllPodsCurrent");
    app.assert_waits_for(NO_READY_POD);

    // The Pod has no probe, so it is ready before it has had time to crash.
    let name = format!("{}/status", pod["metadata"]["name"].as_str().unwrap());
    let status = json!({"containerStatuses": [{"name": "web", "state": {"running": {"startedAt": FUTURE}}}],
        "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": FUTURE}]});
    app.cluster.patch("pod", &app.namespace, &name, &json!({"status": status}));
    app.assert_waits_for(NO_READY_POD);

    app.stay_ready();
    app.change_deployment(&json!({"replicas": 2}));
    app.until_pending_pod();
    app.status(&["--wait=2m"]).assert_code(0);
}

fn assert_waits_for_mounted_files(contract: &Value) {
    let app = Application::without_restart_on_change();
    app.change_contract(contract);
    let container =
        json!({"name": "web", "image": "web", "volumeMounts": [{"name": "web", "mountPath": "/etc/web"}]});
    let volume = json!({"name": "web", "secret": {"secretName": "web"}});
    app.change_deployment(&json!({"template": {"spec": {"volumes": [volume], "containers": [container]}}}));
    app.start_pod(LONG_AGO);
    app.until_rolled_out();
    app.stay_ready();
    let _controller = app.start_controller(&app.flags());
    app.status(&["--wait=2m"]).assert_code(0);

    app.write(&json!({"stringData": {"password": "second"}}));
    eventually("the wait is for the files", || {
        let run = app.status(&["--wait=0s"]);
        run.assert_code(1);
        run.err.contains("may have the old files until 2 minutes after the change").then_some(())
    });
}

#[test]
#[ignore = "slow"]
fn a_key_that_only_a_job_takes_is_awaited_and_restarts_nothing() {
    let app = Application::restartable();
    let pod_with = |key: &str| {
        let variable = json!({"name": "V", "valueFrom": {"secretKeyRef": {"name": "web", "key": key}}});
        json!({"containers": [{"name": "web", "image": "web", "env": [variable]}]})
    };
    app.set_key("token", "first");
    app.change_deployment(&json!({"template": {"spec": pod_with("password")}}));
    next_second();
    app.start_pod(&next_second());
    app.until_rolled_out();

    let mut pod = pod_with("token");
    pod["restartPolicy"] = json!("Never");
    app.cluster.create(&json!({"apiVersion": "batch/v1", "kind": "Job",
        "metadata": {"name": "migrate", "namespace": app.namespace}, "spec": {"template": {"spec": pod}}}));
    app.start_pod(&next_second());
    app.change_contract(&json!({"requiredKeys": [{"name": "password", "required": false}], "workloadRefs": [
        {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
        {"apiVersion": "batch/v1", "kind": "Job", "name": "migrate"}]}));
    let earlier = app.start_controller(&app.flags());
    app.status(&["--wait=2m"]).assert_code(0);

    // An earlier release has no record for Jobs.
    earlier.kill();
    let content = json!({"jobsFingerprint": null, "jobsKnownSince": null});
    app.cluster.patch("sctr", &app.namespace, "web/status", &json!({"status": {"content": content}}));
    app.assert_waits_for("/migrate has the Pod");
    let _upgraded = app.start_controller(&app.flags());
    app.status(&["--wait=2m"]).assert_code(0);

    app.write(&json!({"metadata": {"labels": {"release": "2"}}}));
    app.status(&["--wait=0s"]).assert_code(0);

    let status = app.write(&json!({"stringData": {"token": "second"}}));
    app.assert_waits_for("/migrate has the Pod");
    assert!(status["content"]["changedTime"].is_null(), "{status:#}");
    assert_eq!(status["workloads"][0]["reason"], "AllPodsCurrent");
}

#[test]
fn the_wait_names_every_missing_permission_at_once() {
    let app = Application::without_restart_on_change();
    let namespace = &app.namespace;
    app.change_contract(
        &json!({"workloadRefs": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
        {"apiVersion": "batch/v1", "kind": "CronJob", "name": "web"}]}),
    );
    app.kubectl("create serviceaccount reader").success();
    app.kubectl("create role reader --verb=get --resource=secretcontracts").success();
    app.kubectl(&format!("create rolebinding reader --role=reader --serviceaccount={namespace}:reader"))
        .success();
    let reader = app.cluster.kubeconfig_of(namespace, "reader");

    // No controller runs, so nothing but the refusal ends this wait.
    let wait = || covenant(&reader, &["status", "sctr/web", "-n", namespace, "--wait=1h"], "");
    let run = eventually("the role is in force", || {
        Some(wait()).filter(|run| !run.err.contains("secretcontracts"))
    });

    run.assert_code(2).assert_stderr_has(&format!(
        "you may not get the CronJob {namespace}/web, get the Deployment {namespace}/web, get the Secret {namespace}/web, \
         list jobs in namespace {namespace}, list pods in namespace {namespace}; "
    ));
}

#[test]
#[ignore = "slow"]
fn status_fails_for_a_blocked_restart_and_for_a_secret_that_no_controller_has_seen() {
    let app = Application::with_restart_on_change();
    let controller = app.start_controller(&app.flags());
    app.until_pods_current("Unknown", "NoRecord");
    app.status(&[]).assert_code(0);

    app.set_key("password", "second");
    app.until_pods_current("False", "RestartBlocked");
    app.status(&[]).assert_code(1).assert_prints("is Ready, but PodsCurrent is False (RestartBlocked)");

    app.change_contract(&json!({"rotation": null}));
    app.until_pods_current("False", "PodsOutdated");
    app.status(&[]).assert_code(0);

    let labels = json!({"app": "ledger"});
    app.cluster.create(&json!({"apiVersion": "apps/v1", "kind": "StatefulSet",
        "metadata": {"name": "ledger", "namespace": app.namespace},
        "spec": {"updateStrategy": {"type": "OnDelete"}, "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {
                "containers": [{"name": "web", "image": "web", "envFrom": [{"secretRef": {"name": "web"}}]}]}}}}));
    app.start_pod(LONG_AGO);
    app.change_contract(
        &json!({"workloadRefs": [{"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "ledger"}]}),
    );
    app.until_message("OnDelete");
    app.status(&[]).assert_code(0).assert_prints("(RestartBlocked)");

    // A release would roll this mistake out.
    app.write(&json!({"stringData": {"password": "changeme"}}));
    app.status(&[]).assert_code(1).assert_prints("is Ready, but PodsCurrent is False (RestartBlocked)");
    app.write(&json!({"stringData": {"password": "third"}}));
    let list = || covenant(app.cluster.kubeconfig(), &["status", "-n", &app.namespace], "");
    list().assert_code(0);

    controller.kill();
    app.kubectl("delete secret web").success();
    for run in [app.status(&[]), list()] {
        run.assert_code(1).assert_stderr_has("has not seen the latest Secret version");
    }
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn the_recipe_of_a_rotation_does_not_wait_for_pods_that_are_older_than_the_contract() {
        let app = Application::restartable();
        let _controller = Controller::start(&app.namespace, &app.flags());
        let recipe = blocks(include_str!("../../../docs/databases/rotate.md"));
        let step =
            recipe.iter().find_map(|(_, text)| text.strip_prefix("kubectl apply -f orders-contract.yaml\n"));

        for line in step.unwrap().replace("orders", "web").replace('\'', "").lines() {
            app.kubectl(line.strip_prefix("kubectl ").unwrap()).success();
        }

        app.assert_waits_for("Pods started before the Secret was written");
        let status = app.write(&json!({"stringData": {"password": "second"}}));
        assert_eq!(status["content"]["restarts"], true, "the first rotation is a change");
    }

    #[test]
    #[ignore = "slow"]
    fn the_wait_for_a_cron_job_ends_with_its_last_old_run() {
        let app = Application::without_restart_on_change();
        app.change_contract(
            &json!({"workloadRefs": [{"apiVersion": "batch/v1", "kind": "CronJob", "name": "web"}]}),
        );
        let _controller = Controller::start(&app.namespace, &app.flags());
        app.status(&["--wait=2m"]).assert_code(0);
        app.kubectl("create cronjob web --image=web --schedule=@yearly").success();
        app.status(&["--wait=2m"]).assert_code(0);

        app.kubectl("create job by-hand --from=cronjob/web").success();
        let old = app.until_pending_pod();
        app.report(&old, &json!({"running": {"startedAt": LONG_AGO}}));
        app.write(&json!({"stringData": {"password": "second"}}));
        let name = old["metadata"]["name"].as_str().unwrap();
        app.assert_waits_for(&format!("/web has the Pod {name}, which may still run with the old Secret"));

        next_second();
        app.kubectl("create job later --from=cronjob/web").success();
        app.until_pending_pod();
        app.cluster.patch(
            "pod",
            &app.namespace,
            &format!("{name}/status"),
            &json!({"status": {"phase": "Succeeded"}}),
        );
        app.status(&["--wait=2m"]).assert_code(0);

        app.write(&json!({"metadata": {"labels": {"release": "2"}}}));
        app.status(&["--wait=0s"]).assert_code(0);
    }

    #[test]
    #[ignore = "slow"]
    fn the_wait_gives_the_kubelet_time_to_refresh_mounted_files() {
        for contract in [json!({}), json!({"rotation": {"ignoreKeys": ["password"]}})] {
            assert_waits_for_mounted_files(&contract);
        }
    }
}

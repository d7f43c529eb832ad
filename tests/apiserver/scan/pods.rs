//! Tests `covenant scan --server` on running Pods, and its SARIF output for objects that do not come from a file.

use harness::contracts::{apply, contract, get};
use harness::program::covenant;
use harness::{Finished as _, cluster, eventually, namespace};
use serde_json::{Value, json};

fn secret(namespace: &str, data: Value) -> String {
    json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "auth", "namespace": namespace}, "stringData": data})
        .to_string()
}

fn deployment(namespace: &str, key: &str) -> String {
    let env = json!([{"name": "A", "valueFrom": {"secretKeyRef": {"name": "auth", "key": key}}}]);
    let template = json!({"metadata": {"labels": {"app": "store"}},
        "spec": {"containers": [{"name": "app", "image": "example.com/app", "env": env}]}});
    json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "store", "namespace": namespace},
        "spec": {"replicas": 0, "selector": {"matchLabels": {"app": "store"}}, "template": template}})
    .to_string()
}

/// The time of the field manager's last write to the Secret `auth`, from `managedFields`.
fn written_by(namespace: &str, manager: &str) -> Value {
    let secret = get(&["secret", namespace, "auth"]);
    let mut entries = secret["metadata"]["managedFields"].as_array().unwrap().iter();
    entries.find(|entry| entry["manager"] == manager).unwrap()["time"].clone()
}

/// Gives the contract `login` the statuses that a controller would write.
fn only_an_unfinished_restart_replaces_the_advice(namespace: &str) {
    let ready = json!({"type": "Ready", "status": "True", "reason": "AllChecksPassed", "message": "fine",
        "observedGeneration": 1, "lastTransitionTime": "2026-01-01T00:00:00Z"});
    for (kind, name, reason, is_advised) in [
        ("Deployment", "store", "RestartPending", false),
        ("Deployment", "store", "RestartRunning", false),
        ("Deployment", "store", "RolloutStuck", false),
        ("Deployment", "store", "RestartBlocked", true),
        ("Deployment", "other", "RestartPending", true),
        ("StatefulSet", "store", "RestartPending", true),
    ] {
        let workload = json!({"kind": kind, "name": name, "reason": reason, "message": "old"});
        let status = json!({"status": {"conditions": [ready], "workloads": [workload]}});
        cluster().patch("sctr", namespace, "login/status", &status);

        let text = covenant(cluster().kubeconfig(), &["scan", "--server", "-n", namespace], "").out;
        let pointer = format!("\"login\" reports {reason} for this workload; run covenant status");
        assert_eq!(text.contains("rollout restart"), is_advised, "{workload}: {text}");
        assert_eq!(text.contains(&pointer), !is_advised, "{workload}: {text}");
    }
}

#[test]
#[ignore = "slow"]
fn pods_that_started_before_their_key_was_written_get_a_note() {
    let namespace = &namespace("stale");
    apply(&secret(namespace, json!({"password": "CANARY", "other": "CANARY"})));
    apply(&deployment(namespace, "password"));
    let owner = get(&["deployment", namespace, "store"]);
    let reference = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "store",
        "uid": owner["metadata"]["uid"], "controller": true});
    let pod = json!({"apiVersion": "v1", "kind": "Pod", "spec": owner["spec"]["template"]["spec"],
        "metadata": {"name": "store-1", "namespace": namespace, "ownerReferences": [reference]}});
    // Kubernetes creates this account too, possibly between the read and the create of a client-side apply.
    cluster().apply(&json!({"apiVersion": "v1", "kind": "ServiceAccount",
        "metadata": {"name": "default", "namespace": namespace}}));
    apply(&pod.to_string());
    // There is no kubelet, so the test writes the container's start time to the Pod's status itself.
    let start = |time: &Value| {
        let container = json!({"name": "app", "image": "example.com/app", "imageID": "", "ready": true,
            "restartCount": 0, "state": {"running": {"startedAt": time}}});
        let status = json!({"status": {"phase": "Running", "containerStatuses": [container]}}).to_string();
        cluster()
            .kubectl(&[
                "-n",
                namespace,
                "patch",
                "pod",
                "store-1",
                "--subresource=status",
                "--type=merge",
                "-p",
                &status,
            ])
            .success();
    };
    let started = written_by(namespace, "kubectl-client-side-apply");
    start(&started);
    // Timestamps have a resolution of one second, so repeat the write until its timestamp is later than the Pod's start.
    let write = |key: &str| {
        let (manager, mut count) = (format!("--field-manager={key}"), 0);
        eventually("a write after the start", || {
            count += 1;
            let patch = json!({"stringData": {key: format!("CANARY-{count}")}}).to_string();
            cluster()
                .kubectl(&["-n", namespace, "patch", "secret", "auth", &manager, "-p", &patch])
                .success();
            Some(written_by(namespace, key)).filter(|time| *time != started)
        })
    };
    let scan = || covenant(cluster().kubeconfig(), &["scan", "--server", "-n", namespace], "");
    let note = "1 running Pod of Deployment \"store\" started before the last write to Secret \"auth\"";

    write("other");
    assert!(!scan().out.contains("started before"), "the Pod does not use the key that was written");
    let written = write("password");
    let run = scan();
    run.assert_code(0).assert_prints(note).assert_stdout_lacks("CANARY");
    assert!(run.out.contains("rollout restart deployment/store"), "{}", run.out);
    start(&written);
    assert!(!scan().out.contains("started before"));

    start(&started);
    let advises_against = |obstacle: &str| {
        let text = scan().out;
        assert!(text.contains(obstacle), "{obstacle}: {text}");
        assert!(!text.contains("rollout restart"), "{obstacle}: {text}");
    };
    apply(&contract(namespace, "login", &json!({"secretRef": {"name": "auth"}})));
    advises_against("SecretContract \"login\" is not Ready");
    only_an_unfinished_restart_replaces_the_advice(namespace);
    cluster().patch("secret", namespace, "auth", &json!({"data": {"password": ""}}));
    advises_against("an empty value for \"password\"");
    apply(&deployment(namespace, "absent"));
    advises_against("has the finding KeyNotMade");
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn sarif_results_about_the_cluster_have_physical_locations() {
        let namespace = &namespace("sarif");
        apply(&deployment(namespace, "password"));
        let location = |path: &[&str], input: &str| {
            let arguments = [&["scan", "--server", "-n", namespace, "-o", "sarif"], path].concat();
            let log = covenant(cluster().kubeconfig(), &arguments, input).json();
            log["runs"][0]["results"][0]["locations"][0]["physicalLocation"].clone()
        };
        let of_cluster = location(&[], "");
        assert_eq!(of_cluster["artifactLocation"]["uri"], format!("cluster/{namespace}/Deployment/store"));
        let of_input = location(&["-"], &format!("\n\n{}", secret(namespace, json!({"other": "a"}))));
        assert_eq!(of_input, json!({"artifactLocation": {"uri": "stdin"}, "region": {"startLine": 3}}));
    }
}

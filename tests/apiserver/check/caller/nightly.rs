//! The wording of advice, and the ways to name an object.

use harness::contracts::{apply, until};
use harness::controller::Controller;
use harness::program::covenant;
use harness::{Finished as _, assert_contains, cluster, eventually, namespace};
use serde_json::json;

use super::{contract, secret};

#[test]
#[ignore = "slow"]
fn status_and_check_follow_kubectl_conventions() {
    let namespace = &namespace("habits");
    apply(&contract(namespace).to_string());
    let kubeconfig = &cluster().folder().join("habits");
    std::fs::copy(cluster().kubeconfig(), kubeconfig).unwrap();
    let change = ["config", "set-context", "--current", "--namespace", namespace];
    cluster().kubectl_as(kubeconfig, &change, None).expect("kubectl runs").success();
    let status = |arguments: &[&str]| covenant(kubeconfig, &[&["status"], arguments].concat(), "");

    let expected = format!("SecretContract {namespace}/web has not been evaluated yet\n");
    let pasted = cluster().kubectl(&["get", "sctr", "--namespace", namespace, "-o", "name"]).success();
    for target in
        [&["sctr/web"][..], &["sctr", "web"], &[pasted.trim()], &["sctr"], &[], &["--all-namespaces"]]
    {
        let output = status(target);
        assert_eq!(output.code, 1, "{target:?}: {}{}", output.out, output.err);
        assert!(output.out.contains(&expected), "{target:?}: {}{}", output.out, output.err);
    }
    let everywhere = covenant(cluster().kubeconfig(), &["status", "-A", "-o", "json"], "").json();
    let mut results = everywhere["results"].as_array().unwrap().iter();
    let found = results.find(|result| result["namespace"] == json!(namespace)).unwrap();
    assert_eq!(
        (&found["name"], &found["ready"], &found["reason"]),
        (&json!("web"), &json!("Unknown"), &json!(null))
    );
    let ambiguous = status(&["-A", "sctr/web"]);
    ambiguous.assert_code(2).assert_stderr_has("--namespace");

    let mut contract = contract(namespace);
    contract["metadata"].as_object_mut().unwrap().remove("namespace");
    let checked =
        covenant(kubeconfig, &["check", "--server", "-o", "json", "-f", "-"], &contract.to_string());
    assert_eq!(checked.json()["results"][0]["namespace"], json!(namespace), "{}", checked.err);
}

#[test]
#[ignore = "slow"]
fn advice_fits_a_delivered_secret_and_a_deletion_without_a_controller() {
    let namespace = &namespace("advice");
    let status = |target| {
        covenant(cluster().kubeconfig(), &["status", "-n", namespace, "-o", "json", target], "").json()
    };
    apply(&secret(namespace, json!({"uri": "postgresql://"})).to_string());
    apply(&contract(namespace).to_string());
    let controller = Controller::alone(namespace);
    until(&["sctr", namespace, "web"], "Ready", "False", "KeysInvalid");
    controller.kill();
    // Create a Ready Tenant by hand, with the finalizer and status that the controller would have set.
    let tenant = json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": "PostgreSQLTenant",
        "metadata": {"name": "web", "namespace": namespace, "finalizers": ["database.ayatori.ddupan.top/tenant-release"]},
        "spec": {"databaseRef": {"name": namespace}}});
    apply(&tenant.to_string());
    let ready = json!({"status": {"secretName": "web", "conditions": [{"type": "Ready", "status": "True", "reason": "Ready",
        "message": "Delivered.", "observedGeneration": 1, "lastTransitionTime": "2026-10-10T08:30:00Z"}]}});
    let patch_tenant = |arguments: &[&str]| {
        let command = ["patch", "pgt/web", "-n", namespace, "--type=merge"];
        cluster().kubectl(&[&command[..], arguments].concat()).success();
    };
    patch_tenant(&["--subresource=status", "-p", &ready.to_string()]);

    let remedy = status("sctr/web")["results"][0]["problems"][0]["remedy"].to_string();
    assert!(remedy.contains("undoes edits"), "{remedy}");
    assert!(remedy.contains("add the key to spec.delivery.keys"), "{remedy}");
    assert_eq!(status("pgt/web")["results"][0]["problems"], json!([]));
    cluster().kubectl(&["delete", "pgt/web", "-n", namespace, "--wait=false"]).success();
    let problem = status("pgt/web")["results"][0]["problems"][0].to_string();
    assert_contains(&problem, &["tenant-release", "check that the controller is running"]);
    patch_tenant(&["-p", r#"{"metadata":{"finalizers":null}}"#]);
}

#[test]
#[ignore = "slow"]
fn a_refusal_names_the_namespace_flag_or_the_role_that_a_team_lacks() {
    let namespace = &namespace("team");
    let account = format!("--serviceaccount={namespace}:team");
    cluster().kubectl(&["create", "serviceaccount", "team", "-n", namespace]).success();
    cluster()
        .kubectl(&[
            "create",
            "rolebinding",
            "team",
            "--clusterrole=covenant-tenant-editor",
            &account,
            "-n",
            namespace,
        ])
        .success();
    let team = &cluster().kubeconfig_of(namespace, "team");

    let own = eventually("the role counts", || {
        Some(covenant(team, &["status", "-n", namespace], "")).filter(|run| run.code == 1)
    });
    assert!(own.err.contains("covenant-contract-editor if you also write contracts"), "{}", own.err);
    assert!(!own.err.contains("another namespace"), "{}", own.err);

    let switched =
        cluster().kubectl_as(team, &["config", "set-context", "--current", "--namespace=default"], None);
    switched.unwrap().success();
    for command in [&["status"][..], &["status", "pgt/orders"], &["rotate", "pgt/orders", "--yes"]] {
        let run = covenant(team, command, "");
        let first = " in namespace default; if you mean another namespace, name it with -n. Otherwise, ";
        run.assert_code(2).assert_stderr_has(first);
    }
}

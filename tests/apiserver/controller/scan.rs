//! `covenant scan --server` on a real API server.

use serde_json::{Value, json};

use super::caller::covenant;
use super::{apply, cluster, namespace};

#[test]
fn the_scan_finds_pods_that_will_not_start_again() {
    let namespace = &namespace("scan");
    let secret = |data: Value| json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "mail", "namespace": namespace}, "stringData": data});
    apply(&secret(json!({"token": "CANARY"})).to_string());
    for (name, secret, key) in
        [("good", "mail", "token"), ("key", "mail", "login"), ("gone", "other", "token")]
    {
        let env = json!([{"name": "A", "valueFrom": {"secretKeyRef": {"name": secret, "key": key}}}]);
        let template = json!({"metadata": {"labels": {"app": name}},
            "spec": {"containers": [{"name": "app", "image": "example.com/app", "env": env}]}});
        let deployment = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name, "namespace": namespace},
            "spec": {"selector": {"matchLabels": {"app": name}}, "template": template}});
        apply(&deployment.to_string());
    }
    let run = covenant(cluster().kubeconfig(), &["scan", "--server", "-n", namespace], "");
    for part in ["does not have Secret \"other\"", "Deployment \"key\" takes the key \"login\"", "; 2 errors"]
    {
        assert!(run.code == 1 && run.out.contains(part), "{part:?} is not in {}{}", run.out, run.err);
    }
    assert!(!run.out.contains("CANARY"));
    // Pass a new version of the Secret on stdin. The scan must check it against the workloads in the cluster.
    let run = covenant(
        cluster().kubeconfig(),
        &["scan", "--server", "-"],
        &secret(json!({"login": "a"})).to_string(),
    );
    assert!(
        run.out.contains("Deployment \"good\" takes the key \"token\"") && run.out.contains("; 1 error"),
        "{}",
        run.out
    );
}

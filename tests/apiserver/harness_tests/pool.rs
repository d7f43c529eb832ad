//! Tests that one test's changes to a cluster cannot reach the next test.

use harness::audit::audit;
use harness::{ClusterGuard, wait_until};
use serde_json::json;

#[test]
fn a_reset_removes_new_objects_and_restores_changed_ones() {
    let mut cluster = ClusterGuard::take();
    let rules = cluster.get("clusterrole", "", "covenant-controller")["rules"].take();
    cluster.patch("clusterrole", "", "covenant-controller", &json!({"rules": []}));
    for namespace in [&cluster.create_namespace("used"), "default"] {
        let (labels, containers) = (json!({"app": "web"}), json!([{"name": "web", "image": "web"}]));
        cluster.create(&json!({"apiVersion": "apps/v1", "kind": "Deployment",
            "metadata": {"namespace": namespace, "name": "web", "finalizers": ["example.com/stuck"]},
            "spec": {"selector": {"matchLabels": labels},
                "template": {"metadata": {"labels": labels}, "spec": {"containers": containers}}}}));
    }
    wait_until("both have a Pod", || cluster.list("pods", "").len() == 2);

    assert!(cluster.reset());

    assert!(
        !audit(&cluster)
            .iter()
            .any(|event| event.verb == "create" && event.request_uri.contains("deployments"))
    );
    assert_eq!(cluster.find("namespace", "", "used"), None);
    for kind in ["deployments", "replicasets", "pods"] {
        assert_eq!(cluster.list(kind, "").len(), 0, "{kind}");
    }
    assert_eq!(cluster.get("clusterrole", "", "covenant-controller")["rules"], rules);
}

#[test]
#[ignore = "slow"]
fn a_cluster_whose_crds_were_changed_is_not_reused() {
    let mut cluster = ClusterGuard::take();
    let edit = json!({"spec": {"names": {"shortNames": ["other"]}}});
    cluster.patch("crd", "", "secretcontracts.secrets.codepop.tech", &edit);
    assert!(!cluster.reset());
}

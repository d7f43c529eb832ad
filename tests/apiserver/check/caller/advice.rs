//! `covenant status` advises to edit a Secret only where that works and lasts.

use harness::contracts::{apply, until};
use harness::controller::Controller;
use harness::program::{covenant, unwrapped};
use harness::{cluster, namespace};
use serde_json::json;

use super::{contract, secret};

#[test]
#[ignore = "slow"]
fn a_secret_of_helm_or_of_an_owner_or_an_immutable_one_is_not_to_be_edited() {
    let namespace = &namespace("whose-edit");
    apply(&secret(namespace, json!({"url": "short"})).to_string());
    apply(&contract(namespace).to_string());
    let _controller = Controller::ready_in(namespace);
    until(&["secretcontracts", namespace, "web"], "Ready", "False", "KeysInvalid");

    let release = json!({"meta.helm.sh/release-name": "shop", "meta.helm.sh/release-namespace": "releases"});
    // The cluster does not know this kind, so nobody can list it, and the garbage collector leaves the Secret alone.
    let owner = json!({"apiVersion": "bitnami.com/v1alpha1", "kind": "SealedSecret", "name": "sealed", "uid": "u",
        "controller": true});
    for (patch, advice) in [
        (json!({"metadata": {"annotations": release}}), "helm --namespace releases history shop"),
        (json!({"immutable": true}), "the Secret is immutable; create a corrected one"),
        (json!({"metadata": {"ownerReferences": [owner]}}), "describe sealedsecret sealed"),
    ] {
        cluster().patch("secret", namespace, "web", &patch);

        let run = covenant(cluster().kubeconfig(), &["status", "-n", namespace, "sctr/web"], "");

        run.assert_stdout_lacks("edit secret");
        assert!(unwrapped(&run.out).contains(advice), "{run}");
    }
}

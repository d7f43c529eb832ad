//! Tests the key of the fingerprints. With a new key, the controller would miss a Secret that changed while it was stopped.

use covenant::api::names::{FINGERPRINT_SECRET, NAMESPACE};
use harness::contracts::{apply, contract, secret, simple};
use harness::controller::Controller;
use harness::{cluster, namespace, wait_until};
use serde_json::json;

#[test]
#[ignore = "slow"]
fn an_erased_key_is_restored() {
    let namespace = &namespace("fingerprint");
    // The controller loads the key for the first contract that has a Secret and a workload.
    let mut spec = simple("web");
    spec["workloadRefs"] = json!([{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}]);
    apply(&secret(namespace, "web", &json!({"PASSWORD": "long enough"})));
    apply(&contract(namespace, "web", &spec));
    let _controller = Controller::alone(namespace);
    cluster().wait_for("sctr", namespace, "web", |contract| contract["status"]["content"].is_object());
    let key = || cluster().get("secret", NAMESPACE, FINGERPRINT_SECRET)["data"]["key"].clone();
    let first = key();
    assert!(first.is_string());

    cluster().patch("secret", NAMESPACE, FINGERPRINT_SECRET, &json!({"data": null}));

    wait_until("the same key is back", || key() == first);
}

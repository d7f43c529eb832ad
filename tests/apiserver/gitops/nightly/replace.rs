//! Tests recovery from `kubectl replace`, which Argo CD uses for `Replace=true`. Replacing the chart's objects erases the
//! keys and certificates that the controller has written to them.

use harness::{Finished as _, eventually};
use serde_json::{Value, json};

use super::{flux, installed_by_flux};
use crate::gitops::{SYSTEM, contract, deployment, namespace};

#[test]
#[ignore = "slow"]
fn the_certificates_and_the_fingerprint_key_recover_from_a_replace() {
    let gitops = installed_by_flux();
    // Make the controller load the key that it uses to fingerprint Secrets. It loads the key on first use, so create a
    // contract with a Secret and a workload.
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"namespace": "replace", "name": "db"},
        "stringData": {"password": "any"}});
    let folder = [namespace("replace"), secret, contract("replace", "db"), deployment("replace", "db", 0)];
    flux::sync(&gitops, "replace", &folder);
    gitops.cluster.wait_for("sctr", "replace", "web", |contract| contract["status"]["content"].is_object());
    let key = gitops.cluster.get("secret", SYSTEM, "covenant-fingerprint")["data"]["key"].take();
    assert!(key.is_string());

    let chart = gitops.chart();
    let is_filled_in = |object: &&Value| object["kind"] == "Secret" || object["webhooks"].is_array();
    for object in chart.iter().filter(is_filled_in) {
        eventually("kubectl replaces the object", || {
            let output = gitops.kubectl_with("replace", std::slice::from_ref(object));
            // The controller is already repairing, and may write between kubectl's read and its write.
            if output.stderr.contains("(Conflict)") {
                return None;
            }
            Some(output.success())
        });
    }
    gitops.cluster.wait_for("secret", SYSTEM, "covenant-fingerprint", |secret| secret["data"]["key"] == key);
    for name in ["covenant-webhook-ca", "covenant-webhook-tls"] {
        gitops.cluster.wait_for("secret", SYSTEM, name, |secret| secret["data"]["tls.key"].is_string());
    }
    // Sync the chart again, because the next test on this shared cluster expects Flux to manage these objects.
    flux::sync(&gitops, "covenant", &[vec![namespace(SYSTEM)], chart].concat());
    gitops.wait_for_webhook();
}

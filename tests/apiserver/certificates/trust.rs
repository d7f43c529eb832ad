//! Tests of the metric `covenant_certificate_trust`, which reports whether `caBundle` trusts the webhook's current
//! certificate.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};

use super::harness::Lab;
use super::tls::{authority, good};
use crate::installation::shipped;
use crate::support::{Finished as _, eventually};

/// Sets the `caBundle` of each of the three webhooks in the configuration.
fn bundles(lab: &Lab, bundles: [&str; 3]) {
    let patch: Vec<Value> = bundles
        .iter()
        .enumerate()
        .map(|(at, bundle)| {
            let path = format!("/webhooks/{at}/clientConfig/caBundle");
            json!({"op": "add", "path": path, "value": STANDARD.encode(bundle)})
        })
        .collect();
    let patch = Value::from(patch).to_string();
    lab.kubectl(&["patch", "validatingwebhookconfiguration", "covenant", "--type=json", "-p", &patch])
        .success();
}

/// Waits until `covenant_certificate_trust` reports `state`. Also asserts that the webhook is ready, because readiness must
/// not depend on that state.
#[track_caller]
fn until(lab: &Lab, state: &str) {
    eventually(state, || {
        let metric = format!("covenant_certificate_trust{{state=\"{state}\"}}");
        (lab.metric(&metric) > 0.5).then_some(())
    });
    assert_eq!(lab.health("/readyz").unwrap().0, 200);
}

#[track_caller]
fn until_logged(lab: &Lab, text: &str) {
    eventually(text, || lab.log("webhook").contains(text).then_some(()));
}

#[test]
fn the_metric_follows_the_registered_bundle() {
    let lab = Lab::new();
    let (ours, other) = (authority(), authority());
    lab.put_pair(&good(&ours));
    lab.start_webhook(&[]);
    lab.until_ready();
    until(&lab, "unregistered");
    lab.apply_configuration();
    until(&lab, "untrusted");
    let (ours, other) = (ours.cert_pem(), other.cert_pem());
    bundles(&lab, [&ours, &format!("{other}{ours}"), &ours]);
    until(&lab, "trusted");
    bundles(&lab, [&ours, &ours, &other]);
    until(&lab, "untrusted");
    until_logged(&lab, "does not trust the certificate in use");
}

/// This test temporarily revokes a permission on the shared control plane. That is safe because the certificate tests run
/// serially.
#[test]
#[ignore = "slow"]
fn a_webhook_that_may_not_read_the_configuration_is_ready_and_says_so() {
    let lab = Lab::new();
    let ours = authority();
    lab.put_pair(&good(&ours));
    lab.apply_configuration();
    let role = lab.kubectl(&["get", "clusterrole", "covenant-webhook", "-o", "json"]).success();
    let role: Value = serde_json::from_str(&role).unwrap();
    let rules: Vec<&Value> = role["rules"].as_array().unwrap().iter().collect();
    let less: Vec<&&Value> =
        rules.iter().filter(|rule| rule["resources"] != json!(["validatingwebhookconfigurations"])).collect();
    assert_eq!(less.len() + 1, rules.len());
    let patch = json!({"rules": less}).to_string();
    lab.kubectl(&["patch", "clusterrole", "covenant-webhook", "--type=merge", "-p", &patch]).success();
    let who = "--as=system:serviceaccount:covenant-system:covenant-webhook";
    let question = [
        "auth",
        "can-i",
        "get",
        "validatingwebhookconfigurations.admissionregistration.k8s.io/covenant",
        who,
    ];
    eventually("the right is gone", || (!lab.kubectl(&question).is_success()).then_some(()));
    lab.start_webhook(&[]);
    lab.until_ready();
    until(&lab, "unknown");
    until_logged(&lab, "the webhook's account may not get it; apply manifests/rbac");
    // Restore the permission. The webhook must recover without a restart.
    lab.kubectl(&["apply", "-k", &shipped("rbac")]).success();
    until(&lab, "untrusted");
}

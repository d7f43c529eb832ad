//! Tests of the metric `covenant_certificate_trust`, which reports whether `caBundle` trusts the webhook's current
//! certificate.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use harness::certificates::CertificateSetup;
use harness::certificates::tls::{authority, good};
use harness::installation::shipped;
use harness::{Finished as _, wait_until};
use serde_json::{Value, json};

/// Sets the `caBundle` of each of the three webhooks in the configuration.
fn bundles(setup: &CertificateSetup, bundles: [&str; 3]) {
    let patch: Vec<Value> = bundles
        .iter()
        .enumerate()
        .map(|(at, bundle)| {
            let path = format!("/webhooks/{at}/clientConfig/caBundle");
            json!({"op": "add", "path": path, "value": STANDARD.encode(bundle)})
        })
        .collect();
    let patch = Value::from(patch).to_string();
    setup
        .cluster
        .kubectl(&["patch", "validatingwebhookconfiguration", "covenant", "--type=json", "-p", &patch])
        .success();
}

/// Waits until `covenant_certificate_trust` reports `state`. Also asserts that the webhook is ready, because readiness must
/// not depend on that state.
#[track_caller]
fn until_trust_is(setup: &CertificateSetup, state: &str) {
    wait_until(state, || {
        let metric = format!("covenant_certificate_trust{{state=\"{state}\"}}");
        setup.metric(&metric) > 0.5
    });
    assert_eq!(setup.health("/readyz").unwrap().code, 200);
}

#[track_caller]
fn until_logged(setup: &CertificateSetup, text: &str) {
    wait_until(text, || setup.log("webhook").contains(text));
}

/// This test temporarily revokes a permission on the shared control plane. That is safe because the certificate tests run
/// serially.
#[test]
#[ignore = "slow"]
fn a_webhook_that_may_not_read_the_configuration_is_ready_and_says_so() {
    let setup = CertificateSetup::new();
    let ours = authority();
    setup.put_pair(&good(&ours));
    setup.apply_configuration();

    let role = setup.cluster.get("clusterrole", "", "covenant-webhook");
    let rules: Vec<&Value> = role["rules"].as_array().unwrap().iter().collect();
    let less: Vec<&&Value> =
        rules.iter().filter(|rule| rule["resources"] != json!(["validatingwebhookconfigurations"])).collect();
    assert_eq!(less.len() + 1, rules.len());
    setup.cluster.patch("clusterrole", "", "covenant-webhook", &json!({"rules": less}));

    let who = "--as=system:serviceaccount:covenant-system:covenant-webhook";
    let question = [
        "auth",
        "can-i",
        "get",
        "validatingwebhookconfigurations.admissionregistration.k8s.io/covenant",
        who,
    ];
    wait_until("the right is gone", || !setup.cluster.kubectl(&question).is_success());

    setup.start_webhook(&[]);
    setup.until_ready();
    until_trust_is(&setup, "unknown");
    until_logged(&setup, "the webhook's account may not get it; apply manifests/rbac");

    // Restore the permission. The webhook must recover without a restart.
    setup.cluster.kubectl(&["apply", "-k", &shipped("rbac")]).success();
    until_trust_is(&setup, "untrusted");
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn the_metric_follows_the_registered_bundle() {
        let setup = CertificateSetup::new();
        let (ours, other) = (authority(), authority());
        setup.put_pair(&good(&ours));
        setup.start_webhook(&[]);
        setup.until_ready();
        until_trust_is(&setup, "unregistered");
        setup.apply_configuration();
        until_trust_is(&setup, "untrusted");
        let (ours, other) = (ours.cert_pem(), other.cert_pem());
        bundles(&setup, [&ours, &format!("{other}{ours}"), &ours]);
        until_trust_is(&setup, "trusted");
        bundles(&setup, [&ours, &ours, &other]);
        until_trust_is(&setup, "untrusted");
        until_logged(&setup, "does not trust the certificate in use");
    }
}

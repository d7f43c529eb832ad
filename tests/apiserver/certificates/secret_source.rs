//! Tests of the webhook loading its certificate from a Secret, with only its production RBAC permissions.

use harness::certificates::tls::{authority, der, good};
use harness::certificates::{CertificateSetup, LEAF, SYSTEM};
use harness::installation::shipped;
use harness::{Finished as _, eventually, wait_until};
use serde_json::json;

#[test]
#[ignore = "slow"]
fn a_webhook_waits_for_its_secret_and_is_ready_when_it_is_filled() {
    let setup = CertificateSetup::new();
    setup.cluster.kubectl(&["-n", SYSTEM, "delete", "secret", LEAF]).success();
    setup.start_webhook(&[]);

    let readiness = setup.health("/readyz").unwrap();
    assert_eq!(readiness.code, 503);
    assert!(readiness.body.contains("[-]certificate failed: "), "{}", readiness.body);
    eventually("readiness reports the missing Secret", || {
        let text = setup.health("/readyz/certificate")?.body;
        text.contains("cannot read Secret \"covenant-system/covenant-webhook-tls\": it does not exist")
            .then_some(())
    });

    let ours = authority();
    assert!(setup.shown(&ours.cert_pem()).is_err(), "TLS must fail without a certificate");

    // Create the Secret from the manifests, in which it is empty.
    setup.cluster.kubectl(&["apply", "-k", &shipped("rbac/certificates")]).success();
    eventually("readiness reports the empty Secret", || {
        setup.health("/readyz/certificate")?.body.contains("holds no PEM certificate").then_some(())
    });

    let pair = good(&ours);
    setup.put_pair(&pair);
    setup.until_ready();
    assert_eq!(setup.shown(&ours.cert_pem()).unwrap(), der(&pair.cert_pem));

    let end = setup.metric("covenant_certificate_expiry_timestamp_seconds");
    assert!(end > 1_600_000_000.0, "{end}");
    assert_eq!(setup.health("/livez").unwrap().code, 200);
    let log = setup.log("webhook");
    assert!(!log.contains("cannot watch the certificate's Secret"), "the role allows the watch: {log}");
}

#[test]
fn new_key_pair_is_served_without_restart_or_key_leak() {
    let setup = CertificateSetup::new();
    let ours = authority();
    let pairs = [good(&ours), good(&ours), good(&ours)];
    setup.put_pair(&pairs[0]);
    setup.start_webhook(&[]);

    for pair in &pairs {
        setup.put_pair(pair);
        eventually("the new pair is served", || {
            (setup.shown(&ours.cert_pem()).ok()? == der(&pair.cert_pem)).then_some(())
        });
        setup.until_ready();
    }
    assert!((setup.metric("covenant_certificate_reloads_total{result=\"ok\"}") - 3.0).abs() < 0.1);

    let (log, readiness) = (setup.log("webhook"), setup.health("/readyz?verbose").unwrap().body);
    for pair in &pairs {
        let key = pair.key_pem.pem();
        let line = key.lines().nth(1).unwrap();
        let encoded = base64::Engine::encode(&base64::engine::general_purpose::STANDARD, key);
        for text in [&log, &readiness] {
            assert!(!text.contains(line), "a private key has leaked");
            assert!(!text.contains(&encoded), "a private key has leaked in base64");
        }
    }
}

#[test]
#[ignore = "slow"]
fn deleting_the_secret_keeps_the_current_key_pair() {
    let setup = CertificateSetup::new();
    let ours = authority();
    let pair = good(&ours);
    setup.put_pair(&pair);
    setup.start_webhook(&[]);
    setup.until_ready();

    setup.cluster.kubectl(&["-n", SYSTEM, "delete", "secret", LEAF]).success();
    let failed = "covenant_certificate_reloads_total{result=\"failed\"}";
    wait_until("its loss is noticed", || setup.metric(failed) > 0.5);
    assert_eq!(setup.shown(&ours.cert_pem()).unwrap(), der(&pair.cert_pem));
    assert_eq!(setup.health("/readyz").unwrap().code, 200);

    setup.cluster.kubectl(&["apply", "-k", &shipped("rbac/certificates")]).success();
    let next = good(&ours);
    setup.put_pair(&next);
    eventually("the next pair is served", || {
        (setup.shown(&ours.cert_pem()).ok()? == der(&next.cert_pem)).then_some(())
    });
    setup.patch_secret(LEAF, &json!({"data": null}));
}

//! Tests of installing Covenant with a self-managed CA, using the real binaries and manifests.

use std::time::Duration;

use harness::certificates::tls::{authority, good};
use harness::certificates::{AUTHORITY, CertificateSetup, LEAF, SYSTEM};
use harness::health::metric;
use harness::installation::shipped;
use harness::{Finished as _, eventually, wait_until};

#[test]
fn fresh_install_gets_a_certificate_and_fails_closed() {
    let setup = CertificateSetup::new();
    let before = setup.writes();
    setup.apply_configuration();
    setup.start_webhook(&[]);
    eventually("the webhook has read the empty Secret", || {
        setup.health("/readyz/certificate")?.body.contains("holds no PEM certificate").then_some(())
    });
    let port = setup.start_controller(&["--certificates=self-managed", "--leader-elect=false"]);
    setup.until_ready();
    assert!(
        setup.metric("covenant_certificate_reloads_total{result=\"failed\"}") < 0.5,
        "waiting is no failure"
    );
    setup.until_strict();
    let printed = setup.create_faulty().failure();
    assert!(printed.contains("spec.requiredKeys[0].envName"), "{printed}");
    wait_until("the bundle counts as right", || metric(port, "covenant_ca_bundle_in_sync") > 0.5);
    let bundle = setup.value(AUTHORITY, "ca.crt");
    assert_eq!(bundle, setup.value(AUTHORITY, "tls.crt"));
    for (found, _) in setup.entries() {
        assert_eq!(found, bundle);
    }
    setup.shown(&bundle).unwrap();
    assert_eq!(setup.value(LEAF, "ca.crt"), bundle);

    // Wait a while, then check that the idle controller made no writes beyond the initial setup.
    std::thread::sleep(Duration::from_secs(3));
    let after = setup.writes();
    let wrote = |what: &str| after.get(what).unwrap_or(&0) - before.get(what).unwrap_or(&0);
    assert_eq!(wrote(&format!("secrets/{AUTHORITY}")), 1);
    assert_eq!(wrote(&format!("secrets/{LEAF}")), 1);
    assert_eq!(wrote("validatingwebhookconfigurations/covenant"), 2, "the bundle, then failurePolicy");
    let log = setup.log("controller");
    assert!(!log.contains("PRIVATE KEY"), "the log has a private key");
    assert!(!log.contains("UFJJVkFURSBLRV"), "the log has a private key in base64");

    // A restarted controller must reuse the existing CA, certificate and configuration without writing to them.
    setup.kill("controller");
    setup.start_controller(&["--certificates=self-managed", "--leader-elect=false"]);
    wait_until("the controller has probed the webhook again", || {
        setup.log("controller").contains("certificates: SendCanary done")
    });
    std::thread::sleep(Duration::from_secs(1));
    let restarted = setup.writes();
    for what in [&format!("secrets/{AUTHORITY}"), &format!("secrets/{LEAF}")] {
        assert_eq!(restarted.get(what), after.get(what));
    }
    let configuration = "validatingwebhookconfigurations/covenant";
    assert_eq!(restarted.get(configuration), after.get(configuration));
}

#[test]
#[ignore = "slow"]
fn missing_objects_are_logged_and_picked_up_when_created() {
    let setup = CertificateSetup::new();
    setup.cluster.kubectl(&["-n", SYSTEM, "delete", "secret", AUTHORITY]).success();

    let port = setup.start_controller(&["--certificates=self-managed", "--leader-elect=false"]);
    for words in [
        "ValidatingWebhookConfiguration \\\"covenant\\\" does not exist",
        "Secret \\\"covenant-webhook-ca\\\" does not exist",
        "apply manifests/rbac/certificates",
    ] {
        wait_until(words, || setup.log("controller").contains(words));
    }
    assert!(metric(port, "covenant_ca_bundle_in_sync") < 0.5);

    setup.cluster.kubectl(&["apply", "-k", &shipped("rbac/certificates")]).success();
    wait_until("there is a certificate", || !setup.value(LEAF, "tls.crt").is_empty());
    setup.start_webhook(&[]);
    setup.until_ready();
    setup.apply_configuration();
    setup.until_strict();
}

/// Runs the commands from the section "Change the variant" of `docs/operate/certificates.md`.
#[test]
#[ignore = "slow"]
fn an_installation_with_files_becomes_self_managed() {
    let setup = CertificateSetup::new();
    setup.cluster.kubectl(&["-n", SYSTEM, "delete", "secret", LEAF]).success();
    let ours = authority();
    let (folder, pair) = (setup.cluster.folder(), good(&ours));
    let (certificate, key) = (folder.join("files.crt"), folder.join("files.key"));
    std::fs::write(&certificate, &pair.cert_pem).unwrap();
    std::fs::write(&key, pair.key_pem.pem()).unwrap();
    let (certificate, key) =
        (format!("--cert={}", certificate.display()), format!("--key={}", key.display()));
    setup.cluster.kubectl(&["-n", SYSTEM, "create", "secret", "tls", LEAF, &certificate, &key]).success();
    setup.start_webhook(&[]);
    setup.until_ready();
    let apply = ["apply", "-k", &shipped("rbac/certificates")];
    assert!(
        setup.cluster.kubectl(&apply).failure().contains("field is immutable"),
        "applying must fail until the old Secret is deleted"
    );

    setup.apply_configuration();
    setup.cluster.kubectl(&["delete", "validatingwebhookconfiguration", "covenant"]).success();
    let delete = ["-n", SYSTEM, "delete", "secret", AUTHORITY, LEAF, "--ignore-not-found"];
    setup.cluster.kubectl(&delete).success();
    setup.cluster.kubectl(&apply).success();
    setup.apply_configuration();
    setup.start_controller(&["--certificates=self-managed", "--leader-elect=false"]);
    setup.until_strict();
    setup.create_faulty().failure();
    setup.shown(&ours.cert_pem()).unwrap_err();
}

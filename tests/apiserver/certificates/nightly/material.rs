//! Puts twelve kinds of invalid key pair into the webhook's Secret. Each time, the webhook must keep its current pair, count
//! and log the failure once, and load the next valid pair.

use harness::certificates::CertificateSetup;
use harness::certificates::tls::{SERVICE_NAME, authority, der, good, leaf};
use harness::{eventually, wait_until};

/// The certificate and key to put in the Secret; `None` omits the entry.
type Material = (Option<String>, Option<String>);

fn kinds() -> Vec<(&'static str, Material)> {
    let ours = authority();
    let (one, other) = (good(&ours), good(&ours));
    let (cert, key) = (one.cert_pem.clone(), one.key_pem.pem().to_owned());
    let half = |text: &str| text.chars().take(text.len() / 2).collect::<String>();
    let of = |request| {
        let pair = ours.issue(request).unwrap();
        (Some(pair.cert_pem.clone()), Some(pair.key_pem.pem().to_owned()))
    };
    let rubbish = "-----BEGIN CERTIFICATE-----\nMIIBszCCAVmgAwIBAgIUAAAA\n-----END CERTIFICATE-----\n";
    vec![
        ("the key of another certificate", (Some(cert.clone()), Some(other.key_pem.pem().to_owned()))),
        ("an empty certificate", (Some(String::new()), Some(key.clone()))),
        ("an empty key", (Some(cert.clone()), Some(String::new()))),
        ("half a certificate", (Some(half(&cert)), Some(key.clone()))),
        ("half a key", (Some(cert.clone()), Some(half(&key)))),
        ("no certificate", (None, Some(key.clone()))),
        ("no key", (Some(cert.clone()), None)),
        ("a chain in the wrong order", (Some(format!("{}{cert}", ours.cert_pem())), Some(key.clone()))),
        ("an expired certificate", of(leaf(-50, -10).dns_name(SERVICE_NAME))),
        ("a certificate that is not valid yet", of(leaf(10, 50).dns_name(SERVICE_NAME))),
        ("a certificate for another name", of(leaf(-30, 30).dns_name("covenant-webhook.other.svc"))),
        ("what is no certificate", (Some(rubbish.to_owned()), Some(key))),
    ]
}

#[test]
#[ignore = "slow"]
fn invalid_key_pair_never_replaces_the_current_one() {
    let setup = CertificateSetup::new();
    let ours = authority();
    let mut current = good(&ours);
    setup.put_pair(&current);
    setup.start_webhook(&[]);
    setup.until_ready();

    let kinds = kinds();
    assert_eq!(kinds.len(), 12);
    let failed = || setup.metric("covenant_certificate_reloads_total{result=\"failed\"}");
    for (what, (certificate, key)) in kinds {
        let before = failed();
        setup.put(certificate.as_deref(), key.as_deref());
        wait_until(&format!("{what}: counted"), || failed() > before + 0.5);
        assert_eq!(setup.shown(&ours.cert_pem()).unwrap(), der(&current.cert_pem), "{what}");
        assert_eq!(setup.health("/readyz").unwrap().code, 200, "{what}");

        current = good(&ours);
        setup.put_pair(&current);
        eventually(&format!("after {what}: the next good pair"), || {
            (setup.shown(&ours.cert_pem()).ok()? == der(&current.cert_pem)).then_some(())
        });
    }

    let lines =
        setup.log("webhook").lines().filter(|line| line.contains("keeping the certificate in use")).count();
    assert_eq!(lines, 12, "one line for each");
    assert!((failed() - 12.0).abs() < 0.1);
}

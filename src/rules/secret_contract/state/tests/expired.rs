//! Tests the note for an expired certificate that no rule covers.

use super::*;

const PAST: &str = "2026-10-01T00:00:00Z";
const SOON: &str = "2026-10-20T00:00:00Z";
const LATE: &str = "2027-10-01T00:00:00Z";

fn self_signed_until(end: &str) -> String {
    let mut params = rcgen::CertificateParams::default();
    params.not_after = std::time::SystemTime::from(end.parse::<Timestamp>().unwrap()).into();
    params.self_signed(&rcgen::KeyPair::generate().unwrap()).unwrap().pem()
}

/// Evaluates a TLS Secret whose certificates end at these times.
fn with_ends(spec: Value, leaf: &str, cas: &[&str]) -> Report {
    let leaf = self_signed_until(leaf);
    let bundle: String = cas.iter().copied().map(self_signed_until).collect();
    let mut secret = secret(&[("tls.crt", leaf.as_bytes()), ("ca.crt", bundle.as_bytes())]);
    secret.type_ = "kubernetes.io/tls".into();
    evaluated(spec, Lookup::Found(secret))
}

#[test]
fn an_expired_ca_gets_a_note_and_is_never_a_violation() {
    for keys in [json!([]), json!([{"name": "tls.crt"}]), json!([{"name": "ca.crt"}])] {
        for is_strict in [false, true] {
            let spec = json!({"requiredKeys": keys, "policy": {"requirePlausibleValues": is_strict}});
            let report = with_ends(spec, LATE, &[PAST]);
            assert_eq!(reported(&report, Is::Ready).0, True, "{keys}, {is_strict}");
            let message = report.verdict(Is::KeysValid).unwrap().message();
            assert!(message.contains("the certificate in \"ca.crt\" has expired"), "{keys}: {message}");
        }
    }
}

#[test]
fn a_bundle_is_evaluated_again_when_its_last_ca_expires() {
    let report = with_ends(json!({}), LATE, &[PAST, SOON]);
    assert!(report.notes.is_empty(), "{:?}", report.notes);
    assert_eq!(report.next_change.unwrap().to_string(), "2026-10-20T00:00:00.000000001Z");
}

#[test]
fn an_expiry_that_is_a_violation_gets_no_note() {
    let spec = json!({"requiredKeys": [{"name": "tls.crt"}, {"name": "ca.crt", "minValidity": "1h"}],
        "policy": {"requirePlausibleValues": true}});
    let report = with_ends(spec, PAST, &[PAST]);
    assert_eq!((report.violations.len(), report.notes.len()), (2, 0));
}

//! Fuzzes the readers of the certificates in Secrets: that of the rules, and that of the webhook's own certificates.

use std::collections::BTreeMap;

use jiff::Timestamp;
use pem::Pem;

use super::tls;
use crate::fuzz::{check, samples};
use crate::pki::Certificate;
use crate::rules::facts::{SecretBytes, SecretFacts};

/// A TLS Secret that has `der` as its certificate, and also as its key.
fn tls_secret(der: &[u8]) -> SecretFacts {
    let block = |label: &str| SecretBytes::new(pem::encode(&Pem::new(label, der)).into_bytes());
    SecretFacts {
        name: "web".into(),
        uid: String::new(),
        resource_version: String::new(),
        type_: "kubernetes.io/tls".into(),
        annotations: BTreeMap::new(),
        terminating: false,
        immutable: false,
        owner_references: Vec::new(),
        data: [("tls.crt".to_owned(), block("CERTIFICATE")), ("tls.key".to_owned(), block("PRIVATE KEY"))]
            .into(),
    }
}

#[test]
fn a_mutated_certificate_has_the_same_expiry_for_each_reader() {
    let files = [samples("tests/assets/servers.crt"), samples("tests/assets/version-1.crt")].concat();
    let blocks = pem::parse_many(files.concat()).unwrap();
    let certificates: Vec<_> = blocks.into_iter().map(Pem::into_contents).collect();
    let now: Timestamp = "2033-01-01T00:00:00Z".parse().unwrap();
    check(1_000, &certificates, |der| {
        let secret = tls_secret(der);
        let text = secret.value("tls.crt").unwrap();
        let expiry = tls::earliest_expiry(text);
        assert!(Certificate::all_in(text).iter().all(|certificate| Some(certificate.not_after) == expiry));
        assert!(tls::dns_names(&secret).is_none() || expiry.is_some());
        // The key contains the certificate's public key, so only the expiry can be implausible.
        let is_expired = expiry.is_some_and(|expiry| expiry < now);
        assert_eq!(tls::evaluate(&secret, now).implausible.len(), usize::from(is_expired));
        expiry.is_some()
    });
}

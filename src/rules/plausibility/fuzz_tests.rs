//! Fuzzes the readers of the certificates and keys in Secrets: those of the rules, and that of the webhook's own certificates.

use std::collections::BTreeMap;

use jiff::Timestamp;
use pem::Pem;

use super::{frame, tls};
use crate::format;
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

/// A P-256 key with explicit parameters and without its public part, which belongs to none of the sample certificates.
const KEY: &str = "-----BEGIN PRIVATE KEY-----
MIIBMwIBADCCAQMGByqGSM49AgEwgfcCAQEwLAYHKoZIzj0BAQIhAP////8AAAAB
AAAAAAAAAAAAAAAA////////////////MFsEIP////8AAAABAAAAAAAAAAAAAAAA
///////////////8BCBaxjXYqjqT57PrvVV2mIa8ZR0GsMxTsPY7zjw+J9JgSwMV
AMSdNgiG5wSTamZ44ROdJreBn36QBEEEaxfR8uEsQkf4vOblY6RA8ncDfYEt6zOg
9KE5RdiYwpZP40Li/hp/m47n60p8D54WK84zV2sxXs7LtkBoN79R9QIhAP////8A
AAAA//////////+85vqtpxeehPO5ysL8YyVRAgEBBCcwJQIBAQQgBvxbqnhNEvQF
vvSxGFNaY2hLnH+EuNHSQkYLOG9f8+g=
-----END PRIVATE KEY-----
";

#[test]
fn a_mutated_file_that_is_solely_pem_of_the_right_kind_has_no_defect() {
    let files = [samples("tests/assets/version-1.crt"), vec![KEY.into()]].concat();
    check(2_000, &files, |text| {
        let mut secret = tls_secret(b"");
        for key in ["tls.crt", "tls.key"] {
            secret.data.insert(key.to_owned(), SecretBytes::new(text.to_vec()));
        }
        let defect = frame::defect(&secret, "tls.crt");
        if format::pem::is_valid(text) && tls::latest_expiry(text).is_some() {
            assert_eq!(defect, None);
        }
        assert!(defect.is_none() || !frame::has_lost_line_breaks(&secret, "tls.crt"));
        let key_defect = frame::defect(&secret, "tls.key");
        defect.is_none() || key_defect.is_none()
    });
}

#[test]
fn a_mutated_key_is_compared_with_one_certificate_alike_in_each_type_of_secret() {
    let key = rcgen::KeyPair::generate().unwrap();
    let certificate = rcgen::CertificateParams::default().self_signed(&key).unwrap().pem();
    check(1_000, &[pem::parse(KEY).unwrap().into_contents()], |der| {
        let mut secret = tls_secret(der);
        secret.data.insert("tls.crt".to_owned(), SecretBytes::new(certificate.clone().into_bytes()));
        let is_mismatched = tls::has_mismatched_key(&secret);
        secret.type_ = SecretFacts::DEFAULT_TYPE.into();
        assert_eq!(tls::has_mismatched_key(&secret), is_mismatched);
        !is_mismatched
    });
}

//! Checks the generated certificates with an independent parser.

use std::sync::Arc;

use jiff::SignedDuration;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier as _;
use rustls::pki_types::{ServerName, UnixTime};
use x509_parser::prelude::{FromDer, GeneralName, X509Certificate, parse_x509_pem};

use super::*;

fn noon() -> Timestamp {
    "2026-06-01T12:00:00Z".parse().unwrap()
}

fn later() -> Timestamp {
    noon() + SignedDuration::from_hours(24)
}

fn der(pem: &str) -> rustls::pki_types::CertificateDer<'static> {
    parse_x509_pem(pem.as_bytes()).unwrap().1.contents.into()
}

/// Verifies a server certificate like a TLS client that trusts only `authority`.
fn verify(authority: &Authority, pair: &Pair, name: &str, at: Timestamp) -> Result<(), rustls::Error> {
    let mut roots = rustls::RootCertStore::empty();
    roots.add(der(&authority.cert_pem())).unwrap();
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let verifier = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider).build().unwrap();
    let at = UnixTime::since_unix_epoch(std::time::Duration::from_secs(at.as_second().unsigned_abs()));
    let name = ServerName::try_from(name.to_owned()).unwrap();
    verifier.verify_server_cert(&der(&pair.cert_pem), &[], &name, &[], at).map(|_| ())
}

fn with_certificate(pem: &str, inspect: impl FnOnce(&X509Certificate<'_>)) {
    let (_, block) = parse_x509_pem(pem.as_bytes()).unwrap();
    let (_, certificate) = X509Certificate::from_der(&block.contents).unwrap();
    inspect(&certificate);
}

#[test]
fn serving_leaf_has_the_requested_names_usage_and_validity() {
    let authority = Authority::new("test-authority", noon(), later()).unwrap();
    let pair = authority
        .issue(
            LeafRequest::serving("server", noon(), later())
                .dns_name("covenant-webhook.covenant-system.svc")
                .dns_name("*.example.test")
                .ip_address([127, 0, 0, 1])
                .ip_address(std::net::Ipv6Addr::LOCALHOST),
        )
        .unwrap();

    assert!(pair.key_pem.pem().starts_with("-----BEGIN PRIVATE KEY-----"));
    with_certificate(&authority.cert_pem(), |root| {
        assert!(root.is_ca());
        with_certificate(&pair.cert_pem, |leaf| {
            assert!(!leaf.is_ca());
            let usage = leaf.extended_key_usage().unwrap().unwrap().value;
            assert!(usage.server_auth);
            assert!(!usage.client_auth);

            assert_eq!(leaf.validity().not_before.timestamp(), noon().as_second());
            assert_eq!(leaf.validity().not_after.timestamp(), later().as_second());

            let names = &leaf.subject_alternative_name().unwrap().unwrap().value.general_names;
            let localhost6 = std::net::Ipv6Addr::LOCALHOST.octets();
            assert_eq!(
                names,
                &[
                    GeneralName::DNSName("covenant-webhook.covenant-system.svc"),
                    GeneralName::DNSName("*.example.test"),
                    GeneralName::IPAddress(&[127, 0, 0, 1]),
                    GeneralName::IPAddress(&localhost6),
                ]
            );
        });
    });
}

#[test]
fn clients_accept_a_leaf_for_its_names_and_its_time_only() {
    let authority = Authority::new("test-authority", noon(), later()).unwrap();
    let end = noon() + SignedDuration::from_hours(1);
    let request =
        LeafRequest::serving("server", noon(), end).dns_name("localhost").ip_address([127, 0, 0, 1]);
    let pair = authority.issue(request).unwrap();

    verify(&authority, &pair, "localhost", noon()).unwrap();
    verify(&authority, &pair, "127.0.0.1", end).unwrap();

    assert!(verify(&authority, &pair, "server", noon()).is_err(), "the common name is no name to a client");
    assert!(verify(&authority, &pair, "localhost", noon() - SignedDuration::from_secs(1)).is_err(), "early");
    assert!(verify(&authority, &pair, "localhost", end + SignedDuration::from_secs(1)).is_err(), "late");

    let other = Authority::new("test-authority", noon(), later()).unwrap();
    assert!(
        verify(&other, &pair, "localhost", noon()).is_err(),
        "an authority of the same name is another one"
    );
}

#[test]
fn a_client_leaf_carries_user_and_groups() {
    let authority = Authority::new("test-authority", noon(), later()).unwrap();
    let request = LeafRequest::client("kubernetes-admin", noon(), later()).organization("system:masters");
    let pair = authority.issue(request).unwrap();
    with_certificate(&pair.cert_pem, |leaf| {
        let usage = leaf.extended_key_usage().unwrap().unwrap().value;
        assert!(usage.client_auth);
        assert!(!usage.server_auth);
        let text = leaf.subject().to_string();
        assert!(text.contains("CN=kubernetes-admin"), "{text}");
        assert!(text.contains("O=system:masters"), "{text}");
    });
}

#[test]
fn two_keys_and_serials_are_never_the_same() {
    let authority = Authority::new("test-authority", noon(), later()).unwrap();
    let issue = || authority.issue(LeafRequest::client("same", noon(), later())).unwrap();
    let (one, two) = (issue(), issue());
    assert_ne!(one.key_pem.pem(), two.key_pem.pem());
    with_certificate(&one.cert_pem, |one| {
        with_certificate(&two.cert_pem, |two| assert_ne!(one.raw_serial(), two.raw_serial()));
    });
}

#[test]
fn empty_validity_and_non_ascii_names_are_rejected() {
    let never = Authority::new("a", noon(), noon()).err().unwrap();
    assert!(never.to_string().contains("is not later than not_before"), "{never}");
    let authority = Authority::new("test-authority", noon(), later()).unwrap();
    let refused = authority.issue(LeafRequest::serving("s", noon(), later()).dns_name("böse.test"));
    let Err(error) = refused else { panic!("a name outside ASCII was accepted") };
    assert_eq!(error.to_string(), "certificate \"s\": \"böse.test\" is not a DNS name in ASCII");
}

#[test]
fn ca_loaded_from_pem_can_sign() {
    let made = Authority::new("test-authority", noon(), later()).unwrap();
    let kept = Authority::from_pem(made.cert_pem().as_bytes(), made.key_pem().pem().as_bytes()).unwrap();
    assert_eq!(kept.cert_pem(), made.cert_pem());
    let pair = kept.issue(LeafRequest::serving("server", noon(), later()).dns_name("localhost")).unwrap();
    verify(&made, &pair, "localhost", noon()).unwrap();
}

#[test]
fn invalid_ca_is_rejected_with_the_reason() {
    let authority = Authority::new("test-authority", noon(), later()).unwrap();
    let other = Authority::new("test-authority", noon(), later()).unwrap();
    let leaf =
        authority.issue(LeafRequest::serving("server", noon(), later()).dns_name("localhost")).unwrap();
    let (cert, key) = (authority.cert_pem(), authority.key_pem());
    for (cert, key, reason) in [
        ("", key.pem(), "there is no PEM certificate"),
        (&leaf.cert_pem, leaf.key_pem.pem(), "the certificate is not a CA certificate"),
        (&cert, "", "there is no PEM private key"),
        (&cert, other.key_pem().pem(), "the private key does not belong to the certificate"),
    ] {
        let Err(error) = Authority::from_pem(cert.as_bytes(), key.as_bytes()) else { panic!("{reason}") };
        assert_eq!(error.to_string(), format!("invalid CA: {reason}"));
    }
}

#[test]
fn each_ca_in_a_bundle_verifies_only_its_own_leaves() {
    let (one, two) =
        (Authority::new("same", noon(), later()).unwrap(), Authority::new("same", noon(), later()).unwrap());
    let text = format!("notes\n{}garbage\n{}", one.cert_pem(), two.cert_pem().replace('\n', "\r\n"));

    let bundle = Certificate::all_in(text.as_bytes());
    let texts: Vec<String> = bundle.iter().map(Certificate::pem).collect();
    assert_eq!(texts, [one.cert_pem(), two.cert_pem()], "one text for one certificate");

    let request = LeafRequest::serving("server", noon(), later()).dns_name("localhost");
    let pair = two.issue(request).unwrap();
    let places = Places { certificate: "crt".to_owned(), key: "key".to_owned() };
    let pair =
        ServingPair::from_pem(pair.cert_pem.as_bytes(), pair.key_pem.pem().as_bytes(), &places).unwrap();
    let vouch = |name: &str, at| -> Vec<bool> {
        bundle.iter().map(|one| one.vouches_for(pair.chain(), name, at)).collect()
    };

    assert_eq!(vouch("localhost", noon()), [false, true]);
    assert_eq!(vouch("elsewhere", noon()), [false, false]);
    assert_eq!(vouch("localhost", later() + SignedDuration::from_secs(1)), [false, false]);

    assert_eq!((bundle[0].not_before, bundle[0].not_after), (noon(), later()));
    assert!(bundle[0].may_sign);
    assert!(!format!("{pair:?}{bundle:?}").contains("PRIVATE"));

    assert!(pair.check("localhost", noon()).is_ok());
    let elsewhere = pair.check("elsewhere", noon()).unwrap_err();
    assert_eq!(elsewhere.to_string(), "the certificate in crt does not name elsewhere (subjectAltName)");
    let late = pair.check("localhost", later() + SignedDuration::from_secs(1)).unwrap_err();
    assert!(late.to_string().ends_with("which is not now"), "{late}");
}

#[test]
fn client_certificate_is_rejected_for_serving() {
    let authority = Authority::new("test-authority", noon(), later()).unwrap();
    let places = Places { certificate: "tls.crt".into(), key: "tls.key".into() };
    let check = |request: LeafRequest| {
        let pair = authority.issue(request.dns_name("web.svc")).unwrap();
        let pair =
            ServingPair::from_pem(pair.cert_pem.as_bytes(), pair.key_pem.pem().as_bytes(), &places).unwrap();
        pair.check("web.svc", noon())
    };
    assert_eq!(check(LeafRequest::serving("web", noon(), later())), Ok(()));
    let of_a_client = check(LeafRequest::client("web", noon(), later())).unwrap_err();
    assert_eq!(of_a_client.to_string(), "the certificate in tls.crt lacks the extended key usage serverAuth");
}

//! Fuzzes the verification of a server's certificate.

use std::time::Duration;

use rustls::client::danger::ServerCertVerifier as _;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};

use super::certificate::ServerVerifier;
use super::x509;
use crate::api::postgresql_instance::effective::SslMode;
use crate::controller::database::server::Endpoint;
use crate::fuzz::{check, samples};

#[test]
fn a_mutated_certificate_is_trusted_only_if_its_signed_part_is_intact() {
    let blocks = pem::parse_many(&samples("tests/assets/servers.crt")[0]).unwrap();
    let (ca, leaves) = blocks.split_first().unwrap();
    let leaves: Vec<_> = leaves.iter().map(|leaf| leaf.contents().to_vec()).collect();
    let endpoint = Endpoint {
        host: "db.example".to_owned(),
        address: None,
        port: 5432,
        ssl_mode: SslMode::VerifyFull,
        authorities: Some(pem::encode(ca)),
    };
    let algorithms = rustls::crypto::aws_lc_rs::default_provider().signature_verification_algorithms;
    let verifier = ServerVerifier::new(&endpoint, algorithms).unwrap();
    let host = ServerName::try_from("db.example").unwrap();
    let in_2033 = UnixTime::since_unix_epoch(Duration::from_secs(2_000_000_000));
    let is_trusted = |der: &[u8]| {
        let chain = [CertificateDer::from(der)];
        verifier.verify_server_cert(&chain[0], &chain, &host, &[], in_2033).is_ok()
    };
    let signed_part = |der: &[u8]| x509::parse(der).map(|parsed| parsed.tbs_certificate.as_ref().to_vec());
    assert!(leaves.iter().all(|leaf| is_trusted(leaf)));

    check(2_000, &leaves, |der| {
        let signed = signed_part(der);
        assert!(!is_trusted(der) || leaves.iter().any(|leaf| signed_part(leaf) == signed));
        signed.is_some()
    });
}

//! Checks the certificate of a server. The authority is checked once, then the host and the address on the same certificate.

use std::io;
use std::net::IpAddr;
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};

use super::{PgError, PgErrorKind};
use crate::api::postgresql_instance::effective::SslMode;
use crate::controller::database::provision::Endpoint;

/// Checks as much of a certificate as the mode asks for. A server must prove that it has the key in every mode.
#[derive(Debug)]
pub struct ServerVerifier {
    mode: SslMode<'static>,
    address: IpAddr,
    roots: RootCertStore,
    provider: Arc<CryptoProvider>,
}

impl ServerVerifier {
    /// Reads the trusted authorities of the endpoint.
    pub fn new(endpoint: &Endpoint, provider: &Arc<CryptoProvider>) -> Result<Self, PgError> {
        let mut roots = RootCertStore::empty();
        match &endpoint.authorities {
            None => roots.extend(webpki_roots::TLS_SERVER_ROOTS.iter().cloned()),
            Some(pem) => {
                for certificate in CertificateDer::pem_slice_iter(pem.as_bytes()) {
                    let certificate = certificate.map_err(|error| unreadable(&error.to_string()))?;
                    roots.add(certificate).map_err(|error| unreadable(&error.to_string()))?;
                }
                if roots.is_empty() {
                    return Err(unreadable("no certificate in PEM is in them"));
                }
            }
        }
        Ok(Self { mode: endpoint.ssl_mode, address: endpoint.address, roots, provider: Arc::clone(provider) })
    }
}

fn unreadable(why: &str) -> PgError {
    PgError::new(PgErrorKind::Certificate, &format!("the trusted authorities cannot be read: {why}"))
}

impl ServerCertVerifier for ServerVerifier {
    fn verify_server_cert(
        &self,
        leaf: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        host: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        if self.mode != SslMode::Require {
            let certificate = ParsedCertificate::try_from(leaf)?;
            let algorithms = self.provider.signature_verification_algorithms.all;
            verify_server_cert_signed_by_trust_anchor(&certificate, &self.roots, chain, now, algorithms)?;
            if self.mode != SslMode::VerifyCa {
                verify_server_name(&certificate, host)?;
                verify_server_name(&certificate, &self.address.to_canonical().into())?;
            }
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(
            message,
            certificate,
            signature,
            &self.provider.signature_verification_algorithms,
        )
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(
            message,
            certificate,
            signature,
            &self.provider.signature_verification_algorithms,
        )
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}

/// The names in a certificate, which rustls gives as `DnsName("db.example.com")` and `IpAddress(192.0.2.1)`.
fn plain(presented: &[String]) -> String {
    let names = presented.iter().filter_map(|name| name.split(['(', ')']).nth(1));
    let names: Vec<_> = names.map(|name| name.trim_matches('"')).collect();
    if names.is_empty() { "an empty list of names".to_owned() } else { names.join(", ") }
}

/// Why a TLS handshake failed, in words that do not change from try to try.
pub fn refusal(error: &io::Error) -> PgError {
    let Some(tls) = error.get_ref().and_then(|inner| inner.downcast_ref::<Error>()) else {
        return PgError::broken(PgErrorKind::Unreachable, error);
    };
    let Error::InvalidCertificate(why) = tls else {
        return PgError::new(PgErrorKind::NoTls, &format!("the TLS handshake failed: {tls}"));
    };
    let why = match why {
        CertificateError::UnknownIssuer => "was not signed by a trusted authority".to_owned(),
        CertificateError::Expired | CertificateError::ExpiredContext { .. } => "has expired".to_owned(),
        CertificateError::NotValidYet | CertificateError::NotValidYetContext { .. } => {
            "is not valid yet".to_owned()
        }
        CertificateError::NotValidForNameContext { expected, presented } => {
            format!("does not cover {}, only {}", expected.to_str(), plain(presented))
        }
        other => format!("is refused: {other}"),
    };
    PgError::new(PgErrorKind::Certificate, &format!("the server's certificate {why}"))
}

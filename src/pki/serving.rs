//! A serving certificate with its chain and private key. It is validated the same way whatever its source.

use std::fmt;
use std::sync::Arc;

use jiff::Timestamp;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::ParsedCertificate;
use rustls::sign::CertifiedKey;

use super::{Certificate, Error};

/// What the two halves of a pair are called in messages, such as two file names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Places {
    /// The source of the certificate.
    pub certificate: String,
    /// The source of the private key.
    pub key: String,
}

impl Error {
    /// `place` cannot be read, or is not there.
    pub fn unreadable(place: impl fmt::Display, reason: impl fmt::Display) -> Self {
        Self(format!("cannot read {place}: {reason}"))
    }

    /// There is no certificate in `place`.
    pub fn no_certificate(place: impl fmt::Display) -> Self {
        Self(format!("{place} holds no PEM certificate (BEGIN CERTIFICATE)"))
    }

    /// The certificate in `place` cannot be parsed.
    pub fn malformed(place: impl fmt::Display) -> Self {
        Self(format!("{place} holds a certificate that is not valid X.509"))
    }
}

/// A pair that can be served: key and certificate belong together.
#[derive(Clone)]
pub struct ServingPair {
    key: Arc<CertifiedKey>,
    /// Where the certificate was read, for messages.
    place: String,
    /// The first instant at which it is valid.
    pub not_before: Timestamp,
    /// The last instant at which it is valid.
    pub not_after: Timestamp,
    may_serve: bool,
}

impl ServingPair {
    /// The pair in two PEM texts. The first certificate is the leaf; others are its chain.
    pub fn from_pem(cert_pem: &[u8], key_pem: &[u8], places: &Places) -> Result<Self, Error> {
        let Places { certificate, key } = places;
        let no_certificate = || Error::no_certificate(certificate);
        let malformed = || Error::malformed(certificate);
        let chain: Result<Vec<CertificateDer<'static>>, _> =
            CertificateDer::pem_slice_iter(cert_pem).collect();
        let chain = chain.map_err(|_| no_certificate())?;
        let leaf = chain.first().ok_or_else(no_certificate)?;
        let Certificate { not_before, not_after, may_serve, .. } =
            Certificate::of(leaf).ok_or_else(malformed)?;
        let der = PrivateKeyDer::from_pem_slice(key_pem)
            .map_err(|_| Error(format!("{key} holds no PEM private key (PKCS#8, SEC1 or PKCS#1)")))?;
        let signing = rustls::crypto::aws_lc_rs::sign::any_supported_type(&der).map_err(|_| {
            Error(format!(
                "the private key in {key} is of a kind that is not supported (use ECDSA P-256 or RSA)"
            ))
        })?;
        let certified = CertifiedKey::new(chain, signing);
        certified.keys_match().map_err(|error| match error {
            rustls::Error::InconsistentKeys(_) => {
                Error(format!("the private key in {key} does not belong to the certificate in {certificate}"))
            }
            _ => malformed(),
        })?;
        Ok(Self { key: Arc::new(certified), place: certificate.clone(), not_before, not_after, may_serve })
    }

    /// Checks the certificate's name, key usage and validity at `now`. Does not verify the chain.
    pub fn check(&self, name: &str, now: Timestamp) -> Result<(), Error> {
        let Self { place, not_before, not_after, .. } = self;
        let refused = |problem: &str| Error(format!("the certificate in {place} {problem}"));
        let wrong_name = || refused(&format!("does not name {name} (subjectAltName)"));
        let leaf = self.key.end_entity_cert().map_err(|_| Error::malformed(place))?;
        let parsed = ParsedCertificate::try_from(leaf).map_err(|_| Error::malformed(place))?;
        let server_name = ServerName::try_from(name).map_err(|_| wrong_name())?;
        rustls::client::verify_server_name(&parsed, &server_name).map_err(|_| wrong_name())?;
        if !self.may_serve {
            return Err(refused("is not for a server (extended key usage serverAuth)"));
        }
        if now < self.not_before || now > self.not_after {
            return Err(refused(&format!("is valid from {not_before} to {not_after}, which is not now")));
        }
        Ok(())
    }

    /// What a TLS server needs of it.
    pub fn certified_key(&self) -> &Arc<CertifiedKey> {
        &self.key
    }

    /// The certificates, leaf first.
    pub fn chain(&self) -> &[CertificateDer<'static>] {
        &self.key.cert
    }

    /// Whether both present the same certificates.
    pub fn is_same(&self, other: &Self) -> bool {
        self.key.cert == other.key.cert
    }
}

/// Shows until when it is valid, and nothing of the key.
impl fmt::Debug for ServingPair {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("ServingPair").field("not_after", &self.not_after).finish_non_exhaustive()
    }
}

//! Verifies certificates that libpq accepts but webpki rejects: X.509 version 1, and those with the host name only in the
//! common name. The commands in the PostgreSQL manual create such certificates.

use std::fmt;
use std::net::IpAddr;

use rustls::pki_types::{CertificateDer, SignatureVerificationAlgorithm, SubjectPublicKeyInfoDer};
use webpki::RawPublicKeyEntity;
use x509_parser::prelude::{GeneralName, ParsedExtension, X509Certificate, X509Version};

type Algorithms<'a> = &'a [&'static dyn SignatureVerificationAlgorithm];

/// The maximum number of intermediate certificates to consider when building a chain.
const MAX_INTERMEDIATES: u32 = 6;

pub(crate) fn parse(der: &[u8]) -> Option<X509Certificate<'_>> {
    x509_parser::parse_x509_certificate(der).ok().map(|(_, certificate)| certificate)
}

/// Whether a certificate is valid at `now`, in seconds since 1970.
pub(crate) fn is_current(certificate: &X509Certificate<'_>, now: i64) -> bool {
    let validity = certificate.validity();
    (validity.not_before.timestamp()..=validity.not_after.timestamp()).contains(&now)
}

/// Whether `certificate` names `ca` as its issuer. This does not verify the signature.
pub(crate) fn names_issuer(certificate: &X509Certificate<'_>, ca: &X509Certificate<'_>) -> bool {
    certificate.issuer().as_raw() == ca.subject().as_raw()
}

/// Whether `signature` is a valid signature of `message` by `key`, under any of `algorithms`.
pub(crate) fn is_signed(
    key: &SubjectPublicKeyInfoDer<'_>,
    message: &[u8],
    signature: &[u8],
    algorithms: Algorithms<'_>,
) -> bool {
    RawPublicKeyEntity::try_from(key).is_ok_and(|key| {
        algorithms.iter().any(|algorithm| key.verify_signature(*algorithm, message, signature).is_ok())
    })
}

/// Whether there is a valid chain of signatures from `leaf` to one of `cas`. A CA with name constraints or an unknown
/// critical extension is not used, because this function cannot enforce those. The caller must check the dates of `leaf` and
/// `cas`.
pub(crate) fn has_unconstrained_path(
    leaf: &X509Certificate<'_>,
    chain: &[CertificateDer<'_>],
    cas: &[&CertificateDer<'_>],
    now: i64,
    algorithms: Algorithms<'_>,
) -> bool {
    let cas: Vec<_> = cas.iter().filter_map(|der| parse(der)).collect();
    let intermediates = chain.iter().zip(0..MAX_INTERMEDIATES).filter_map(|(der, _)| parse(der));
    let intermediates: Vec<_> = intermediates.filter(|ca| ca.is_ca() && is_current(ca, now)).collect();

    // Walk up from the leaf, one issuer at a time, until one of the trusted `cas` has signed the current certificate.
    let mut current = leaf;
    for depth in 0..=MAX_INTERMEDIATES {
        let has_issued = |ca: &&X509Certificate<'_>| {
            let signed = current.tbs_certificate.as_ref();
            let signature = &current.signature_value.data;
            names_issuer(current, ca)
                && may_issue(ca, depth)
                && is_signed(&ca.public_key().raw.into(), signed, signature, algorithms)
        };

        if cas.iter().any(|ca| has_issued(&ca)) {
            return true;
        }
        let Some(issuer) = intermediates.iter().find(has_issued) else { return false };
        current = issuer;
    }
    false
}

/// Whether `ca` may sign server certificates. Returns false for a CA that is restricted to certain names. `depth` is the
/// number of intermediate CAs between `ca` and the server's certificate.
fn may_issue(ca: &X509Certificate<'_>, depth: u32) -> bool {
    // A version 1 certificate has no extensions, so it cannot declare itself a CA.
    (ca.is_ca() || ca.version() == X509Version::V1)
        && ca.extensions().iter().all(|extension| match extension.parsed_extension() {
            ParsedExtension::BasicConstraints(basic) => {
                basic.path_len_constraint.is_none_or(|max| depth <= max)
            }
            ParsedExtension::KeyUsage(usage) => usage.key_cert_sign(),
            ParsedExtension::ExtendedKeyUsage(usage) => usage.server_auth,
            ParsedExtension::NameConstraints(_) | ParsedExtension::ParseError { .. } => false,
            _ => !extension.critical,
        })
}

/// The DNS names, IP addresses and common name in a certificate.
#[derive(Debug, Default)]
pub(crate) struct Names {
    dns: Vec<String>,
    addresses: Vec<IpAddr>,
    common: Option<String>,
}

impl Names {
    pub(crate) fn of(certificate: &X509Certificate<'_>) -> Self {
        // If the subject alternative names cannot be parsed, match nothing. Do not fall back to the common name.
        let Ok(alternative) = certificate.subject_alternative_name() else { return Self::default() };

        let common = certificate.subject().iter_common_name().next().and_then(|name| name.as_str().ok());
        let mut names = Self { common: common.map(str::to_owned), ..Self::default() };
        for name in alternative.iter().flat_map(|extension| &extension.value.general_names) {
            match *name {
                GeneralName::DNSName(name) => names.dns.push(name.to_owned()),
                GeneralName::IPAddress(bytes) => {
                    names.addresses.extend(<[u8; 4]>::try_from(bytes).ok().map(IpAddr::from));
                    names.addresses.extend(<[u8; 16]>::try_from(bytes).ok().map(IpAddr::from));
                }
                _ => {}
            }
        }
        names
    }

    /// Whether `host` matches through the common name. The common name is used only if the certificate has no subject
    /// alternative name of the same type as `host` (DNS name or IP address).
    pub(crate) fn uses_common_name(&self, host: &str) -> bool {
        let has_alternative =
            if host.parse::<IpAddr>().is_ok() { !self.addresses.is_empty() } else { !self.dns.is_empty() };
        !has_alternative && self.common.as_ref().is_some_and(|name| matches(name, host))
    }

    pub(crate) fn covers_host(&self, host: &str) -> bool {
        self.uses_common_name(host)
            || match host.parse() {
                Ok(address) => self.covers_address(address),
                Err(_) => self.dns.iter().any(|name| matches(name, host)),
            }
    }

    pub(crate) fn covers_address(&self, address: IpAddr) -> bool {
        self.addresses.contains(&address.to_canonical())
    }
}

impl fmt::Display for Names {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hosts = if self.dns.is_empty() { self.common.as_slice() } else { self.dns.as_slice() };
        let addresses = self.addresses.iter().map(IpAddr::to_string);
        // List at most six names, so that the rest of the error message is not truncated.
        let names: Vec<_> = hosts.iter().cloned().chain(addresses).take(6).collect();
        formatter.write_str(&if names.is_empty() {
            "an empty list of names".to_owned()
        } else {
            names.join(", ")
        })
    }
}

/// Whether `host` matches the certificate name `pattern`. A leading `*` matches exactly one DNS label.
fn matches(pattern: &str, host: &str) -> bool {
    if let Some(parent) = pattern.strip_prefix("*.")
        && let Some((_, host_parent)) = host.split_once('.')
    {
        // A wildcard never matches an IP address.
        return host.parse::<IpAddr>().is_err() && parent.eq_ignore_ascii_case(host_parent);
    }
    pattern.eq_ignore_ascii_case(host)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wildcard_covers_one_label() {
        assert!(matches("*.Example.com", "db.example.com"));
        assert!(!matches("*.example.com", "a.db.example.com"));
        assert!(!matches("*.example.com", "example.com"));
        assert!(!matches("*.0.0.1", "10.0.0.1"));
    }

    #[test]
    fn the_common_name_counts_only_without_alternative_names() {
        let common = Names { common: Some("db".to_owned()), ..Names::default() };
        assert!(common.covers_host("db"));
        assert!(!Names { dns: vec!["other".to_owned()], ..common }.covers_host("db"));
    }
}

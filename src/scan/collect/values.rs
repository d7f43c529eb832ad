//! Inspects the values of a Secret while they are in memory, and notes those that look wrong.

use jiff::Timestamp;

use super::registry;
use crate::rules::facts::SecretFacts;
use crate::rules::plausibility::{self, Implausible, frame, tls, wrapping};

/// The annotation prefix of argocd-vault-plugin, which replaces a Secret's placeholders at deploy time.
const VAULT_PLUGIN: &str = "avp.kubernetes.io/";

/// A possible problem with a Secret value. Whether it is reported can depend on how the Secret is used, and on the current
/// time.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Suspicion {
    Implausible(Implausible),
    /// The value has the form `${NAME}`, which Flux may substitute before applying it.
    Variable,
    /// The value contains certificates; this is the latest of their expiry times.
    Expires(Timestamp),
}

/// Inspects each value of a Secret, and returns (key, possible problem) pairs.
pub(super) fn inspect(secret: &SecretFacts) -> Vec<(String, Suspicion)> {
    let is_filled_in_later = secret.annotations.keys().any(|name| name.starts_with(VAULT_PLUGIN));
    let inspect =
        |key: &str, value: &[u8]| frame::defect(secret, key).or_else(|| plausibility::inspect(key, value));
    let of_value = |key: &str, value: &[u8]| {
        let implausible = match inspect(key, value) {
            Some(Implausible::Placeholder) if is_filled_in_later => return None,
            Some(Implausible::Placeholder) if value.starts_with(b"${") => return Some(Suspicion::Variable),
            Some(Implausible::Encrypted) => Implausible::Encrypted,
            _ if plausibility::is_encoded_twice(key, value) => Implausible::EncodedTwice,
            Some(implausible) => implausible,
            None if frame::has_lost_line_breaks(secret, key) => Implausible::OneLinePem,
            None if value.ends_with(b"\n-----END OPENSSH PRIVATE KEY-----") => Implausible::TruncatedSshKey,
            None if key != "tls.crt" && str::from_utf8(value).is_err() => Implausible::NotText,
            None if !is_certificate(key, value) => wrapping::inspect(key, value)?,
            None if is_filled_in_later => return None,
            None => match tls::latest_expiry(value) {
                Some(expiry) => return Some(Suspicion::Expires(expiry)),
                None => Implausible::Unparsable,
            },
        };
        Some(Suspicion::Implausible(implausible))
    };

    let mut suspicions: Vec<_> =
        secret.data.iter().filter_map(|(key, it)| Some((key.clone(), of_value(key, it.expose())?))).collect();
    if let Some((key, defect)) = registry::defect(secret) {
        suspicions.push((key.to_owned(), Suspicion::Implausible(defect)));
    }
    if tls::has_mismatched_key(secret) && frame::defect(secret, "tls.key").is_none() {
        suspicions.push(("tls.key".to_owned(), Suspicion::Implausible(Implausible::Mismatched)));
    }
    suspicions
}

/// Whether the value is supposed to be a certificate chain. An empty `tls.crt` is not: an operator will fill it in later.
fn is_certificate(key: &str, value: &[u8]) -> bool {
    let value = value.trim_ascii();
    let is_pem = value.starts_with(b"-----BEGIN CERTIFICATE-----") && value.contains(&b'\n');
    is_pem || key == "tls.crt" && !value.is_empty()
}

//! Warns about Secret values that look wrong, such as placeholders or expired certificates. No SecretContract is needed.

use std::collections::{BTreeMap, HashMap};

use jiff::Timestamp;

use super::users::{User, Way};
use super::{Content, Estate, Finding, ObjectRef, Presence, Row, ScanReason, SecretName};
use crate::go::quote::quote_bounded;
use crate::rules::facts::SecretFacts;
use crate::rules::finding::Severity;
use crate::rules::plausibility::{self, Implausible, tls};

/// The annotation prefix of argocd-vault-plugin, which replaces a Secret's placeholders at deploy time.
const VAULT_PLUGIN: &str = "avp.kubernetes.io/";

/// A possible problem with a Secret value. Whether it is reported can depend on how the Secret is used, and on the current
/// time.
#[derive(Clone, Copy, Debug)]
pub(super) enum Suspicion {
    Implausible(Implausible),
    /// The value has the form `${NAME}`, which Flux may substitute before applying it.
    Variable,
    /// The value contains certificates; this is the latest of their expiry times.
    Expires(Timestamp),
}

/// Inspects each value of a Secret, and returns (key, possible problem) pairs.
pub(super) fn inspect(secret: &SecretFacts) -> Vec<(String, Suspicion)> {
    let is_filled_in_later = secret.annotations.keys().any(|name| name.starts_with(VAULT_PLUGIN));
    let of_value = |key: &str, value: &[u8]| match plausibility::inspect(key, value) {
        Some(Implausible::Placeholder) if is_filled_in_later => None,
        Some(Implausible::Placeholder) if value.starts_with(b"${") => Some(Suspicion::Variable),
        Some(Implausible::Encrypted) => Some(Suspicion::Implausible(Implausible::Encrypted)),
        _ if plausibility::is_encoded_twice(key, value) => {
            Some(Suspicion::Implausible(Implausible::EncodedTwice))
        }
        Some(implausible) => Some(Suspicion::Implausible(implausible)),
        None if is_filled_in_later || !is_certificate(key, value) => None,
        None => Some(match tls::latest_expiry(value) {
            Some(expiry) => Suspicion::Expires(expiry),
            None => Suspicion::Implausible(Implausible::Unparsable),
        }),
    };
    let values = secret.data.iter().filter_map(|(key, it)| Some((key.clone(), of_value(key, it.expose())?)));
    let mismatch = ("tls.key".to_owned(), Suspicion::Implausible(Implausible::Mismatched));
    values.chain(tls::has_mismatched_key(secret).then_some(mismatch)).collect()
}

/// Whether the value is supposed to be a certificate chain. An empty `tls.crt` is not: an operator will fill it in later.
fn is_certificate(key: &str, value: &[u8]) -> bool {
    let value = value.trim_ascii();
    let is_pem = value.starts_with(b"-----BEGIN CERTIFICATE-----") && value.contains(&b'\n');
    is_pem || key == "tls.crt" && !value.is_empty()
}

impl Estate {
    /// Reports suspicious values in all Secrets of the scanned manifests, and in the cluster's Secrets that are referenced.
    pub(super) fn value_findings(&self, rows: &[Row<'_>]) -> Vec<Finding> {
        let used: HashMap<&SecretName, &Row<'_>> = rows.iter().map(|row| (row.secret, row)).collect();
        let stored = rows.iter().filter(|row| row.presence == Presence::Stored);
        let mut contents: BTreeMap<&SecretName, &Content> = self.given.iter().collect();
        contents.extend(stored.filter_map(|row| Some((row.secret, row.content?))));
        let mut findings = Vec::new();
        for (secret, content) in contents.into_iter().filter(|(_, content)| !content.suspicions.is_empty()) {
            let row = used.get(secret).copied();
            let Some(object) = self.object_to_edit(secret, row) else { continue };
            for (key, suspicion) in &content.suspicions {
                let Some((implausible, effect)) = self.confirm(*suspicion, key, row) else { continue };
                let summary =
                    format!("the key {} of {secret} {}{effect}", quote_bounded(key), implausible.error());
                let finding =
                    Finding::error(ScanReason::ImplausibleValue, object, summary, implausible.remedy());
                findings.push(finding.with_severity(Severity::Warning).about(secret, Some(key)));
            }
        }
        findings
    }

    /// Returns the object on which to report a suspicious value. Normally that is the Secret's manifest. A Secret read from
    /// the cluster has no manifest, so the first object that uses it is returned.
    fn object_to_edit<'a>(&'a self, secret: &SecretName, row: Option<&Row<'a>>) -> Option<&'a ObjectRef> {
        if let Some(row) = row.filter(|row| row.presence == Presence::Stored) {
            return row.users.first().map(|(user, _)| &user.object);
        }
        let makers = self.makers.of_secret(&secret.namespace, &secret.name).into_iter();
        makers.map(|maker| &maker.object).find(|it| it.kind == "Secret" && it.namespace == secret.namespace)
    }

    /// Returns the problem with a suspicious value, or `None` if it should not be reported. The string is extra text for the
    /// message, such as which workload is affected. It may be empty.
    fn confirm(
        &self,
        suspicion: Suspicion,
        key: &str,
        row: Option<&Row<'_>>,
    ) -> Option<(Implausible, String)> {
        let implausible = match suspicion {
            // Report a trailing line break only for an environment variable. Programs that read a file usually trim the line
            // break.
            Suspicion::Implausible(Implausible::LineBreak) => {
                let user = variable_user(row?, key)?;
                return Some((
                    Implausible::LineBreak,
                    format!(", and {} takes it as a variable", user.object),
                ));
            }
            // A manifest may be decrypted before it is applied. In the cluster, it is too late for that.
            Suspicion::Implausible(Implausible::Encrypted) if row?.presence != Presence::Stored => {
                return None;
            }
            Suspicion::Implausible(implausible) => implausible,
            Suspicion::Variable if self.settings.substitutes_variables => return None,
            Suspicion::Variable => Implausible::Placeholder,
            Suspicion::Expires(expiry) if self.settings.now? > expiry => Implausible::Expired,
            Suspicion::Expires(_) => return None,
        };
        Some((implausible, String::new()))
    }
}

/// The first object that uses `key` of the Secret as an environment variable.
fn variable_user<'a>(row: &Row<'a>, key: &str) -> Option<&'a User> {
    let found = row.users.iter().find(|(_, uses)| {
        uses.iter().any(|used| used.way == Way::Variable && used.key.as_ref().is_none_or(|it| it == key))
    });
    found.map(|(user, _)| *user)
}

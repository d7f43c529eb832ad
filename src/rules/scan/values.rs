//! Warnings about the values of Secrets, which need no contract.

use std::collections::{BTreeMap, HashMap};

use jiff::Timestamp;

use super::users::{User, Way};
use super::{Content, Estate, Finding, ObjectRef, Presence, Row, ScanReason, SecretName};
use crate::go::quote::quote_bounded;
use crate::rules::facts::SecretFacts;
use crate::rules::finding::Severity;
use crate::rules::plausibility::{self, Implausible, tls};

/// The prefix of the annotations with which argocd-vault-plugin fills in a Secret's placeholders.
const VAULT_PLUGIN: &str = "avp.kubernetes.io/";

/// What may be wrong with one value. Whether it is can depend on the users and on the time.
#[derive(Clone, Copy, Debug)]
pub(super) enum Suspicion {
    Implausible(Implausible),
    /// The value is `${NAME}`, which Flux may still substitute.
    Variable,
    /// The value has certificates, and the last of them expires then.
    Expires(Timestamp),
}

/// The suspicions about the values of a Secret, by key.
pub(super) fn inspect(secret: &SecretFacts) -> Vec<(String, Suspicion)> {
    let is_filled_in_later = secret.annotations.keys().any(|name| name.starts_with(VAULT_PLUGIN));
    let of_value = |key: &str, value: &[u8]| match plausibility::inspect(key, value) {
        Some(Implausible::Placeholder) if is_filled_in_later => None,
        Some(Implausible::Placeholder) if value.starts_with(b"${") => Some(Suspicion::Variable),
        // In a repository, ciphertext is what a value should be.
        Some(Implausible::Encrypted) => None,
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

/// Whether the value is meant to be a chain of certificates. An empty `tls.crt` waits for an operator to fill it in.
fn is_certificate(key: &str, value: &[u8]) -> bool {
    let value = value.trim_ascii();
    let is_pem = value.starts_with(b"-----BEGIN CERTIFICATE-----") && value.contains(&b'\n');
    is_pem || key == "tls.crt" && !value.is_empty()
}

impl Estate {
    /// Warns about all Secrets of the input, and about those of the cluster that are used.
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

    /// The Secret itself if its values come from the input, else its first user.
    fn object_to_edit<'a>(&'a self, secret: &SecretName, row: Option<&Row<'a>>) -> Option<&'a ObjectRef> {
        if let Some(row) = row.filter(|row| row.presence == Presence::Stored) {
            return row.users.first().map(|(user, _)| &user.object);
        }
        let makers = self.makers.of_secret(&secret.namespace, &secret.name).into_iter();
        makers.map(|maker| &maker.object).find(|it| it.kind == "Secret" && it.namespace == secret.namespace)
    }

    /// What is wrong with the value, if the suspicion holds, and who is affected where that is part of the finding.
    fn confirm(
        &self,
        suspicion: Suspicion,
        key: &str,
        row: Option<&Row<'_>>,
    ) -> Option<(Implausible, String)> {
        let implausible = match suspicion {
            // Programs that read a file usually trim it.
            Suspicion::Implausible(Implausible::LineBreak) => {
                let user = variable_user(row?, key)?;
                return Some((
                    Implausible::LineBreak,
                    format!(", and {} takes it as a variable", user.object),
                ));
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

/// The first user that takes the key as an environment variable.
fn variable_user<'a>(row: &Row<'a>, key: &str) -> Option<&'a User> {
    let found = row.users.iter().find(|(_, uses)| {
        uses.iter().any(|used| used.way == Way::Variable && used.key.as_ref().is_none_or(|it| it == key))
    });
    found.map(|(user, _)| *user)
}

//! Notes the values that applying a Secret's manifest would change in the cluster.

use crate::rules::facts::SecretFacts;
use crate::rules::finding::Severity;
use crate::rules::plausibility::{self, Implausible};
use crate::rules::scan::{Estate, Finding, ObjectRef, ScanReason, SecretName};
use crate::rules::text::listed;

/// The maximum number of keys listed in one message.
const MAX_LISTED: usize = 6;

pub(crate) const CHECK_FOR_RANDOM_VALUES: &str = "if that is not intended, check for a chart that generates a new value at \
    each upgrade. If the chart uses lookup, render it with --dry-run=server";
const DATABASE_KEEPS_PASSWORD: &str = "a database takes its password from there, but keeps the old one in its volume, so its \
    clients could not log in after a restart. Keep the value, or set the new one in the database too";

/// The keys that both versions of a Secret have, with different values.
pub(crate) fn changed_keys<'a>(stored: &SecretFacts, given: &'a SecretFacts) -> Vec<&'a str> {
    let is_changed = |key: &&str| stored.value(key).is_some_and(|value| Some(value) != given.value(key));
    given.data.keys().map(String::as_str).filter(is_changed).collect()
}

impl Estate {
    /// Compares the Secret `given` by `manifest` with its version in the cluster. Call this after the cluster's workloads have
    /// been added.
    pub(crate) fn compare_values(&mut self, manifest: &ObjectRef, given: &SecretFacts, stored: &SecretFacts) {
        let mut keys = changed_keys(stored, given);
        keys.retain(|key| !is_replaced_later(given, key));
        let Some(first) = keys.first().copied() else { return };
        let secret = SecretName::new(&manifest.namespace, &manifest.name);
        let is_password = keys.iter().any(|key| self.live.database_passwords.has_key(&secret, key));
        let remedy = if is_password { DATABASE_KEEPS_PASSWORD } else { CHECK_FOR_RANDOM_VALUES };
        let summary =
            format!("the value of {} would change in {secret}", listed(keys.into_iter(), MAX_LISTED));
        let finding = Finding::error(ScanReason::ValueChanges, manifest, summary, remedy);
        self.live.value_changes.push(finding.with_severity(Severity::Note).about(&secret, Some(first)));
    }
}

/// Whether a tool decrypts or substitutes the value before it is applied.
fn is_replaced_later(secret: &SecretFacts, key: &str) -> bool {
    let implausible = plausibility::inspect(key, secret.value(key).unwrap_or_default());
    matches!(implausible, Some(Implausible::Encrypted | Implausible::Placeholder))
}

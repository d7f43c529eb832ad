//! Compares a Secret's manifest with the Secret in the cluster.

use super::DatabasePasswords;
use crate::rules::facts::SecretFacts;
use crate::rules::plausibility::{self, Implausible};
use crate::rules::text::listed;
use crate::scan::{ObjectRef, SecretName};

/// The maximum number of keys listed in one message.
const MAX_LISTED: usize = 20;

const DATABASE_KEEPS_PASSWORD: &str = "a database container reads its initial password from this Secret, and keeps the \
    old one in its volume, so its clients could not log in after a restart. Keep the old value, or set the new \
    password in the database too";
const CHECK_FOR_RANDOM_VALUES: &str = "if that is not intended, check for a chart that generates a new value at \
    each upgrade. If the chart uses lookup, and Argo CD does not deploy it, render it with --dry-run=server";

/// The keys whose values would change if a Secret's manifest were applied.
#[derive(Debug)]
pub(crate) struct ValueChange {
    pub(crate) manifest: ObjectRef,
    pub(crate) keys: Vec<String>,
}

impl ValueChange {
    /// Compares the Secret `given` by `manifest` with its `stored` version. `None` if no value would change.
    pub(crate) fn between(manifest: &ObjectRef, given: &SecretFacts, stored: &SecretFacts) -> Option<Self> {
        let is_changed =
            |key: &&String| stored.value(key).is_some_and(|value| Some(value) != given.value(key));
        let keys = given.data.keys().filter(is_changed).filter(|key| !is_replaced_later(given, key));
        let keys: Vec<_> = keys.cloned().collect();
        (!keys.is_empty()).then(|| Self { manifest: manifest.clone(), keys })
    }

    pub(crate) fn secret(&self) -> SecretName {
        SecretName::new(&self.manifest.namespace, &self.manifest.name)
    }

    pub(crate) fn summary(&self) -> String {
        let keys = listed(self.keys.iter().map(String::as_str), MAX_LISTED);
        format!("the value of {keys} would change in {}", self.secret())
    }

    pub(crate) fn remedy(&self, passwords: &DatabasePasswords) -> &'static str {
        let secret = self.secret();
        let is_password = self.keys.iter().any(|key| passwords.has_key(&secret, key));
        if is_password { DATABASE_KEEPS_PASSWORD } else { CHECK_FOR_RANDOM_VALUES }
    }
}

/// Whether a tool decrypts or substitutes the value before it is applied.
fn is_replaced_later(secret: &SecretFacts, key: &str) -> bool {
    let implausible = plausibility::inspect(key, secret.value(key).unwrap_or_default());
    matches!(implausible, Some(Implausible::Encrypted | Implausible::Placeholder))
}

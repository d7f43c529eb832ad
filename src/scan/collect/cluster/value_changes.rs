//! Compares a Secret's manifest with the Secret in the cluster.

use crate::rules::facts::SecretFacts;
use crate::rules::plausibility::{self, Implausible};
use crate::scan::ObjectRef;

pub(crate) const CHECK_FOR_RANDOM_VALUES: &str = "if that is not intended, check for a chart that generates a new value at \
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
        let keys = changed_keys(stored, given).into_iter().filter(|key| !is_replaced_later(given, key));
        let keys: Vec<_> = keys.map(str::to_owned).collect();
        (!keys.is_empty()).then(|| Self { manifest: manifest.clone(), keys })
    }
}

/// The keys that both versions of a Secret have, with different values.
pub(crate) fn changed_keys<'a>(stored: &SecretFacts, given: &'a SecretFacts) -> Vec<&'a str> {
    let is_changed = |key: &&str| stored.value(key).is_some_and(|value| Some(value) != given.value(key));
    given.data.keys().map(String::as_str).filter(is_changed).collect()
}

/// Whether a tool decrypts or substitutes the value before it is applied.
fn is_replaced_later(secret: &SecretFacts, key: &str) -> bool {
    let implausible = plausibility::inspect(key, secret.value(key).unwrap_or_default());
    matches!(implausible, Some(Implausible::Encrypted | Implausible::Placeholder))
}

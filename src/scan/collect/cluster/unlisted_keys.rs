//! Finds the keys that a Secret has in the cluster because an earlier version of its manifest had them.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::rules::facts::SecretFacts;
use crate::scan::{keys_at, word_at};

/// The field managers that apply manifests, and leave the keys of `stringData` behind.
const APPLIERS: [&str; 7] = [
    "argocd-controller",
    "helm",
    "helm-controller",
    "kubectl",
    "kubectl-client-side-apply",
    "kubectl-create",
    "kubectl-replace",
];

/// The keys of a Secret that an operator or a person has written, according to its `metadata.managedFields`.
pub(crate) fn keys_of_others(managed_fields: &[Value]) -> BTreeSet<String> {
    let is_of_other = |entry: &&Value| word_at(entry, "/manager").is_none_or(|it| !APPLIERS.contains(&it));
    let fields = managed_fields
        .iter()
        .filter(is_of_other)
        .flat_map(|entry| keys_at(entry, "/fieldsV1/f:data").chain(keys_at(entry, "/fieldsV1/f:stringData")));
    fields.filter_map(|field| field.strip_prefix("f:")).map(str::to_owned).collect()
}

/// The keys of `stored` that are neither `given` by its manifest nor written by `others`.
pub(crate) fn unlisted_keys(
    given: &SecretFacts,
    stored: &SecretFacts,
    others: &BTreeSet<String>,
) -> Vec<String> {
    let is_unlisted = |key: &&String| !given.data.contains_key(*key) && !others.contains(*key);
    stored.data.keys().filter(is_unlisted).cloned().collect()
}

//! `KeyLeftBehind`: a key was removed from a Secret's manifest, and stays in the cluster.
//!
//! The API server moves `stringData` into `data`. A client that later removes a key from `stringData` finds nothing there.

use serde_json::{Map, Value, json};

use super::Scope;
use crate::format::shell;
use crate::rules::text::listed;
use crate::scan::collect::row::row_of;
use crate::scan::unknown::is_unknown;
use crate::scan::{Finding, ScanReason, SecretName};

/// The maximum number of keys in one message, and in its command.
const MAX_LISTED: usize = 6;

pub(super) fn check(&Scope { facts, rows, .. }: &Scope<'_>) -> Vec<Finding> {
    let note = |(secret, unlisted): (&SecretName, &Vec<String>)| {
        // Whatever else writes the Secret may need the keys.
        let (makers, _) = facts.makers_of(secret);
        let [maker] = makers.as_slice() else { return None };
        let has_all_keys = maker.keys.as_ref().is_some_and(|keys| !keys.iter().any(|key| is_unknown(key)));
        if maker.object.kind != "Secret" || !has_all_keys || facts.is_declared(secret) {
            return None;
        }

        let row = row_of(rows, secret);
        let is_taken =
            |key: &str| row.is_some_and(|row| row.uses().any(|used| used.key.as_deref() == Some(key)));
        let keys: Vec<_> =
            unlisted.iter().map(String::as_str).filter(|key| !is_taken(key)).take(MAX_LISTED).collect();
        let first = *keys.first()?;

        let summary = format!(
            "{secret} has {} in the cluster, but not in its manifest. Applying that does not remove a key that \
             stringData once set",
            listed(keys.iter().copied(), MAX_LISTED)
        );
        let removals: Map<_, _> = keys.iter().map(|key| ((*key).to_owned(), Value::Null)).collect();
        let remedy = format!(
            "if no program needs it, remove it: kubectl -n {} patch secret {} -p {}",
            shell::quote(&secret.namespace),
            shell::quote(&secret.name),
            shell::quote(&json!({"data": removals}).to_string())
        );
        Some(
            Finding::note(ScanReason::KeyLeftBehind, &maker.object, summary, &remedy)
                .about(secret, Some(first)),
        )
    };
    facts.cluster.unlisted_keys.iter().filter_map(note).collect()
}

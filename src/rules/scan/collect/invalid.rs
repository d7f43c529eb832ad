//! Sets aside the names and keys that no Secret can have. Such a text may be a pasted password, so only its position is kept.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::format::{dns_subdomain, secret_key};
use crate::rules::scan::makers::Maker;
use crate::rules::scan::pointer::find_strings;
use crate::rules::scan::{SecretName, Use, Way};

/// The marks with which common tools enclose a placeholder.
const DELIMITERS: [(&str, &str); 8] =
    [("{", "}"), ("$(", ")"), ("((", "))"), ("<", ">"), ("[", "]"), ("%", "%"), ("@", "@"), ("__", "__")];

/// A reference with an invalid name or key.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct InvalidText {
    /// A JSON pointer to the text.
    pub field: String,
    /// If only the key is invalid, its Secret.
    pub secret: Option<SecretName>,
    pub is_optional: bool,
}

/// Removes the invalid names and keys from the `references` of `object`.
pub(super) fn extract(object: &Value, references: &mut Vec<Use>) -> BTreeSet<InvalidText> {
    let mut invalid = BTreeSet::new();
    for used in references.extract_if(.., |used| is_invalid_name(&used.secret.name)) {
        invalid.insert(InvalidText {
            field: used.origin.name.into(),
            secret: None,
            is_optional: used.optional,
        });
    }
    let has_invalid_key =
        |used: &mut Use| used.way != Way::SubPath && used.key.as_deref().is_some_and(is_invalid_key);
    let by_key: BTreeMap<_, _> = references
        .extract_if(.., has_invalid_key)
        .filter_map(|mut used| Some((used.key.take()?, used)))
        .collect();
    if !by_key.is_empty() {
        for (field, key) in find_strings(object, &|text| by_key.contains_key(text)) {
            let Some(used) = by_key.get(key).filter(|_| field.ends_with("/key")) else { continue };
            invalid.insert(InvalidText {
                field,
                secret: Some(used.secret.clone()),
                is_optional: used.optional,
            });
        }
    }
    invalid
}

/// Removes the invalid keys from the Secrets of `makers`, so that no list of keys shows them.
pub(super) fn remove_keys(makers: &mut [Maker]) {
    for keys in makers.iter_mut().filter_map(|maker| maker.keys.as_mut()) {
        keys.retain(|key| !is_invalid_key(key));
    }
}

fn is_invalid_name(name: &str) -> bool {
    !dns_subdomain(name).is_empty() && !may_be_placeholder(name)
}

pub(crate) fn is_invalid_key(key: &str) -> bool {
    !key.is_empty() && !secret_key(key).is_empty() && !may_be_placeholder(key)
}

/// Whether a tool may replace or complete `text` before the manifest is applied.
fn may_be_placeholder(text: &str) -> bool {
    let encloses =
        |(start, end): &(&str, &str)| text.split_once(start).is_some_and(|(_, rest)| rest.contains(end));
    let is_variable = |word: &str| {
        word.starts_with('$') || word.len() > 1 && word.bytes().all(|it| it.is_ascii_uppercase())
    };
    // A chart renders `-db` from `{{ .Values.name }}-db` until its user sets that value.
    let lacks_a_part = text.starts_with(['-', '.']) || text.ends_with(['-', '.']);
    DELIMITERS.iter().any(encloses) || text.split(['-', '.', '_']).any(is_variable) || lacks_a_part
}

#[cfg(test)]
mod tests {
    use super::is_invalid_name;

    #[test]
    fn placeholders_are_told_from_invalid_names() {
        for name in [
            "mail",
            "${APP}",
            "db-$env",
            "{{ .name }}",
            "<name>",
            "db-ENV",
            "__name__",
            "%name%",
            "((name))",
            "-db",
        ] {
            assert!(!is_invalid_name(name), "{name}");
        }
        for name in ["Mail", "mail_login", "mail login", "pa$$word", "aHVudGVyMg==", "xKQ9zTw", "p@ssword!"] {
            assert!(is_invalid_name(name), "{name}");
        }
    }
}

//! Sets aside the names and keys that no Secret can have. Such a text may be a pasted password, so only its position is kept.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::api::raw;
use crate::format::{is_dns_subdomain, is_secret_key};
use crate::scan::makers::Maker;
use crate::scan::pointer::find_strings;
use crate::scan::{SecretName, Use, Way, word};

/// The marks with which common tools enclose a placeholder.
const DELIMITERS: [(&str, &str); 8] =
    [("{", "}"), ("$(", ")"), ("((", "))"), ("<", ">"), ("[", "]"), ("%", "%"), ("@", "@"), ("__", "__")];

/// A reference with an invalid name or key.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct InvalidText {
    /// A JSON pointer to the text.
    pub(crate) field: String,
    /// If only the key is invalid, its Secret.
    pub(crate) secret: Option<SecretName>,
    pub(crate) is_optional: bool,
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
    let by_name_and_key: BTreeMap<_, _> = references
        .extract_if(.., has_invalid_key)
        .filter_map(|mut used| Some(((used.secret.name.clone(), used.key.take()?), used)))
        .collect();
    if by_name_and_key.is_empty() {
        return invalid;
    }

    for (field, key) in find_strings(object, &is_invalid_key) {
        let source = source_of_key(object, &field);
        let Some(name) = word(source, "secretName").or_else(|| word(source, "name")) else { continue };
        let Some(used) = by_name_and_key.get(&(name.to_owned(), key.to_owned())) else { continue };
        let is_optional = raw::flag(source, "optional") == Some(true);
        invalid.insert(InvalidText { field, secret: Some(used.secret.clone()), is_optional });
    }
    invalid
}

/// If `field` is the key in a `secretKeyRef` or in an item of a volume, returns the map that names its Secret.
fn source_of_key<'a>(object: &'a Value, field: &str) -> Option<&'a Value> {
    let parent = field.strip_suffix("/key")?;
    let source = parent.rsplit_once("/items/").map_or(parent, |(source, _)| source);
    if !source.ends_with("/secretKeyRef") && !source.ends_with("/secret") {
        return None;
    }
    object.pointer(source)
}

/// Removes the invalid keys from the Secrets of `makers`, so that no list of keys shows them.
pub(super) fn remove_keys(makers: &mut [Maker]) {
    for keys in makers.iter_mut().filter_map(|maker| maker.keys.as_mut()) {
        keys.retain(|key| !is_invalid_key(key));
    }
}

fn is_invalid_name(name: &str) -> bool {
    !is_dns_subdomain(name) && !may_be_placeholder(name)
}

pub(crate) fn is_invalid_key(key: &str) -> bool {
    !key.is_empty() && !is_secret_key(key) && !may_be_placeholder(key)
}

/// Whether a tool may replace or complete `text` before the manifest is applied.
fn may_be_placeholder(text: &str) -> bool {
    let encloses =
        |(start, end): &(&str, &str)| text.split_once(start).is_some_and(|(_, rest)| rest.contains(end));
    // Scripts put any marks around a word in capitals, or none.
    let is_in_capitals = |part: &str| {
        part.bytes().filter(u8::is_ascii_uppercase).count() > 1
            && !part.bytes().any(|it| it.is_ascii_lowercase())
    };
    let has_variable = text.split(['-', '.', '_']).any(|part| part.starts_with('$'))
        || text.split(|letter: char| !letter.is_ascii_alphanumeric()).any(is_in_capitals);
    // A chart renders `-db` from `{{ .Values.name }}-db` until its user sets that value.
    let lacks_a_part = text.starts_with(['-', '.']) || text.ends_with(['-', '.']);
    DELIMITERS.iter().any(encloses) || has_variable || lacks_a_part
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
            "db-ENV2",
            "db$SUFFIX",
            "db-#ENV#",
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

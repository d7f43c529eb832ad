//! Finds which keys a Secret reference asks for, by looking at the fields next to the Secret's name.

use serde_json::{Map, Value};

use super::grammar::{Field, KEY_FIELDS, Shape, normalize};
use crate::format::is_secret_key;
use crate::scan::step;

/// A Secret key, and the JSON pointer to it, relative to the map that holds the reference.
pub(super) type Key<'a> = (&'a str, String);

/// The keys named in a reference of the form `{name: ..., key: ...}`.
pub(super) fn of_map(map: &Map<String, Value>) -> Vec<Key<'_>> {
    collect(map, |field| KEY_FIELDS.contains(&field), true)
}

/// Finds the Secret keys that a reference asks for. `field` holds the Secret's name, and the keys are in neighbouring
/// fields, as in `{secretName: db, key: password}`.
pub(super) fn beside<'a>(field: Field<'_>, siblings: &'a Map<String, Value>, is_sure: bool) -> Vec<Key<'a>> {
    // Return no keys if the map names a second Secret, because a key could then belong to either one.
    let is_reference = |(name, value): &(&String, &Value)| {
        let name = normalize(name);
        let other = Field { name: &name, ..field };
        value.as_str().is_some_and(|text| !text.is_empty())
            && !name.ends_with("key")
            && other.rule(|shape| shape == Shape::Text).is_some()
    };
    let is_alone = siblings.iter().filter(is_reference).count() == 1;

    let is_key = |name: &str| match name {
        // A field called `key` names a Secret key only next to `*secretName` or `*secretRef`. In Helm charts, a `key` next
        // to `existingSecret` holds the secret value itself.
        "key" => is_sure && field.is_any(&["*secretname", "*secretref"]),
        "secretkey" => is_sure && field.name == "secretname" && siblings.len() == 2,
        _ if name.starts_with("existingsecret") => {
            // `existingSecretAdminKey` belongs to `existingSecret` or `existingSecretAdmin`, but not to `existingSecretUser`.
            let stem = field.name.strip_suffix("name").unwrap_or(field.name);
            stem.starts_with("existingsecret") && name.starts_with(stem) && name.ends_with("key")
        }
        _ => is_sure && KEY_FIELDS.contains(&name),
    };

    if is_alone { collect(siblings, is_key, is_sure) } else { Vec::new() }
}

/// Collects the string values of the fields that `is_key` accepts. `with_lists` also collects `items[].key` and
/// `secretKeys.*`.
fn collect(map: &Map<String, Value>, is_key: impl Fn(&str) -> bool, with_lists: bool) -> Vec<Key<'_>> {
    let mut keys = Vec::new();
    for (name, value) in map {
        match (name.as_str(), value) {
            (_, Value::String(key)) if is_key(&normalize(name)) => keys.push((key.as_str(), step(name))),
            ("items", Value::Array(items)) if with_lists => {
                let key = |(at, item)| Some((Value::get(item, "key")?.as_str()?, format!("/items/{at}/key")));
                keys.extend(items.iter().enumerate().filter_map(key));
            }
            ("secretKeys", Value::Object(fields)) if with_lists => {
                let path = |name| format!("/secretKeys{}", step(name));
                keys.extend(fields.iter().filter_map(|(name, key)| Some((key.as_str()?, path(name)))));
            }
            _ => {}
        }
    }

    keys.retain(|(key, _)| is_secret_key(key));
    keys
}

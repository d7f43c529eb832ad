//! Strategic merge patches, as kustomize applies them.

use std::collections::{HashMap, HashSet};

use crate::cli::input::yaml::Node;

const DIRECTIVE: &str = "$patch";

/// A merge error. Holds the part of the patch that caused it: a value of the wrong type, or an unknown `$patch` directive.
pub(crate) struct Mismatch<'a>(pub &'a Node);

/// Returns the key by which the items of the list `field` are merged in a built-in kind. `None` means that a patch replaces
/// the whole list.
fn merge_key(kind: &str, field: &str) -> Option<&'static str> {
    match (kind, field) {
        ("ServiceAccount", "imagePullSecrets")
        | ("NetworkPolicy" | "Endpoints" | "EndpointSlice", "ports") => None,
        ("ServiceAccount", "secrets")
        | (
            _,
            "containers"
            | "initContainers"
            | "ephemeralContainers"
            | "env"
            | "volumes"
            | "imagePullSecrets"
            | "webhooks",
        ) => Some("name"),
        (_, "volumeMounts") => Some("mountPath"),
        (_, "volumeDevices") => Some("devicePath"),
        (_, "hostAliases") => Some("ip"),
        ("Service", "ports") => Some("port"),
        (_, "ports") => Some("containerPort"),
        _ => None,
    }
}

/// Applies a strategic merge patch to `object`. Returns `None` if the patch deletes the object.
///
/// For a built-in kind, pass the kind's name as `built_in`. For a custom resource, pass `None`: lists are then replaced
/// instead of merged.
pub(crate) fn merge<'a>(
    object: &Node,
    patch: &'a Node,
    built_in: Option<&str>,
) -> Result<Option<Node>, Mismatch<'a>> {
    value(Some(object), patch, built_in, "")
}

fn value<'a>(
    old: Option<&Node>,
    patch: &'a Node,
    kind: Option<&str>,
    field: &str,
) -> Result<Option<Node>, Mismatch<'a>> {
    let old = old.filter(|old| !old.is_null());
    if patch.is_null() {
        Ok(None)
    } else if old.is_some_and(|old| old.is_map() != patch.is_map() || old.is_list() != patch.is_list()) {
        Err(Mismatch(patch))
    } else if patch.is_map() {
        map(old, patch, kind)
    } else if patch.is_list()
        && let Some(key) = kind.and_then(|kind| merge_key(kind, field))
    {
        list(old, patch, kind, key)
    } else {
        Ok(Some(patch.clone()))
    }
}

fn map<'a>(old: Option<&Node>, patch: &'a Node, kind: Option<&str>) -> Result<Option<Node>, Mismatch<'a>> {
    let old = match patch.text_at(&[DIRECTIVE]) {
        "" | "merge" => old,
        "replace" => None,
        "delete" => return Ok(None),
        _ => return Err(Mismatch(patch.nearest([DIRECTIVE]))),
    };

    let untouched = old.map_or_default(Node::entries).iter().filter(|(key, _)| patch.get(key).is_none());
    let mut entries: Vec<_> = untouched.cloned().collect();
    for (key, change) in patch.entries().iter().filter(|(key, _)| **key != *DIRECTIVE) {
        let merged = value(old.and_then(|old| old.get(key)), change, kind, key)?;
        entries.extend(merged.map(|merged| (key.clone(), merged)));
    }
    Ok(Some(old.unwrap_or(patch).with_entries(entries)))
}

/// Merges two lists, matching their items by the field `key`. The result has the patched items first, then the remaining
/// ones.
fn list<'a>(
    old: Option<&Node>,
    patch: &'a Node,
    kind: Option<&str>,
    key: &str,
) -> Result<Option<Node>, Mismatch<'a>> {
    let is_directive = |item: &&Node| item.entries().len() == 1 && item.get(DIRECTIVE).is_some();
    let old = match patch.items().iter().find(is_directive).map(|item| item.text_at(&[DIRECTIVE])) {
        Some("delete") => return Ok(None),
        Some("replace") => None,
        _ => old,
    };

    let old_items = old.map_or_default(Node::items);
    let key_of = |item: &Node| item.get(key).and_then(Node::scalar);
    let by_key: HashMap<_, _> =
        old_items.iter().rev().filter_map(|item| Some((key_of(item)?, item))).collect();

    let mut items = Vec::new();
    let mut patched = HashSet::new();
    for change in patch.items().iter().filter(|item| !is_directive(item)) {
        let name = key_of(change);
        // If several items of the patch have the same key, use only the first.
        if name.as_ref().is_none_or(|name| patched.insert(name.clone())) {
            match name.and_then(|name| by_key.get(&name).copied()) {
                // Unlike kubectl, kustomize keeps the old item when an item of the patch asks to replace it.
                Some(old) if change.text_at(&[DIRECTIVE]) == "replace" => items.push(old.clone()),
                old => items.extend(value(old, change, kind, "")?),
            }
        }
    }

    let untouched = old_items.iter().filter(|item| key_of(item).is_none_or(|name| !patched.contains(&name)));
    Ok(Some(old.unwrap_or(patch).with_items(items.into_iter().chain(untouched.cloned()))))
}

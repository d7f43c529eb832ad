//! Reads fields of Kubernetes objects that are held as untyped JSON.

use serde::Deserialize as _;
use serde_json::Value;

use crate::api::conditions::Condition;
pub(crate) use crate::api::raw::{generation, is_deleting, name_of, namespace_of, resource_version, uid};
use crate::scan::value_at;

/// The string at a JSON pointer; empty if there is none.
pub(crate) fn text_at<'a>(value: &'a Value, pointer: &str) -> &'a str {
    value_at(value, pointer).and_then(Value::as_str).unwrap_or_default()
}

/// The value of the annotation `name`, even if it is empty.
pub(crate) fn annotation<'a>(object: &'a Value, name: &str) -> Option<&'a Value> {
    object.pointer("/metadata/annotations")?.get(name)
}

/// Parses `status.conditions` of any object. Empty if the field is missing or malformed.
pub(crate) fn conditions(object: &Value) -> Vec<Condition> {
    object.pointer("/status/conditions").and_then(|list| Vec::deserialize(list).ok()).unwrap_or_default()
}

//! Reads fields of Kubernetes objects that are held as untyped JSON.

use serde::Deserialize as _;
use serde_json::Value;

use crate::api::conditions::Condition;

/// The string at a JSON pointer; empty if there is none.
pub fn text_at<'a>(value: &'a Value, pointer: &str) -> &'a str {
    value.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}

pub fn name_of(object: &Value) -> &str {
    text_at(object, "/metadata/name")
}

/// Empty for a cluster-scoped object.
pub fn namespace_of(object: &Value) -> &str {
    text_at(object, "/metadata/namespace")
}

pub fn uid(object: &Value) -> &str {
    text_at(object, "/metadata/uid")
}

pub fn resource_version(object: &Value) -> &str {
    text_at(object, "/metadata/resourceVersion")
}

pub fn generation(object: &Value) -> Option<i64> {
    object.pointer("/metadata/generation")?.as_i64()
}

/// The value of the annotation `name`, even if it is empty.
pub fn annotation<'a>(object: &'a Value, name: &str) -> Option<&'a Value> {
    object.pointer("/metadata/annotations")?.get(name)
}

/// Whether the object's deletion has begun.
pub fn is_deleting(object: &Value) -> bool {
    !text_at(object, "/metadata/deletionTimestamp").is_empty()
}

/// Parses `status.conditions` of any object. Empty if the field is missing or malformed.
pub fn conditions(object: &Value) -> Vec<Condition> {
    object.pointer("/status/conditions").and_then(|list| Vec::deserialize(list).ok()).unwrap_or_default()
}

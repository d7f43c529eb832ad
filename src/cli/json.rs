//! Reads fields of Kubernetes objects that are held as untyped JSON.

use serde::Deserialize as _;
use serde_json::Value;

use crate::api::conditions::Condition;

/// The string at a JSON pointer; empty if there is none.
pub fn text_at<'a>(value: &'a Value, pointer: &str) -> &'a str {
    value.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}

/// Parses `status.conditions` of any object. Empty if the field is missing or malformed.
pub fn conditions(object: &Value) -> Vec<Condition> {
    object.pointer("/status/conditions").and_then(|list| Vec::deserialize(list).ok()).unwrap_or_default()
}

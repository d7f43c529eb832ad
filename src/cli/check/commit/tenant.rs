//! Separates the fields of a Tenant that shape its Secret from those that do not.

use serde_json::Value;

use crate::api::conditions::{ConditionStatus, READY};
use crate::cli::json::conditions;

/// The fields that change neither the keys, the values nor the age of the Secret, each as its parent and its name.
/// `rotation.every` changes the age, and a contract may read the age from any annotation.
const UNRELATED: [(&str, &str); 5] = [
    ("/spec", "extensions"),
    ("/spec", "grants"),
    ("/spec/delivery", "labels"),
    ("/spec/rotation", "minOverlap"),
    ("/spec/rotation", "maxOverlap"),
];

/// A copy of `tenant` with only the fields that shape its Secret.
pub(super) fn shaping_fields(tenant: &Value) -> Value {
    let mut tenant = tenant.clone();
    for (parent, name) in UNRELATED {
        if let Some(Value::Object(fields)) = tenant.pointer_mut(parent) {
            fields.remove(name);
        }
    }
    tenant
}

/// Whether `manifest` adds or removes `rotation`, which changes the user name even if it has no fields.
pub(super) fn switches_logins(manifest: &Value, stored: &Value) -> bool {
    let rotates = |tenant: &Value| tenant.pointer("/spec/rotation").is_some_and(Value::is_object);
    rotates(manifest) != rotates(stored)
}

/// Whether the stored Tenant reports a failure. Any edit may then be the repair that lets its Secret be written.
pub(super) fn is_failing(stored: &Value) -> bool {
    conditions(stored).iter().any(|it| it.type_ == READY && it.status == ConditionStatus::False)
}

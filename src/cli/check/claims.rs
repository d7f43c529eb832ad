//! Predicts how an Instance, Database or Tenant of the input is stored once it is applied.

use serde_json::Value;

use crate::api::{Kind, crd, raw};

/// Returns `manifest` as the API server would store it, with its namespace set. If the manifest has no UID or no status,
/// that field is copied from `previous`, the object's earlier version.
pub(crate) fn as_stored(kind: Kind, manifest: &Value, previous: Option<&Value>, namespace: &str) -> Value {
    let mut object = manifest.as_object().cloned().unwrap_or_default();
    let recorded = raw::field(Some(manifest), "status").filter(|status| **status != crd::default_status());
    if let Some(status) = recorded.or(raw::field(previous, "status")) {
        object.insert("status".to_owned(), status.clone());
    }

    if let Some(Value::Object(metadata)) = object.get_mut("metadata") {
        if kind.namespaced() {
            metadata.insert("namespace".to_owned(), namespace.into());
        } else {
            // Kustomize and the build of an Application set a namespace on every custom kind. The API server drops it.
            metadata.remove("namespace");
        }
    }

    let mut object = Value::Object(object);
    keep_uid(&mut object, previous);
    object
}

/// Returns the Database `stored` after `manifest` is applied to it. It keeps what decides whether a Tenant can have it.
pub(crate) fn applied_to_database(manifest: &Value, stored: &Value) -> Value {
    let mut database = as_stored(Kind::PostgreSQLDatabase, manifest, Some(stored), "");
    keep_binding(&mut database, Some(stored));
    keep(&mut database, Some(stored), "metadata", "deletionTimestamp");

    // One of the annotations marks a Database for a drop.
    keep(&mut database, Some(stored), "metadata", "annotations");
    if let Some(Value::Object(annotations)) = database.pointer_mut("/metadata/annotations")
        && let Some(Value::Object(stored)) = stored.pointer("/metadata/annotations")
    {
        for (name, value) in stored {
            annotations.entry(name).or_insert_with(|| value.clone());
        }
    }
    database
}

/// Copies `spec.tenantRef` from the cluster's version of a Database. The controller sets that field, so applying a manifest
/// that lacks it does not remove it.
pub(crate) fn keep_binding(database: &mut Value, stored: Option<&Value>) {
    keep(database, stored, "spec", "tenantRef");
}

/// Copies the UID, by which a Database refers to its Tenant.
pub(crate) fn keep_uid(object: &mut Value, stored: Option<&Value>) {
    keep(object, stored, "metadata", "uid");
}

/// Copies the field `parent.field` from `stored`, unless `object` has it.
fn keep(object: &mut Value, stored: Option<&Value>, parent: &str, field: &str) {
    if let Some(value) = stored.and_then(|stored| stored.get(parent)?.get(field))
        && let Some(Value::Object(fields)) = object.get_mut(parent)
    {
        fields.entry(field).or_insert_with(|| value.clone());
    }
}

//! Manifests of contracts and their Secrets, and waits for their conditions.

use covenant::process::clock;
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::audit::{AuditEvent, audit};
use crate::{cluster, eventually};

pub fn contract(namespace: &str, name: &str, spec: &Value) -> String {
    json!({
        "apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
        "metadata": {"name": name, "namespace": namespace}, "spec": spec
    })
    .to_string()
}

pub fn secret(namespace: &str, name: &str, data: &Value) -> String {
    json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "namespace": namespace}, "stringData": data})
        .to_string()
}

pub fn simple(secret: &str) -> Value {
    json!({"secretRef": {"name": secret}, "requiredKeys": [{"name": "PASSWORD", "minLength": 8}]})
}

/// The successful status writes to the contracts in a namespace.
pub fn status_writes(namespace: &str) -> Vec<AuditEvent> {
    let all = audit(cluster());
    let of_contract = |event: &AuditEvent| {
        event.object_ref.as_ref().is_some_and(|object| {
            object.resource == "secretcontracts"
                && object.subresource == "status"
                && object.namespace == namespace
        })
    };
    all.into_iter().filter(|event| event.is_write() && of_contract(event)).collect()
}

pub const MANIFESTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../manifests");

/// Applies objects written as YAML or JSON.
#[track_caller]
pub fn apply(objects: &str) {
    cluster().apply_text(objects);
}

/// Reads an object, given as `[kind, namespace, name]`. An empty name reads the list.
#[track_caller]
pub fn get([kind, namespace, name]: &[&str; 3]) -> Value {
    cluster().get(kind, namespace, name)
}

/// The condition of this type, as `(status, reason)`.
pub fn condition(object: &Value, type_: &str) -> Option<(String, String)> {
    let conditions = object["status"]["conditions"].as_array()?;
    let found = conditions.iter().find(|condition| condition["type"] == type_)?;
    Some((found["status"].as_str()?.to_owned(), found["reason"].as_str()?.to_owned()))
}

/// Waits until a condition has this status and reason, and returns the object.
#[track_caller]
pub fn until([kind, namespace, name]: &[&str; 3], type_: &str, status: &str, reason: &str) -> Value {
    let wanted = Some((status.to_owned(), reason.to_owned()));
    cluster().wait_for(kind, namespace, name, |found| condition(found, type_) == wanted)
}

/// Calls `set` with a deadline in the near future, and returns once `is_seen` holds before it. If the machine is too slow for
/// that, tries again with a later deadline.
#[track_caller]
pub fn before_a_deadline(what: &str, set: impl Fn(Timestamp), is_seen: impl Fn() -> bool) {
    let in_time = [10, 30, 90].into_iter().any(|seconds| {
        let deadline = clock::now() + SignedDuration::from_secs(seconds);
        set(deadline);
        eventually(what, || if is_seen() { Some(true) } else { (clock::now() > deadline).then_some(false) })
    });
    assert!(in_time, "{what}: not before any deadline");
}

//! The API server's own validation of `metadata`: names, labels, annotations and unknown fields.
//!
//! In a cluster the API server rejects such objects first, so the webhook and controller skip these rules. They are for
//! validating files.

use serde_json::{Map, Value};

use super::field::FieldPath;
use super::finding::{Finding, Findings, Shown};
use super::id::RuleId;
use super::{schema, suggestion};
use crate::api::Kind;
use crate::format::name::{MAX_NAME_BYTES, dns_label, dns_subdomain, label_value, qualified_name};

/// The fields of `metadata` (`metav1.ObjectMeta`).
const FIELDS: [&str; 15] = [
    "name",
    "generateName",
    "namespace",
    "selfLink",
    "uid",
    "resourceVersion",
    "generation",
    "creationTimestamp",
    "deletionTimestamp",
    "deletionGracePeriodSeconds",
    "labels",
    "annotations",
    "ownerReferences",
    "finalizers",
    "managedFields",
];

/// The maximum total size of an object's annotations, counting keys and values.
const MAX_ANNOTATION_BYTES: u64 = 256 << 10;
/// Validates the `metadata` of an object of `kind`.
pub fn check(kind: Kind, object: &Value) -> Findings {
    let mut findings = Findings::new();
    let path = FieldPath::root("metadata");
    match object.get("metadata") {
        Some(Value::Object(metadata)) => {
            check_name(metadata, &path, &mut findings);
            if kind.namespaced() {
                check_namespace(metadata, &path, &mut findings);
            }
            check_labels(metadata, &path, &mut findings);
            check_annotations(metadata, &path, &mut findings);
            for field in metadata.keys().filter(|field| !FIELDS.contains(&field.as_str())) {
                findings.push(unknown(&path, field));
            }
        }
        None | Some(Value::Null) => findings.push(missing_name(&path)),
        Some(other) => findings.push(wrong_type(path, other, "object")),
    }
    findings
}

fn check_name(metadata: &Map<String, Value>, path: &FieldPath, findings: &mut Findings) {
    let generated = matches!(metadata.get("generateName"), Some(Value::String(prefix)) if !prefix.is_empty());
    let path_of_name = path.child("name");
    match metadata.get("name") {
        Some(Value::String(name)) if !name.is_empty() => {
            report_invalid(&path_of_name, name, dns_subdomain(name), findings);
        }
        None | Some(Value::Null | Value::String(_)) if generated => {}
        None | Some(Value::Null | Value::String(_)) => findings.push(missing_name(path)),
        Some(other) => findings.push(wrong_type(path_of_name, other, "string")),
    }
}

fn missing_name(path: &FieldPath) -> Finding {
    Finding::required(RuleId::ObjectName, path.child("name"), "name or generateName is required")
}

fn check_namespace(metadata: &Map<String, Value>, path: &FieldPath, findings: &mut Findings) {
    let path = path.child("namespace");
    match metadata.get("namespace") {
        None | Some(Value::Null) => {}
        Some(Value::String(namespace)) if namespace.is_empty() => {}
        Some(Value::String(namespace)) => {
            report_invalid(&path, namespace, dns_label(namespace), findings);
        }
        Some(other) => findings.push(wrong_type(path, other, "string")),
    }
}

fn check_labels(metadata: &Map<String, Value>, path: &FieldPath, findings: &mut Findings) {
    let path = path.child("labels");
    for (key, value) in texts(metadata.get("labels"), &path, findings) {
        let path = path.unsaid_entry(key);
        report_invalid(&path, key, qualified_name(key), findings);
        report_invalid(&path, value, label_value(value), findings);
    }
}

fn check_annotations(metadata: &Map<String, Value>, path: &FieldPath, findings: &mut Findings) {
    let path = path.child("annotations");
    let mut bytes = 0;
    for (key, value) in texts(metadata.get("annotations"), &path, findings) {
        let path = path.unsaid_entry(key);
        report_invalid(&path, key, qualified_name(&key.to_lowercase()), findings);
        bytes += key.len() + value.len();
    }
    if bytes as u64 > MAX_ANNOTATION_BYTES {
        findings.push(Finding::too_long(RuleId::FieldBounds, path, bytes, MAX_ANNOTATION_BYTES, "byte"));
    }
}

/// Returns the entries of a map of strings, and adds a finding for each value that has the wrong type.
fn texts<'a>(value: Option<&'a Value>, path: &FieldPath, findings: &mut Findings) -> Vec<(&'a str, &'a str)> {
    let entries = match value {
        None | Some(Value::Null) => return Vec::new(),
        Some(Value::Object(entries)) => entries,
        Some(other) => {
            findings.push(wrong_type(path.clone(), other, "object"));
            return Vec::new();
        }
    };

    let mut texts = Vec::new();
    for (key, value) in entries {
        match value {
            Value::String(text) => texts.push((key.as_str(), text.as_str())),
            Value::Null => texts.push((key.as_str(), "")),
            other => findings.push(wrong_type(path.entry(key.clone()), other, "string")),
        }
    }
    texts
}

fn report_invalid(path: &FieldPath, text: &str, messages: Vec<String>, findings: &mut Findings) {
    for message in messages {
        findings.push(Finding::invalid(RuleId::ObjectName, path.clone(), Shown::text(text), message));
    }
}

fn unknown(path: &FieldPath, field: &str) -> Finding {
    // An unknown field's name can be arbitrarily long, so truncate it.
    let shown: String = field.chars().take(MAX_NAME_BYTES).collect();
    Finding::unknown_field(path.child(shown), suggestion::nearest(field, FIELDS.into_iter()))
}

fn wrong_type(path: FieldPath, value: &Value, wanted: &str) -> Finding {
    let found = if value.is_number() { "number" } else { schema::type_name(value) };
    Finding::wrong_type(path, wanted, found).about(value)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn lines(kind: Kind, metadata: &Value) -> Vec<String> {
        check(kind, &json!({ "metadata": metadata })).iter().map(Finding::line).collect()
    }

    #[test]
    fn valid_metadata_passes() {
        for metadata in [
            json!({"name": "web"}),
            json!({"name": "web.v1", "namespace": "shop", "labels": {"a.example/b": "", "c": "1.x"}}),
            json!({"generateName": "web-", "annotations": {"Mixed.Example/Case": "any text\n"}}),
            json!({"name": "web", "labels": null, "finalizers": ["x/y"], "uid": "u", "managedFields": []}),
        ] {
            assert_eq!(lines(Kind::SecretContract, &metadata), [] as [&str; 0], "{metadata}");
        }
        // An invalid namespace is fine here: kubectl and the API server drop the namespace of a cluster-scoped object.
        assert!(lines(Kind::PostgreSQLInstance, &json!({"name": "i", "namespace": "Any_Thing"})).is_empty());
    }

    #[test]
    fn invalid_metadata_is_reported() {
        for (metadata, expected) in [
            (json!(null), "metadata.name: Required value: name or generateName is required"),
            (json!({"name": ""}), "metadata.name: Required value: name or generateName is required"),
            (
                json!("web"),
                "metadata: Invalid value: \"string\": metadata in body must be of type object: \"string\"",
            ),
            (
                json!({"name": 7}),
                "metadata.name: Invalid value: \"number\": metadata.name in body must be of type string",
            ),
            (
                json!({"name": "Web_1"}),
                "metadata.name: Invalid value: \"Web_1\": a lowercase RFC 1123 subdomain must",
            ),
            (
                json!({"name": "a", "namespace": "a.b"}),
                "metadata.namespace: Invalid value: \"a.b\": must not contain dots",
            ),
            (
                json!({"name": "a", "namespce": "b"}),
                "metadata.namespce: Forbidden: unknown field; did you mean namespace?",
            ),
            (json!({"name": "a", "labels": {"a": true}}), "metadata.labels[a]: Invalid value: \"boolean\": "),
            (
                json!({"name": "a", "labels": {"a/b/c": ""}}),
                "metadata.labels: Invalid value: \"a/b/c\": a valid label key",
            ),
            (
                json!({"name": "a", "labels": {"a": "-"}}),
                "metadata.labels: Invalid value: \"-\": a valid label must be",
            ),
            (json!({"name": "a", "annotations": ["x"]}), "metadata.annotations: Invalid value: \"array\": "),
            (
                json!({"name": "a", "annotations": {"a": "x".repeat(256 << 10)}}),
                "metadata.annotations: Too long: may not be more than 262144 bytes",
            ),
        ] {
            let lines = lines(Kind::SecretContract, &metadata);
            assert_eq!(lines.len(), 1, "{lines:?}");
            assert!(lines[0].starts_with(expected), "{lines:?} does not start with {expected}");
        }
    }
}

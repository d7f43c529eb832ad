//! Tests with objects that have huge numbers of errors: all are counted, but only a few are kept.

use serde_json::{Map, Value, json};

use super::*;

/// The number of errors to generate: far above the limits on findings, but small enough to keep the tests fast.
const MANY: usize = 5_000;

/// The maximum allowed size of one object's findings, measured as the length of their `Debug` output.
const MAX_FINDINGS_SIZE: usize = 1 << 20;

fn validate(kind: Kind, spec: &Value) -> Findings {
    shape(kind, &json!({"metadata": {"name": "a", "namespace": "b"}, "spec": spec}), &Installation::default())
}

/// Generates `count` fields that are not in any schema.
fn unknown(count: usize) -> Map<String, Value> {
    (0..count).map(|number| (format!("x{number}"), json!(number))).collect()
}

fn contract(field: &str, value: Value) -> (Kind, Value) {
    (Kind::SecretContract, json!({"secretRef": {"name": "s"}, field: value}))
}

#[test]
fn findings_use_bounded_memory() {
    let mut long_name = unknown(MANY);
    long_name.insert("name".to_owned(), json!("n".repeat(100 * MANY)));
    let wrong =
        json!({"name": 1, "required": 1, "nonEmpty": 1, "minLength": "", "maxLength": "", "format": 1});
    let containers: Vec<String> = (0..MANY).map(|number| format!("_{number}")).collect();
    let workload =
        json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "w", "containers": containers});

    let objects = [
        contract("requiredKeys", json!(vec![1; MANY])),
        contract("requiredKeys", json!(vec![json!({}); MANY])),
        contract("requiredKeys", json!(vec![wrong; MANY])),
        contract("requiredKeys", json!([long_name])),
        contract("requiredKeys", json!([vec![json!({"a": 1}); 100 * MANY]])),
        contract("workloadRefs", json!([workload])),
        contract("workloadRefs", json!(vec![workload; 16])),
        (Kind::PostgreSQLTenant, json!({"databaseRef": {"name": "a"}, "extensions": containers})),
    ];
    let full = Kind::ALL.iter().map(|kind| (*kind, Value::Object(unknown(MANY))));

    for (kind, spec) in objects.into_iter().chain(full) {
        let findings = validate(kind, &spec);
        let size = format!("{findings:?}").len();
        let what: String = spec.to_string().chars().take(100).collect();
        assert!(findings.has_errors(), "{kind} {what}: {size} characters");
        assert!(size < MAX_FINDINGS_SIZE, "{kind} {what}: {size} characters");
    }
}

#[test]
fn dropped_errors_are_counted_and_still_reject() {
    let contract = |count| {
        let (kind, mut spec) = contract("rotation", json!({"maxAge": "never"}));
        spec.as_object_mut().unwrap().extend(unknown(count));
        validate(kind, &spec)
    };
    for count in [0, 1, 100, MANY] {
        assert_eq!(contract(count).error_count(), count + 1);
    }
    let same = contract(MANY).ratcheted(&contract(MANY));
    assert_eq!((same.has_errors(), same.warnings().count()), (false, same.len()));
    assert!(!contract(MANY - 1).ratcheted(&contract(MANY)).has_errors(), "one was mended");
    assert!(contract(MANY).ratcheted(&contract(MANY - 1)).has_errors());
    assert!(contract(MANY).ratcheted(&contract(100)).has_errors());
}

#[test]
fn items_beyond_the_limit_are_one_error() {
    let (kind, keys) = contract("requiredKeys", json!(vec![json!({"name": "a/b"}); 300]));
    // Expect 1 error because the list is too long, 256 for invalid names and 255 for duplicates. Items after the first 256
    // are not checked.
    assert_eq!(validate(kind, &keys).error_count(), 1 + 256 + 255);
    let workload =
        json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "w", "containers": vec!["A"; 300]});
    let (kind, workloads) = contract("workloadRefs", json!([workload]));
    assert_eq!(validate(kind, &workloads).error_count(), 1 + 32 + 31);
    let tenant = json!({"databaseRef": {"name": "a"}, "extensions": vec!["a b"; 300]});
    assert_eq!(validate(Kind::PostgreSQLTenant, &tenant).error_count(), 1 + 64 + 63);
}

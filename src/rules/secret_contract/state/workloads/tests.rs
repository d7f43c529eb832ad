//! Shared helpers for the table tests of the `WorkloadsConfigured` condition. The contract's Secret is always named `web`.

mod environment;
mod files;
mod order;
mod selection;
mod start;
mod verdict;

use serde_json::{Value, json};

use super::*;
use crate::api::conditions::MAX_MESSAGE_BYTES;

/// An `env` entry that sets `variable` from `key` of the contract's Secret.
fn from_key(variable: &str, key: &str) -> Value {
    json!({"name": variable, "valueFrom": {"secretKeyRef": {"name": "web", "key": key}}})
}

/// As [`from_key`], with `optional: true`.
fn from_optional_key(variable: &str, key: &str) -> Value {
    json!({"name": variable, "valueFrom": {"secretKeyRef": {"name": "web", "key": key, "optional": true}}})
}

fn literal(variable: &str, value: &str) -> Value {
    json!({"name": variable, "value": value})
}

/// An `envFrom` entry that imports every key of the contract's Secret.
fn all() -> Value {
    json!({"secretRef": {"name": "web"}})
}

fn all_with_prefix(prefix: &str) -> Value {
    json!({"secretRef": {"name": "web"}, "prefix": prefix})
}

/// An `envFrom` of a ConfigMap, which Covenant does not read.
fn others() -> Value {
    json!({"configMapRef": {"name": "other"}})
}

fn workload(pod: &Value) -> Lookup<WorkloadFacts> {
    let object =
        json!({"kind": "Deployment", "metadata": {"name": "web"}, "spec": {"template": {"spec": pod}}});
    Lookup::Found(WorkloadFacts::of_object(&object))
}

/// Builds a contract spec with the given `requiredKeys` and one workload, the Deployment `web`. `reference` has extra fields
/// for its `workloadRefs` entry.
fn spec(keys: &Value, mut reference: Value) -> Value {
    reference["apiVersion"] = json!("apps/v1");
    reference["kind"] = json!("Deployment");
    reference["name"] = json!("web");
    json!({"secretRef": {"name": "web"}, "requiredKeys": keys, "workloadRefs": [reference]})
}

fn evaluated(keys: &Value, reference: Value, pod: &Value) -> Workloads {
    evaluated_with(keys, reference, pod, None)
}

fn evaluated_with(
    keys: &Value,
    reference: Value,
    pod: &Value,
    keys_of_secret: Option<&BTreeSet<String>>,
) -> Workloads {
    let spec = spec(keys, reference);
    let evaluated = evaluate(
        &EffectiveContract::of_spec(Some(&spec)),
        None,
        keys_of_secret,
        None,
        &[workload(pod)],
        &InjectionFacts::NONE,
    );
    check(&evaluated);
    evaluated
}

/// Builds the set of keys that the test's Secret contains.
fn present(keys: &[&str]) -> BTreeSet<String> {
    keys.iter().map(|key| (*key).to_owned()).collect()
}

/// Asserts what must be true of every result, such as that messages are well-formed and within the size limit.
fn check(evaluated: &Workloads) {
    let message = &evaluated.verdict.message();
    assert!(!message.is_empty(), "{message}");
    assert!(message.len() <= MAX_MESSAGE_BYTES, "{message}");
    for finding in &evaluated.findings {
        assert!(finding.message().starts_with(&format!("{} \"{}\"", finding.kind, finding.name)));
        assert!(
            finding.message().ends_with('.') || finding.message().ends_with('…'),
            "{}",
            finding.message()
        );
        assert!(finding.message().len() <= MAX_MESSAGE_BYTES);
        let keyless = matches!(
            finding.reason,
            WorkloadFindingReason::ContainerNotFound
                | WorkloadFindingReason::InitContainerNotIncluded
                | WorkloadFindingReason::MountFails
        );
        assert_eq!(finding.key.is_none(), keyless);
    }
    let is_missing = evaluated.verdict.reason == ContractReason::ReferenceMissing;
    assert_eq!(!evaluated.findings.is_empty(), is_missing, "{message}");
}

/// Formats each finding as `container key Reason`. Appends `note` if the condition's message contains a note.
fn summarize(evaluated: &Workloads) -> Vec<String> {
    let words = evaluated.findings.iter().map(|finding| {
        let key = finding.key.as_deref().unwrap_or("-");
        format!("{} {key} {}", finding.container, finding.reason)
    });
    words.chain(evaluated.verdict.message().contains("Note: ").then(|| "note".to_owned())).collect()
}

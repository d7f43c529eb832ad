//! Table tests of pod templates, with the expected findings.

mod environment;
mod files;
mod order;
mod selection;
mod start;
mod verdict;

use serde_json::{Value, json};

use super::*;
use crate::api::conditions::MAX_MESSAGE_BYTES;

/// A variable that is set from a key of the contract's Secret.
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

/// Every key of the contract's Secret.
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

/// The spec of a contract with these keys and one reference with these fields beside its name.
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

/// The keys that the Secret has.
fn present(keys: &[&str]) -> BTreeSet<String> {
    keys.iter().map(|key| (*key).to_owned()).collect()
}

/// Asserts the invariants of every outcome.
fn check(evaluated: &Workloads) {
    let message = &evaluated.verdict.message();
    assert!(!message.is_empty() && message.len() <= MAX_MESSAGE_BYTES, "{message}");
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

/// Each finding as `container key Reason`, and `note` where the message has one.
fn summarize(evaluated: &Workloads) -> Vec<String> {
    let words = evaluated.findings.iter().map(|finding| {
        let key = finding.key.as_deref().unwrap_or("-");
        format!("{} {key} {}", finding.container, finding.reason)
    });
    words.chain(evaluated.verdict.message().contains("Note: ").then(|| "note".to_owned())).collect()
}

//! Validates a SecretContract's `spec.injection`, and the other fields that the mode `EnvVars` requires.

use serde_json::Value;

use super::{keys, references, written};
use crate::api::Message;
use crate::api::secret_contract::effective::{Consumption, EffectiveContract};
use crate::format::{env_name, is_secret_key};
use crate::rules::field::FieldPath;
use crate::rules::finding::{Finding, Findings, Shown};
use crate::rules::id::RuleId;

const RULE: RuleId = RuleId::ContractInjection;

/// Validates `injection.mode`, and checks that the fields needed by `EnvVars` are set. A field that is set but malformed is
/// reported by other checks.
pub(super) fn validate(object: &Value, contract: &EffectiveContract<'_>, findings: &mut Findings) {
    if !contract.injection_mode.is_known() {
        findings.push(Finding::invalid(
            RuleId::ContractInjectionMode,
            FieldPath::dotted("spec.injection.mode"),
            Shown::text(contract.injection_mode.as_str()),
            "must be Disabled or EnvVars",
        ));
    }
    if !contract.injects() {
        return;
    }

    for (list, field, detail) in [
        ("requiredKeys", "spec.requiredKeys", "injection.mode EnvVars needs the keys to inject"),
        ("workloadRefs", "spec.workloadRefs", "injection.mode EnvVars needs the workloads to inject into"),
    ] {
        if written(object, &[list]).is_none_or(|list| list.as_array().is_some_and(Vec::is_empty)) {
            findings.push(Finding::required(RULE, FieldPath::dotted(field), detail));
        }
    }

    let lacks = |list, index: usize, field: &str| {
        written(object, &[list]).and_then(|items| items.get(index)?.get(field)).is_none_or(Value::is_null)
    };
    for key in contract.keys.iter().filter(|key| lacks("requiredKeys", key.index, "envName")) {
        if key.name.is_some_and(|name| is_secret_key(name) && !env_name::is_portable(name)) {
            let detail = "injection.mode EnvVars needs an envName for a key whose name is not a portable variable name";
            findings.push(Finding::required(RULE, keys::path(key).child("envName"), detail));
        }
    }

    for workload in &contract.workloads {
        let field = |name| references::path(workload).child(name);
        if lacks("workloadRefs", workload.index, "containers") {
            let detail =
                "injection.mode EnvVars needs a list of containers, so that no sidecar gets the Secret";
            findings.push(Finding::required(RULE, field("containers"), detail));
        }

        if matches!(workload.consumption, Consumption::Volume | Consumption::ImagePull) {
            let detail = Message::new(
                "must be EnvVars or Any with injection.mode EnvVars",
                "list this workload in a second contract without injection",
            );
            let shown = Shown::text(workload.consumption.as_str());
            findings.push(Finding::invalid(RULE, field("consumption"), shown, detail));
        }
    }
}

//! Validates the environment variable names that a SecretContract gives to its keys. A name is *portable* if a shell accepts
//! it: letters, digits and `_`, not starting with a digit.

use std::collections::HashSet;

use serde_json::Value;

use super::{keys, written};
use crate::api::Message;
use crate::api::secret_contract::effective::{Consumption, EffectiveContract, EffectiveKey};
use crate::format::{env_name, is_secret_key};
use crate::rules::finding::{Finding, Findings, Shown};
use crate::rules::id::RuleId;
use crate::rules::{limits, syntax_errors};

/// Validates every `envName`, and warns about keys whose own name would not be a valid shell variable name.
pub(super) fn check(object: &Value, contract: &EffectiveContract<'_>, findings: &mut Findings) {
    check_portable_names(contract, findings);
    check_unique_names(object, contract, findings);
    warn_of_non_portable_keys(contract, findings);
}

fn check_portable_names(contract: &EffectiveContract<'_>, findings: &mut Findings) {
    for key in &contract.keys {
        let Some(name) = key.env_name else { continue };
        for detail in syntax_errors(name, limits::NAME_CHARACTERS, env_name::messages) {
            let field = keys::path(key).child("envName");
            findings.push(Finding::invalid(RuleId::ContractEnvNameGrammar, field, Shown::text(name), detail));
        }
    }
}

/// Checks that no two keys use the same environment variable name. A key's variable is named by its `envName`, or else by
/// the key itself. A clash is always reported on an `envName` field.
fn check_unique_names(object: &Value, contract: &EffectiveContract<'_>, findings: &mut Findings) {
    let written = written(object, &["requiredKeys"]).and_then(Value::as_array);
    let has_own = |key: &EffectiveKey<'_>| {
        let item = written.and_then(|keys| keys.get(key.index));
        item.and_then(|item| item.get("envName")).is_some_and(|name| !name.is_null())
    };

    let mut taken = HashSet::with_capacity(contract.keys.len());
    for key in contract.keys.iter().filter(|key| !has_own(key)) {
        if let Some(name) = key.name.filter(|name| env_name::is_portable(name)) {
            taken.insert(name);
        }
    }

    for key in &contract.keys {
        let Some(name) = key.env_name else { continue };
        if !taken.insert(name) {
            let field = keys::path(key).child("envName");
            findings.push(Finding::duplicate(RuleId::ContractEnvNameUnique, field, Shown::text(name)));
        }
    }
}

/// Warns about keys without `envName` whose name is not a valid shell variable name. Applies only with `consumption:
/// EnvVars`.
fn warn_of_non_portable_keys(contract: &EffectiveContract<'_>, findings: &mut Findings) {
    // With injection enabled, `injection::validate` reports such keys as errors instead.
    if contract.injects()
        || !contract.workloads.iter().any(|workload| workload.consumption == Consumption::EnvVars)
    {
        return;
    }
    for key in contract.keys.iter().filter(|key| key.env_name.is_none()) {
        let Some(name) = key.name else { continue };
        if is_secret_key(name) && !env_name::is_portable(name) {
            let detail = Message::new(
                "is not a portable variable name",
                "give it an envName if a shell must read or pass it on",
            );
            let field = keys::path(key).child("name");
            let finding = Finding::invalid(RuleId::ContractNonPortableKey, field, Shown::text(name), detail);
            findings.push(finding.into_warning());
        }
    }
}

//! Computes the `SecretExists` condition. Also supplies the verdict for other conditions when the Secret is missing or
//! unreadable.

use std::collections::BTreeSet;

use super::Verdict;
use crate::api::conditions::ContractReason;
use crate::api::secret_contract::EffectiveContract;
use crate::go::quote::quote_bounded;
use crate::rules::facts::{ContractFacts, Lookup, SecretFacts};

/// Computes the `SecretExists` condition.
pub(super) fn exists(contract: &EffectiveContract<'_>, facts: &ContractFacts) -> Verdict {
    let name = contract.secret_name.unwrap_or_default();
    match &facts.secret {
        Lookup::Found(secret) if secret.terminating => {
            Verdict::yes(ContractReason::SecretTerminating, format!("Secret \"{name}\" is being deleted"))
        }
        Lookup::Found(_) => Verdict::yes(ContractReason::SecretFound, format!("Secret \"{name}\" exists")),
        Lookup::Absent => {
            let verdict = Verdict::no(ContractReason::SecretNotFound, absence(name, facts));
            verdict.advising(advice_for_missing(contract, facts))
        }
        other => unknown(contract, other, facts),
    }
}

fn absence(name: &str, facts: &ContractFacts) -> String {
    match &facts.deleted_by {
        Some(maker) => format!("Secret \"{name}\" will be deleted, because {maker} names another Secret now"),
        None => format!("Secret \"{name}\" does not exist"),
    }
}

/// The verdict for everything that depends on a sync that the sync guard still refuses.
pub(super) fn awaiting_sync(facts: &ContractFacts) -> Option<Verdict> {
    if !facts.may_release_sync {
        return None;
    }
    let summary = "The ExternalSecret cannot sync now, but might once this contract is applied: Covenant refuses syncs \
        that break the contract's rules, and this manifest changes those rules";
    let remedy = "apply the contract; after the next sync, covenant status shows the result";
    Some(Verdict::unknown(ContractReason::Pending, summary).advising(remedy))
}

/// The advice for a missing Secret. If another object should create the Secret, the advice points to that object.
fn advice_for_missing(contract: &EffectiveContract<'_>, facts: &ContractFacts) -> String {
    if let Some(name) = &facts.generated_name {
        format!("kustomize has named it {}, so the contract must refer to that name", quote_bounded(name))
    } else if facts.deleted_by.is_some() {
        "use the Secret's new name in the contract and its workloads too, or keep the old name".to_owned()
    } else if let Some(maker) = &facts.made_by {
        format!("{maker} is expected to make it: apply that object, and check its status")
    } else if let Some(producer) = contract.external_secret.and_then(|reference| reference.name) {
        format!("ExternalSecret \"{producer}\" is expected to make it: see the condition ExternalSecretReady")
    } else {
        ContractReason::SecretNotFound.next_step().to_owned()
    }
}

/// Returns the contract's Secret. If it is missing or unreadable, returns the Unknown verdict for the conditions that need
/// it.
pub(super) fn content<'a>(
    contract: &EffectiveContract<'_>,
    facts: &'a ContractFacts,
) -> Result<&'a SecretFacts, Verdict> {
    let name = contract.secret_name.unwrap_or_default();
    match &facts.secret {
        Lookup::Found(secret) => Ok(secret),
        Lookup::Absent => Err(Verdict::unknown(
            ContractReason::SecretNotFound,
            format!("There is nothing to evaluate: {}", absence(name, facts)),
        )
        .advising(advice_for_missing(contract, facts))),
        other => Err(unknown(contract, other, facts)),
    }
}

/// Predicts the Secret's keys from its encrypted manifest, or from the object that creates it. Also returns what to call the
/// Secret in messages, such as "sealed Secret".
pub(super) fn future_keys(facts: &ContractFacts) -> Option<(&BTreeSet<String>, &'static str)> {
    let sealed = facts.sealed_keys.as_ref().map(|keys| (keys, "sealed Secret"));
    sealed.or_else(|| facts.produced_keys.as_ref().map(|keys| (keys, "Secret that will be made")))
}

/// The Secret's type, or the type that it will be created with. `None` if unknown.
pub(super) fn type_(facts: &ContractFacts) -> Option<&str> {
    match &facts.secret {
        Lookup::Found(secret) => Some(&secret.type_),
        Lookup::Absent => None,
        _ => facts.future_type.as_deref(),
    }
}

/// Returns the contract's required keys that are not in `keys`.
pub(super) fn missing_from(contract: &EffectiveContract<'_>, keys: &BTreeSet<String>) -> Vec<String> {
    let required = contract.keys.iter().filter(|key| key.required).filter_map(|key| key.name);
    required.filter(|name| !keys.contains(*name)).map(str::to_owned).collect()
}

/// Builds an Unknown result for a Secret that could not be read. If the manifests show which keys the Secret will have, the
/// message mentions that.
fn unknown(contract: &EffectiveContract<'_>, secret: &Lookup<SecretFacts>, facts: &ContractFacts) -> Verdict {
    if let Some(verdict) = awaiting_sync(facts) {
        return verdict;
    }
    if let Some(doubt) = &facts.doubt {
        return Verdict::unknown(ContractReason::NotInInput, doubt.summary.to_string())
            .advising(doubt.remedy.clone());
    }

    let name = contract.secret_name.unwrap_or_default();
    let made = format!(
        "managed by {} in the checked manifests",
        facts.made_by.as_deref().unwrap_or("an ExternalSecret")
    );

    let Some((keys, _)) = future_keys(facts) else {
        if facts.made_by.is_some() && matches!(secret, Lookup::NotInInput) {
            let summary = format!("Secret \"{name}\" is {made}. That object does not list the Secret's keys");
            return Verdict::unknown(ContractReason::NotInInput, summary)
                .advising("apply that object, then use --server to check the Secret in your cluster");
        }
        return Verdict::unread(&format!("Secret \"{name}\""), secret);
    };

    let has_all = contract.keys.iter().any(|key| key.required) && missing_from(contract, keys).is_empty();
    if has_all
        && facts.may_lack_ca
        && contract.keys.iter().any(|key| key.required && key.name == Some("ca.crt"))
    {
        let summary = format!(
            "Secret \"{name}\" is {made}. The Secret has no \"ca.crt\" in the cluster, and cert-manager writes that key only \
             if the issuer returns a CA certificate"
        );
        return Verdict::unknown(ContractReason::NotInInput, summary)
            .advising("use an issuer that returns a CA certificate, or do not require the key");
    }

    if has_all && facts.may_keep_old_keys && matches!(secret, Lookup::NotInInput) {
        let summary = format!(
            "Secret \"{name}\" is {made}. That object syncs only once, so it might never write this Secret"
        );
        return Verdict::unknown(ContractReason::NotInInput, summary)
            .advising("values are not checked; after you apply the manifests, check that the Secret exists");
    }
    if has_all && facts.may_keep_old_keys {
        let summary = format!(
            "Secret \"{name}\" is {made}. That object does not update an existing Secret, so keys that were \
             added to it later might be missing. The Secret cannot be read to find out"
        );
        return Verdict::unknown(ContractReason::NotInInput, summary)
            .advising("check with an account that may get the Secret");
    }

    let keys = if has_all { "and include every required key" } else { "but not their values" };
    let form = if facts.sealed_keys.is_some() { "part of the input only in encrypted form" } else { &made };
    Verdict::unknown(
        ContractReason::NotInInput,
        format!("Secret \"{name}\" is {form}: its keys are known, {keys}"),
    )
    .advising("values are not checked")
}

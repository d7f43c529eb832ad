//! Computes the `SecretExists` condition. Also supplies the verdict for other conditions when the Secret is missing or
//! unreadable.

use std::collections::BTreeSet;

use super::Verdict;
use crate::api::Message;
use crate::api::conditions::ContractReason;
use crate::api::secret_contract::EffectiveContract;
use crate::rules::facts::{ContractFacts, Doubt, Lookup, SecretFacts};

/// Computes the `SecretExists` condition.
pub(super) fn exists(contract: &EffectiveContract<'_>, facts: &ContractFacts) -> Verdict {
    let name = contract.secret_name.unwrap_or_default();
    match &facts.secret {
        Lookup::Found(secret) if secret.terminating => {
            Verdict::yes(ContractReason::SecretTerminating, format!("Secret \"{name}\" is being deleted"))
        }
        Lookup::Found(_) => Verdict::yes(ContractReason::SecretFound, format!("Secret \"{name}\" exists")),
        Lookup::Absent => {
            let Message { summary, remedy } = absence(contract, facts);
            Verdict::no(ContractReason::SecretNotFound, summary).advising(remedy)
        }
        other => unknown(contract, other, facts),
    }
}

/// The verdict for everything that depends on a sync that the sync guard still refuses.
pub(super) fn awaiting_sync(facts: &ContractFacts) -> Option<Verdict> {
    if !matches!(facts.prediction.doubt, Some(Doubt::AwaitsSync)) {
        return None;
    }
    let summary = "The ExternalSecret cannot sync now, but might once this contract is applied: Covenant refuses syncs \
        that break the contract's rules, and this manifest changes those rules";
    let remedy = "apply the contract; after the next sync, covenant status shows the result";
    Some(Verdict::unknown(ContractReason::Pending, summary).advising(remedy))
}

/// Describes a missing Secret. If another object should create the Secret, the advice points to that object.
fn absence(contract: &EffectiveContract<'_>, facts: &ContractFacts) -> Message {
    if let Some(Doubt::Missing(message)) = &facts.prediction.doubt {
        return message.clone();
    }

    let remedy = if let Some(maker) = &facts.prediction.made_by {
        format!("{maker} is expected to make it: apply that object, and check its status")
    } else if let Some(producer) = contract.external_secret.and_then(|reference| reference.name) {
        format!("ExternalSecret \"{producer}\" is expected to make it: see the condition ExternalSecretReady")
    } else {
        ContractReason::SecretNotFound.next_step().to_owned()
    };
    let name = contract.secret_name.unwrap_or_default();
    Message { summary: format!("Secret \"{name}\" does not exist").into(), remedy: remedy.into() }
}

/// Returns the contract's Secret. If it is missing or unreadable, returns the Unknown verdict for the conditions that need
/// it.
pub(super) fn content<'a>(
    contract: &EffectiveContract<'_>,
    facts: &'a ContractFacts,
) -> Result<&'a SecretFacts, Verdict> {
    match &facts.secret {
        Lookup::Found(secret) => Ok(secret),
        Lookup::Absent => {
            let Message { summary, remedy } = absence(contract, facts);
            let summary = format!("There is nothing to evaluate: {summary}");
            Err(Verdict::unknown(ContractReason::SecretNotFound, summary).advising(remedy))
        }
        other => Err(unknown(contract, other, facts)),
    }
}

/// Predicts the Secret's keys from its encrypted manifest, or from the object that creates it. Also returns what to call the
/// Secret in messages, such as "sealed Secret".
pub(super) fn future_keys(facts: &ContractFacts) -> Option<(&BTreeSet<String>, &'static str)> {
    let noun = if facts.prediction.is_encrypted { "sealed Secret" } else { "Secret that will be made" };
    Some((facts.prediction.exact_keys()?, noun))
}

/// The Secret's type, or the type that it will be created with. `None` if unknown.
pub(super) fn type_(facts: &ContractFacts) -> Option<&str> {
    match &facts.secret {
        Lookup::Found(secret) => Some(&secret.type_),
        Lookup::Absent => None,
        _ => facts.prediction.type_.as_deref(),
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
    let prediction = &facts.prediction;
    let name = contract.secret_name.unwrap_or_default();
    let maker = prediction.made_by.as_deref().unwrap_or("an ExternalSecret");
    let made = format!("Secret \"{name}\" is managed by {maker} in the checked manifests");
    let is_unseen = matches!(secret, Lookup::NotInInput);
    let has_all = contract.keys.iter().any(|key| key.required)
        && prediction.exact_keys().is_some_and(|keys| missing_from(contract, keys).is_empty());
    let needs_ca = contract.keys.iter().any(|key| key.required && key.name == Some("ca.crt"));

    let (summary, remedy) = match &prediction.doubt {
        Some(Doubt::Unknown(message)) => (message.summary.to_string(), &*message.remedy),
        Some(Doubt::MayLackCa) if has_all && needs_ca => (
            format!(
                "{made}. The Secret has no \"ca.crt\" in the cluster, and cert-manager writes that key only if the issuer \
                 returns a CA certificate"
            ),
            "use an issuer that returns a CA certificate, or do not require the key",
        ),
        Some(Doubt::MayKeepOldKeys) if has_all && is_unseen => (
            format!("{made}. That object syncs only once, so it might never write this Secret"),
            "values are not checked; after you apply the manifests, check that the Secret exists",
        ),
        Some(Doubt::MayKeepOldKeys) if has_all => (
            format!(
                "{made}. That object does not update an existing Secret, so keys that were added to it later might be \
                 missing. The Secret cannot be read to find out"
            ),
            "check with an account that may get the Secret",
        ),
        _ if prediction.is_complete => {
            let encrypted = format!("Secret \"{name}\" is part of the input only in encrypted form");
            let form = if prediction.is_encrypted { encrypted } else { made };
            let keys = if has_all { "and include every required key" } else { "but not their values" };
            (format!("{form}: its keys are known, {keys}"), "values are not checked")
        }
        _ if prediction.made_by.is_some() && is_unseen => (
            format!("{made}. That object does not list the Secret's keys"),
            "apply that object, then use --server to check the Secret in your cluster",
        ),
        _ => return Verdict::unread(&format!("Secret \"{name}\""), secret),
    };
    Verdict::unknown(ContractReason::NotInInput, summary).advising(remedy.to_owned())
}

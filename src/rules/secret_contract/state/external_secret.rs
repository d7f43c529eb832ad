//! Computes the `ExternalSecretReady` condition: whether the contract's ExternalSecret is ready and produces its Secret.
//!
//! The ExternalSecret's status is only trusted while it is up to date. The free-text messages in it are never read or
//! copied.

mod freshness;
#[cfg(test)]
mod tests;

use jiff::Timestamp;

use super::{Timed, Verdict};
use crate::api::conditions::ContractReason;
use crate::api::secret_contract::EffectiveContract;
use crate::format::is_dns_subdomain;
use crate::rules::facts::{ContractFacts, ExternalSecretFacts, Lookup, SecretFacts};

/// Computes the `ExternalSecretReady` condition for the contract's `externalSecretRef`.
pub(super) fn evaluate(contract: &EffectiveContract<'_>, facts: &ContractFacts, now: Timestamp) -> Timed {
    let Some(reference) = contract.external_secret else {
        return Verdict::yes(ContractReason::NotConfigured, "The contract declares no ExternalSecret").into();
    };
    let name = reference.name.unwrap_or_default();
    let secret_name = contract.secret_name.unwrap_or_default();
    match check(name, secret_name, facts, now) {
        Ok(next_change) => {
            let message = format!("ExternalSecret \"{name}\" is ready and produces Secret \"{secret_name}\"");
            Timed { verdict: Verdict::yes(ContractReason::ExternalSecretReady, message), next_change }
        }
        Err(verdict) => verdict.into(),
    }
}

/// Checks the ExternalSecret `name`, and returns the first problem as `Err`. Otherwise returns the time when the
/// ExternalSecret's status will become stale, if ever.
fn check(
    name: &str,
    secret_name: &str,
    facts: &ContractFacts,
    now: Timestamp,
) -> Result<Option<Timestamp>, Verdict> {
    let producer = match facts.external_secret.as_ref().unwrap_or(&Lookup::NotInInput) {
        Lookup::Found(producer) => producer,
        other => return Err(not_read(name, other)),
    };
    if producer.terminating {
        let message = format!("ExternalSecret \"{name}\" is being deleted");
        return Err(Verdict::no(ContractReason::ExternalSecretTerminating, message));
    }

    let problem = other_target(name, secret_name, producer)
        .or_else(|| super::secret::awaiting_sync(facts))
        .or_else(|| not_ready(name, producer))
        .or_else(|| no_secret(name, secret_name, producer, &facts.secret))
        .or_else(|| not_owned(name, secret_name, producer, &facts.secret));
    problem.map_or_else(|| freshness::evaluate(name, producer, now), Err)
}

/// The verdict for an ExternalSecret that is missing or could not be read.
fn not_read(name: &str, lookup: &Lookup<ExternalSecretFacts>) -> Verdict {
    let object = format!("ExternalSecret \"{name}\"");
    match lookup {
        Lookup::Absent => {
            Verdict::no(ContractReason::ExternalSecretNotFound, format!("{object} does not exist"))
        }
        Lookup::NotServed => Verdict::unknown(
            ContractReason::APINotServed,
            format!(
                "{object} cannot be read: the API server serves none of the ExternalSecret API versions that Covenant is \
                 configured to read"
            ),
        ),
        Lookup::NotInInput => Verdict::unknown(
            ContractReason::NotInInput,
            format!(
                "{object} is not part of the input in any API version that Covenant is configured to read, so it cannot \
                 be checked"
            ),
        ),
        _ => Verdict::unread(&object, lookup),
    }
}

/// Reports an ExternalSecret that does not write the contract's Secret. It may write a different object, or nothing at all.
fn other_target(name: &str, secret_name: &str, producer: &ExternalSecretFacts) -> Option<Verdict> {
    let message = if producer.creation_policy.as_deref() == Some("None") {
        format!(
            "ExternalSecret \"{name}\" produces no Secret: its spec.target.creationPolicy is None, not Owner, Orphan \
             or Merge"
        )
    } else if producer.target_manifest {
        format!("ExternalSecret \"{name}\" produces the object in its spec.target.manifest, not a Secret")
    } else {
        // `status.binding` names the Secret from the last successful sync. Only trust it if that sync is current.
        let is_current = reports(producer, "True") && freshness::is_synced(producer);
        let bound = if is_current { producer.bound_name.as_deref() } else { None };
        let target = bound.or(producer.target_name.as_deref()).unwrap_or(name);
        if target == secret_name {
            return None;
        }

        // `status.binding` can contain arbitrary text, so only print the target if it is a valid Secret name.
        let other = if is_dns_subdomain(target) {
            format!("Secret \"{target}\"")
        } else {
            "another Secret".to_owned()
        };
        format!("ExternalSecret \"{name}\" produces {other}, not Secret \"{secret_name}\"")
    };
    Some(Verdict::no(ContractReason::TargetMismatch, message))
}

/// Whether the ExternalSecret's Ready condition has the given status.
fn reports(producer: &ExternalSecretFacts, status: &str) -> bool {
    producer.ready.as_ref().and_then(|ready| ready.status.as_deref()) == Some(status)
}

fn not_ready(name: &str, producer: &ExternalSecretFacts) -> Option<Verdict> {
    if reports(producer, "True") {
        return None;
    }
    if reports(producer, "False") {
        let message = format!("ExternalSecret \"{name}\" reports that it is not ready");
        return Some(Verdict::no(ContractReason::ExternalSecretNotReady, message));
    }
    let message = format!(
        "ExternalSecret \"{name}\" does not say yet whether it is ready: it has no Ready condition that is True or False, \
         as is normal in a manifest"
    );
    let remedy = "if it is already applied, check that the External Secrets Operator, which writes its status, is running";
    Some(Verdict::unknown(ContractReason::Pending, message).advising(remedy))
}

/// Reports an ExternalSecret that is Ready although the Secret is missing.
fn no_secret(
    name: &str,
    secret_name: &str,
    producer: &ExternalSecretFacts,
    secret: &Lookup<SecretFacts>,
) -> Option<Verdict> {
    let reason = producer.ready.as_ref().and_then(|ready| ready.reason.as_deref());
    let (summary, remedy) = match (reason, secret) {
        (Some("SecretDeleted" | "ResourceDeleted"), _) => (
            format!(
                "ExternalSecret \"{name}\" has deleted Secret \"{secret_name}\", because its source no longer exists \
                 (deletionPolicy Delete)"
            ),
            "restore the source",
        ),
        (Some("SecretMissing" | "ResourceMissing"), _) => (
            format!(
                "ExternalSecret \"{name}\" has found no Secret \"{secret_name}\" to merge into (creationPolicy Merge)"
            ),
            "create the Secret, or set creationPolicy to Owner",
        ),
        (_, Lookup::Absent) => (
            format!(
                "ExternalSecret \"{name}\" reports that it is ready, but Secret \"{secret_name}\" does not exist"
            ),
            if producer.creation_policy.as_deref() == Some("Orphan") {
                "with creationPolicy Orphan a deleted Secret is made again only at the next refresh; if it was never \
                 made, check that its source holds data"
            } else {
                "check that its source holds data (an empty source creates no Secret), and that the External Secrets Operator \
                 is running"
            },
        ),
        _ => return None,
    };
    Some(Verdict::no(ContractReason::TargetMissing, summary).advising(remedy))
}

/// Reports a Secret that the ExternalSecret does not own, or whose ownership is unknown.
fn not_owned(
    name: &str,
    secret_name: &str,
    producer: &ExternalSecretFacts,
    secret: &Lookup<SecretFacts>,
) -> Option<Verdict> {
    let Lookup::Found(secret) = secret else {
        // Ownership cannot be checked, because the Secret could not be read.
        let unknown = Verdict::unread(&format!("Secret \"{secret_name}\""), secret);
        let message = format!(
            "ExternalSecret \"{name}\" reports that it is ready, but Covenant cannot tell if its Secret exists: {}",
            unknown.text.summary
        );
        return Some(Verdict::unknown(unknown.reason, message));
    };
    if !matches!(producer.creation_policy.as_deref(), None | Some("Owner")) {
        return None;
    }

    let mut owners = secret.owner_references.iter();
    let owned = match producer.uid.as_deref() {
        Some(uid) => owners.any(|owner| owner.uid == uid),
        // An ExternalSecret from a manifest has no UID, so look for an owner with its name. Finding none proves that it does
        // not own the Secret. Finding one proves nothing, because names can be reused.
        None => owners.any(|owner| owner.kind == "ExternalSecret" && owner.name == name),
    };

    match (owned, &producer.uid) {
        (true, Some(_)) => None,
        (true, None) => {
            let message = format!(
                "Covenant cannot tell whether Secret \"{secret_name}\" belongs to ExternalSecret \"{name}\": the \
                 ExternalSecret in the input has no metadata.uid"
            );
            let remedy = "export the ExternalSecret and the Secret from the cluster, and check those files";
            Some(Verdict::unknown(ContractReason::NotInInput, message).advising(remedy))
        }
        (false, _) => {
            let message = format!(
                "Secret \"{secret_name}\" is not owned by ExternalSecret \"{name}\", whose creationPolicy is Owner: \
                 something else created the Secret"
            );
            Some(Verdict::no(ContractReason::NotOwned, message))
        }
    }
}

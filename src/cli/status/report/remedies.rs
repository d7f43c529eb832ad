//! Chooses the next step for a failing condition.

use serde_json::Value;

use crate::api::Kind;
use crate::api::conditions::{
    Condition, ContractReason, DatabaseReason, InstanceReason, READY, TenantReason, WorkloadFindingReason,
};
use crate::api::secret_contract::{EffectiveContract, SecretContractStatus, WorkloadFinding};
use crate::cli::status::advice::{self, Remedy};
use crate::cli::status::commands::command;
use crate::cli::view::{DatabaseView, TenantView};
use crate::cli::words;

/// Returns what the user should do about `condition`, or `None` if there is no step to suggest.
pub(super) fn remedy(
    kind: Kind,
    object: &Value,
    condition: &Condition,
    status: &SecretContractStatus,
) -> Option<Remedy> {
    let step = best_step(kind, object, condition, status);
    if step.is_empty() {
        return None;
    }
    if kind == Kind::SecretContract {
        let is_in_messages = lists_findings(condition, status) || message_has_remedy(&condition.reason);
        return Some(Remedy { step, command: command(&condition.reason, object), is_in_messages });
    }
    let is_in_messages =
        advice::step_of_state(object).is_some() || !step_adds_to_message(kind, &condition.reason);
    Some(Remedy { step, command: None, is_in_messages })
}

/// Chooses the most specific step for `condition`. It is empty if there is none.
fn best_step(
    kind: Kind,
    object: &Value,
    condition: &Condition,
    status: &SecretContractStatus,
) -> &'static str {
    let is_secret_missing = condition.reason == ContractReason::SecretNotFound.as_str();
    if is_secret_missing && EffectiveContract::of_object(object).external_secret.is_some() {
        return "check the ExternalSecret that should create it";
    }

    if lists_findings(condition, status)
        && let Some(step) = common_step(&status.workload_findings)
    {
        return step;
    }
    // On a PostgreSQL object, only Ready needs a step: the other conditions have the remedy in their message.
    if kind != Kind::SecretContract && condition.type_ != READY {
        return "";
    }

    if let Some(step) = advice::step_of_state(object) {
        return step;
    }
    let is_refused = condition.reason == TenantReason::CredentialRefused.as_str();
    if is_refused && TenantView::of(object).status.imported {
        return "give the message to the platform team; Covenant never changes the password of an imported database";
    }
    let is_released = condition.reason == DatabaseReason::Released.as_str();
    if is_released && DatabaseView::of(object).is_revoked() {
        return "to give the database to a new Tenant of the same name, use covenant hand-back; for any other Tenant, use \
                covenant reopen (both need the RBAC verb reopen)";
    }
    next_step(kind, &condition.reason)
}

/// Whether `condition` is about the workload findings. Each has its own remedy.
fn lists_findings(condition: &Condition, status: &SecretContractStatus) -> bool {
    condition.reason == ContractReason::ReferenceMissing.as_str()
        && condition.type_ != READY
        && !status.workload_findings.is_empty()
}

/// Looks up the remedy that is defined for `reason`.
pub(super) fn next_step(kind: Kind, reason: &str) -> &'static str {
    let step = words::reason(kind, reason).map(|(_, step)| step);
    step.unwrap_or("this reason comes from a newer controller; use the matching version of the covenant tool")
}

/// Whether a contract's condition message for `reason` already includes the remedy. False for messages that list several
/// errors.
fn message_has_remedy(reason: &str) -> bool {
    use ContractReason as R;
    let lists_errors = [R::KeysInvalid, R::ReferenceMissing, R::InvalidSpec, R::NotSupported];
    R::from_word(reason).is_some_and(|reason| !lists_errors.contains(&reason))
}

/// Whether the remedy of a PostgreSQL object's `reason` tells more than its message. Most messages end with what to do.
fn step_adds_to_message(kind: Kind, reason: &str) -> bool {
    use {DatabaseReason as D, InstanceReason as I, TenantReason as T};
    match kind {
        Kind::PostgreSQLInstance => {
            matches!(I::from_word(reason), None | Some(I::ServerNotObserved | I::InvalidSpec))
        }
        Kind::PostgreSQLDatabase => matches!(
            D::from_word(reason),
            None | Some(D::ServerNotObserved | D::ServerUnreachable | D::Released | D::InvalidSpec)
        ),
        _ => matches!(
            T::from_word(reason),
            None | Some(
                T::Binding
                    | T::BindingComplete
                    | T::ExtensionPending
                    | T::CredentialRefused
                    | T::AdmissionDenied
                    | T::InvalidSpec
            )
        ),
    }
}

/// If all workload findings have the same reason, returns its remedy, which is more specific than the condition's.
fn common_step(findings: &[WorkloadFinding]) -> Option<&'static str> {
    let reason = WorkloadFindingReason::from_word(&findings.first()?.reason)?;
    // The remedy for a missing reference depends on whether the Pod pulls images with the Secret. Each finding has the right one.
    if findings.iter().any(|finding| finding.reason == WorkloadFindingReason::ReferenceMissing.as_str()) {
        return Some("do what each finding says");
    }
    findings.iter().all(|finding| finding.reason == reason.as_str()).then_some(reason.next_step())
}

//! Sees to a Tenant's requests for a new password in every state: delivers the new password, and reports what is answered
//! and what waits. Also computes the RotationComplete condition.

use super::Planner;
use super::bind::stop_if_instance_is_untrusted;
use crate::api::conditions::{
    Condition, ConditionStatus, DatabaseCondition, DatabaseReason, PasswordChangeReason, READY,
    RotationReason, TenantReason,
};
use crate::api::names::{REVOKE_ANNOTATION, ROTATE_ANNOTATION};
use crate::api::phases::TenantPhase;
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::api::postgresql_tenant::requests::Request;
use crate::controller::database::binding::access::AccessConditions;
use crate::controller::database::binding::observation::{Delivery, Observation};
use crate::controller::database::binding::pending::{self, PendingChange};
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::texts::{self, NOT_REVOKED};
use crate::controller::database::rotation::Waiting;
use crate::objects::{Database, Tenant};
use crate::rules::conditions::{Wanted, merged};

const TYPE: &str = DatabaseCondition::RotationComplete.as_str();

const IMPORT: &str = "Covenant never changes an imported database's password. Ask the platform team to set it on the \
    server and in the credentials that the Database's credentialRef names.";

const NOT_ROTATED: &str = "the requested rotation is not done.";

const REVOKED: &str = "The old credentials are revoked, and the new ones are not in the Secret yet. Covenant retries \
    automatically; if this persists, check the Ready condition.";

const REPLACED: &str = "The old credentials no longer work, and the new ones are not in the Secret yet. Covenant retries \
    automatically; if this persists, check the Ready condition.";

const NOT_CONFIRMED: &str = "the requested revocation cannot be confirmed until the Secret is delivered. After a restore, \
    the request may be old and already done. To end access now, ask a resource administrator to revoke the \
    PostgreSQLDatabase's password.";

/// The Database whose credentials the Tenant has received. `None` if no Secret was ever delivered, or if the Tenant and the
/// Database do not refer to each other.
fn find_delivered_database<'a>(planner: &Planner<'a>) -> Option<&'a Database> {
    let tenant = planner.tenant;
    tenant.status.binding.as_ref()?;
    let database = planner.graph.database_of(tenant)?;
    (database.is_assigned_to(&tenant.metadata.uid) && tenant.records(database)).then_some(database)
}

/// Whether the Secret must be brought up to date before the other steps, because a `rotate` or `revoke` request may have
/// replaced its password. That applies even if the Tenant has a problem that otherwise stops deliveries, except for an
/// invalid spec or a missing or replaced Instance.
pub(super) fn must_deliver(planner: &Planner<'_>) -> bool {
    let tenant = planner.tenant;
    let Some(database) = find_delivered_database(planner) else { return false };
    let requests_done_on_server = database.status.answered();
    let requests_in_secret = tenant.status.answered_of_database();
    let is_secret_behind = requests_done_on_server.is_pending(&requests_in_secret);
    let is_instance_trusted =
        || stop_if_instance_is_untrusted(planner, database, TenantPhase::Bound).is_continue();
    planner.context.delivery == Delivery::Due
        && (tenant.awaits_revocation() || is_secret_behind)
        && tenant.spec_errors.is_none()
        && is_instance_trusted()
}

/// Adds the progress of the `rotate` and `revoke` requests to a status that is about to be written. It records which
/// requests the delivered Secret satisfies, and updates RotationComplete. An unfinished request gets the condition
/// PasswordChangePending, and a note in the Ready message.
pub(super) fn add_request_progress(
    planner: &Planner<'_>,
    mut status: PostgreSQLTenantStatus,
    mut ready: Ready<TenantReason>,
) -> (PostgreSQLTenantStatus, Ready<TenantReason>) {
    pending::remove(&mut status.conditions);
    let tenant = planner.tenant;
    if !tenant.metadata.is_deleting
        && let Some(database) = find_delivered_database(planner)
    {
        if let Delivery::Delivered { answered, login, .. } = &planner.context.delivery {
            status.rotation.clone_from(&answered.rotate);
            status.revocation.clone_from(&answered.revoke);
            status.login = login.as_deref().cloned();
        }
        status.conditions = conditions(planner, database, &status);
    }

    if find_delivered_database(planner).is_some() {
        let (generation, now) = (tenant.metadata.generation, planner.now);
        AccessConditions { conditions: &mut status.conditions, generation, now }
            .set_awaiting_logins(planner.context);
    } else {
        status.conditions.retain(|condition| condition.type_ != DatabaseCondition::AwaitingLogins.as_str());
    }

    if let Some(change) = pending_change(planner, &status, &ready) {
        // Fold the other notes into the message, so that this note comes last.
        ready.message = ready.text();
        ready.notes.clear();
        change.append_to(&mut ready.message);
        change.record(
            &mut status.conditions,
            &tenant.status.conditions,
            tenant.metadata.generation,
            planner.now,
        );
    }
    (status, ready)
}

/// Describes the Tenant's `revoke` or `rotate` request that `status` does not show as done, with what it is waiting for. A
/// revocation takes precedence. Returns `None` if there is nothing to report, as for an imported database, whose password
/// Covenant never changes.
fn pending_change(
    planner: &Planner<'_>,
    status: &PostgreSQLTenantStatus,
    ready: &Ready<TenantReason>,
) -> Option<PendingChange> {
    use PasswordChangeReason::{NewPasswordPending, RevocationPending};

    let database = planner.graph.database_of(planner.tenant);
    if database.is_some_and(Database::is_import) {
        return None;
    }

    // `status` is about to be written, and may complete requests that the stored status still shows as pending.
    let pending_in_stored_status = planner.tenant.pending_requests();
    let pending = pending_in_stored_status.unanswered(&status.answered());
    let has_had_secret = status.binding.is_some();
    if pending.revoke.is_none() {
        // At most a rotation is pending. Report it only if a problem of the Tenant holds it up.
        let is_held_up = !matches!(
            ready.reason,
            TenantReason::Ready | TenantReason::ServerNotAnswering | TenantReason::DeliveryPending
        );
        if has_had_secret && pending.rotate.is_some() && is_held_up {
            return Some(PendingChange::new(NewPasswordPending, NOT_ROTATED.to_owned()));
        }
        return None;
    }

    if !has_had_secret {
        // A Tenant that was restored without its status may still have the annotation of a finished revocation. Until its
        // Secret is delivered, say only that the revocation cannot be confirmed.
        return Some(PendingChange::new(RevocationPending, NOT_CONFIRMED.to_owned()));
    }

    Some(match &planner.context.observation {
        Observation::Unreachable { message } | Observation::Failed { message, .. } => {
            let cause = texts::for_team(message, planner.tenant);
            texts::blocked_duty(RevocationPending, &cause, &ready.text(), planner.context.has_closed_logins())
        }
        // The server has carried out this revocation, but the new password is not in the Secret yet.
        Observation::Verified { verification, .. } if verification.tenant_revocation == pending.revoke => {
            PendingChange::undelivered()
        }
        _ => PendingChange::new(RevocationPending, pending_revocation_note(database)),
    })
}

/// The note for a revocation that has not been carried out yet. It refers to the Database's status if that explains the
/// delay.
fn pending_revocation_note(database: Option<&Database>) -> String {
    if database.is_some_and(status_explains_delay) {
        return format!("{NOT_REVOKED}. If this persists, the status of the PostgreSQLDatabase says why.");
    }
    format!("{NOT_REVOKED}.")
}

/// Whether the Database's status reports an error or a blocked password change. Merely waiting for the first check of the
/// server does not count.
fn status_explains_delay(database: &Database) -> bool {
    let conditions = &database.status.conditions;
    let is_unready =
        conditions.iter().any(|stored| stored.type_ == READY && stored.status == ConditionStatus::False);
    let has_fault = is_unready && database.reason() != Some(DatabaseReason::ServerNotObserved);
    has_fault || pending::find(conditions).is_some()
}

/// Returns the conditions of `status` with RotationComplete updated.
///
/// RotationComplete is removed once `spec.rotation` is unset and the Tenant uses only its original login role. (Rotation
/// alternates between that role and a second one.)
pub(super) fn conditions(
    planner: &Planner<'_>,
    database: &Database,
    status: &PostgreSQLTenantStatus,
) -> Vec<Condition> {
    let tenant = planner.tenant;
    let uses_second_role = status.login.as_ref().is_some_and(|login| login.username != database.login_role);
    // During an overlap, the role from before the last rotation can still log in.
    if tenant.rotation.is_none() && !has_overlap(status) && !uses_second_role {
        return status.conditions.iter().filter(|condition| condition.type_ != TYPE).cloned().collect();
    }
    let Some((reason, message)) = progress(planner, database, status) else {
        return status.conditions.clone();
    };
    let holds =
        if reason == RotationReason::Complete { ConditionStatus::True } else { ConditionStatus::False };
    let wanted = Wanted { type_: TYPE, status: holds, reason: reason.as_str(), message };
    merged(&status.conditions, [wanted], tenant.metadata.generation, planner.now)
}

/// The reason and the message of RotationComplete.
type Progress = (RotationReason, String);

/// The reason and message for the condition RotationComplete, or `None` to keep the stored condition.
fn progress(planner: &Planner<'_>, database: &Database, status: &PostgreSQLTenantStatus) -> Option<Progress> {
    let tenant = planner.tenant;
    if database.is_import() {
        return Some((RotationReason::RotationBlocked, format!("{IMPORT} Remove spec.rotation.")));
    }
    if let Some(progress) = progress_of_reset(planner, database, status) {
        return Some(progress);
    }

    if let Some(verification) = planner.context.observation.verification()
        && let Some(waiting) = &verification.rotation_waits
    {
        // At the last check of the server, the Secret was still to be written. `status` shows whether it has been since.
        if waiting.reason == RotationReason::DeliveryPending {
            return Some(progress_of_delivery(tenant, status));
        }
        return Some((waiting.reason, texts::from_server(&waiting.message)));
    }

    if is_unfinished(tenant, status) {
        progress_while_unfinished(planner, status)
    } else {
        progress_once_finished(planner)
    }
}

/// The reason and message for RotationComplete from the request for a revocation until its password is delivered, and while
/// the Secret lacks the password of a `rotate` on the Database. `None` at any other time.
///
/// Both end an overlap at once, so what the stored condition or an earlier check says about the old role no longer holds.
fn progress_of_reset(
    planner: &Planner<'_>,
    database: &Database,
    status: &PostgreSQLTenantStatus,
) -> Option<Progress> {
    // Without a Secret, there are no old credentials.
    status.binding.as_ref()?;

    let tenant = planner.tenant;
    let observation = &planner.context.observation;
    let in_secret = status.answered_of_database();
    let own = tenant.requests.unanswered(&status.answered()).revoke;
    let is_confirmed = observation.verification().is_some_and(|found| found.tenant_revocation == own);
    let database_waits =
        database.awaits_revocation() && database.pending_requests().wants_revocation(&in_secret);

    if (own.is_some() && !is_confirmed) || (database_waits && is_unfinished(tenant, status)) {
        // A controller that has just started knows less than the stored condition.
        if matches!(observation, Observation::NotYet)
            && let Some(stored) = stored_progress_of_reset(status)
        {
            return Some(stored);
        }
        let undelivered = (RotationReason::DeliveryPending, Waiting::UNDELIVERED.to_owned());
        return Some(blocked_by_check(observation, "revocation").unwrap_or(undelivered));
    }
    if own.is_some() {
        return Some((RotationReason::DeliveryPending, REVOKED.to_owned()));
    }

    // While the Database has a request left, the Secret may be ahead of its status.
    if !database.pending_requests().is_empty() {
        return None;
    }
    let done = database.status.answered();
    if !done.is_pending(&in_secret) {
        return None;
    }
    let message = if done.wants_revocation(&in_secret) { REVOKED } else { REPLACED };
    Some((RotationReason::DeliveryPending, message.to_owned()))
}

/// The stored RotationComplete, if it has a reason that a revocation can give.
fn stored_progress_of_reset(status: &PostgreSQLTenantStatus) -> Option<Progress> {
    let stored = status.conditions.iter().find(|condition| condition.type_ == TYPE)?;
    match RotationReason::from_word(&stored.reason)? {
        reason @ (RotationReason::RotationBlocked | RotationReason::DeliveryPending) => {
            Some((reason, stored.message.clone()))
        }
        _ => None,
    }
}

/// The reason and message for RotationComplete if the last check of the server has failed, and so holds up the `request`.
fn blocked_by_check(observation: &Observation, request: &str) -> Option<Progress> {
    let (Observation::Unreachable { message } | Observation::Failed { message, .. }) = observation else {
        return None;
    };
    Some((RotationReason::RotationBlocked, format!("The {request} waits: {}", texts::from_server(message))))
}

/// Whether a rotation or revocation is still in progress, for a Tenant that gets the condition RotationComplete. This goes
/// by `status`, which describes the Secret that applications read. The last check of the server may be older or newer.
fn is_unfinished(tenant: &Tenant, status: &PostgreSQLTenantStatus) -> bool {
    // After `spec.rotation` is removed, a Tenant keeps the condition until it uses only its original role.
    let is_switching_back = tenant.rotation.is_none();
    // During an overlap, the role from before the last rotation can still log in.
    has_overlap(status) || is_switching_back || tenant.requests.is_pending(&status.answered())
}

/// The reason and message for RotationComplete during a rotation or revocation. It is blocked if the last check of the
/// server failed. Otherwise, a stored condition that is already False is kept, by returning `None`.
fn progress_while_unfinished(planner: &Planner<'_>, status: &PostgreSQLTenantStatus) -> Option<Progress> {
    let is_revocation = planner.tenant.requests.wants_revocation(&status.answered());
    let request = if is_revocation { "revocation" } else { "rotation" };
    if let Some(blocked) = blocked_by_check(&planner.context.observation, request) {
        return Some(blocked);
    }
    let is_reported = status
        .conditions
        .iter()
        .any(|stored| stored.type_ == TYPE && stored.status == ConditionStatus::False);
    if is_reported {
        return None;
    }
    Some(progress_of_delivery(planner.tenant, status))
}

/// The reason and message for RotationComplete when the status shows no rotation in progress. Complete also requires a
/// verification on the server. Until then, `None` keeps the stored condition.
fn progress_once_finished(planner: &Planner<'_>) -> Option<Progress> {
    let observation = &planner.context.observation;
    // While the stored credentials are refused, Covenant disables no role, so it cannot promise that only one can log in.
    if let Observation::Failed { reason: DatabaseReason::CredentialRefused, message } = observation {
        let message = format!("The roles are not verified: {}", texts::from_server(message));
        return Some((RotationReason::RotationBlocked, message));
    }

    // Use the last verification, not `observation`. A server that is reported as unusable may still have done the rotation.
    let verification = planner.evidence.verification()?;
    // That verification still saw a rotation in progress.
    if verification.rotation_waits.is_some() {
        return None;
    }
    Some((
        RotationReason::Complete,
        "Of this tenant's roles, only the one in the Secret can log in.".to_owned(),
    ))
}

/// The reason and message for RotationComplete during a rotation. The new credentials are in the Secret if the status shows
/// an overlap (the previous role can still log in), and no further `rotate` request is pending. Otherwise they have yet to
/// be delivered.
fn progress_of_delivery(tenant: &Tenant, status: &PostgreSQLTenantStatus) -> Progress {
    if has_overlap(status) && !tenant.requests.wants_rotation(&status.answered()) {
        (
            RotationReason::OverlapRunning,
            "The Secret has the new credentials. The old credentials still work.".to_owned(),
        )
    } else {
        (RotationReason::DeliveryPending, Waiting::UNDELIVERED.to_owned())
    }
}

/// Whether the role that the Secret had before the last rotation can still log in.
fn has_overlap(status: &PostgreSQLTenantStatus) -> bool {
    status.login.as_ref().is_some_and(|login| login.previous_username.is_some())
}

/// A warning for the Ready message if a `rotate` or `revoke` annotation has had no effect. The webhook cannot give this
/// warning, because it is not called for annotation changes.
pub(super) fn ignored_request_note(
    planner: &Planner<'_>,
    database: &Database,
    status: &PostgreSQLTenantStatus,
) -> Option<String> {
    let tenant = planner.tenant;
    let answered = status.answered();
    if database.is_import() && tenant.requests.is_pending(&answered) {
        return Some(format!("{ROTATE_ANNOTATION} and {REVOKE_ANNOTATION} have no effect here. {IMPORT}"));
    }
    if tenant.rotation.is_none() && tenant.requests.wants_rotation(&answered) {
        return Some(format!(
            "the annotation {ROTATE_ANNOTATION} has no effect on a tenant without spec.rotation. Add spec.rotation: {{}} \
             to rotate without failed logins, or ask a resource administrator to reset the password now: {}",
            Request::Rotate.on_database(&database.metadata.name)
        ));
    }
    None
}

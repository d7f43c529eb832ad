//! Plans the next step for a bound Tenant, whose `status.databaseRef` is set. Checks that the Database still refers to the
//! Tenant, and delivers the Secret.
//!
//! The controller does not correct a wrong `status.databaseRef`; the Tenant must be deleted instead. The exception is a
//! status from a backup, which the module `restored` discards.

use std::ops::ControlFlow::Break;

use super::bind::{bound_fields, trusted_instance};
use super::shared::{self, Access};
use super::{Planner, differences, restored, rotation};
use crate::api::conditions::{DatabaseReason, InstanceReason, TenantReason};
use crate::api::phases::TenantPhase;
use crate::api::postgresql_database::effective::is_rotation_pending;
use crate::api::postgresql_tenant::requests::Request;
use crate::api::postgresql_tenant::{DeliveredSecret, PostgreSQLTenantStatus};
use crate::controller::database::binding::observation::{Delivery, Observation};
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{Act, Decided, Step, StepName};
use crate::controller::database::binding::{pending, texts};
use crate::controller::database::objects::{Database, Instance};

pub(super) fn plan(planner: &Planner<'_>, recorded: &str) -> Decided {
    let on_record = planner.carrying.iter().find(|database| planner.tenant.records(database));
    match (on_record, planner.carrying.as_slice()) {
        (Some(database), [_]) => plan_mutual_binding(planner, database),
        // The hand-back was quicker than this Tenant's reconcile, so the status still has the Database's former UID.
        (None, [database]) if database.is_being_handed_back() && database.metadata.name == recorded => {
            Break(restored::plan(planner))
        }
        // Another Database names this Tenant in `spec.tenantRef`, so report Conflict instead of DatabaseLost.
        (None, [_, ..]) => Break(planner.contradiction(planner.phase_when_bound())),
        // No Database has the UID in `status.databaseRef`. UIDs are never reused, so the loss is permanent.
        (None, []) if planner.recorded().is_none() => {
            Break(planner.stay(TenantPhase::Lost, TenantReason::DatabaseLost, texts::lost(recorded)))
        }
        _ => Break(planner.contradiction(Some(TenantPhase::Bound))),
    }
}

/// Plans for a Tenant and a Database that name each other. If another Database has reserved the database or role name, the
/// Tenant reports a Conflict but keeps its Secret.
fn plan_mutual_binding(planner: &Planner<'_>, database: &Database) -> Decided {
    let name = &database.metadata.name;
    let fields = differences(planner.tenant, database);
    if !fields.is_empty() {
        // The Tenant's spec now asks for another database. Admission allows that edit if someone has cleared `status.phase`.
        // Keep the Tenant linked to its current Database, but report Pending so that the team can revert the edit.
        return Break(planner.stay(
            TenantPhase::Pending,
            TenantReason::Conflict,
            texts::differs(name, &fields),
        ));
    }
    if database.metadata.is_deleting {
        let message = texts::database_deleting(name);
        return Break(planner.stay(TenantPhase::Bound, TenantReason::DatabaseDeleting, message));
    }
    planner.protected()?;
    trusted_instance(planner, database, TenantPhase::Bound)?;
    // Report a Conflict if another Database has reserved the database or role name. A missing Lease needs no action here,
    // because the Database's reconcile creates it again.
    if let Some(claim) = planner.taken_claim() {
        let message = texts::claim_lost_when_bound(claim, database);
        return Break(planner.stay(TenantPhase::Bound, TenantReason::Conflict, message));
    }
    Break(deliver_and_report(planner, database))
}

/// Computes the status of a bound Tenant. First delivers the Tenant's Secret, if a delivery is due.
///
/// An outage of the PostgreSQL server is reported in the ServerReachable condition. While the server is down or not checked
/// yet, a Ready Tenant stays Ready, and a Tenant that reports DatabaseLost or CredentialRefused keeps that reason.
fn deliver_and_report(planner: &Planner<'_>, database: &Database) -> Step {
    let context = planner.context;
    let fields = bound_fields(planner, database);
    let bound = |reason, message: String| {
        planner.report(StepName::ReportStatus, TenantPhase::Bound, fields.clone(), Ready::no(reason, message))
    };
    let was_delivered = planner.tenant.status.binding.is_some();
    if let Observation::Failed { reason, message } = &context.observation
        && (!was_delivered || breaks_credential(*reason))
    {
        // Update the Tenant's Secret even though PostgreSQL refused the controller's login. The Secret may hold an outdated
        // password, and the password in the credential store may still work for the application.
        if was_delivered && *reason == DatabaseReason::CredentialRefused && context.delivery == Delivery::Due
        {
            return Step::Act(Act::Deliver);
        }
        let ready =
            Ready::no(tenant_reason(*reason), texts::from_server(message)).with_notes(endpoint_note(planner));
        return planner.report(StepName::ReportStatus, TenantPhase::Bound, fields, ready);
    }
    if let (Observation::NotYet | Observation::Unreachable { .. }, Some(TenantPhase::Bound)) =
        (&context.observation, planner.tenant.phase())
        && let Some(reason @ (TenantReason::DatabaseLost | TenantReason::CredentialRefused)) =
            planner.tenant.reason()
    {
        return bound(reason, pending::plain_message(&planner.tenant.status.conditions));
    }
    let undelivered = |message: String| bound(TenantReason::DeliveryPending, message).or_wait();
    let is_replaced = is_replaced(planner, database);
    let (secret, credential_url, answered, login) = match &context.delivery {
        Delivery::Due => return Step::Act(Act::Deliver),
        Delivery::Unknown | Delivery::Untested if is_replaced => {
            return undelivered(texts::PASSWORD_NOT_DELIVERED.to_owned());
        }
        Delivery::Untested => return bound(TenantReason::DeliveryPending, texts::UNTESTED.to_owned()),
        Delivery::Unknown if planner.tenant.awaits_revocation() && !database.is_import() => {
            return undelivered(texts::REVOCATION_UNCONFIRMED.to_owned());
        }
        Delivery::Unknown => {
            let conditions = rotation::conditions(planner, database, &planner.tenant.status);
            let reclaim_policy = planner.reclaim_policy(&fields);
            let status =
                PostgreSQLTenantStatus { reclaim_policy, conditions, ..planner.tenant.status.clone() };
            return planner.tenant.write_status(StepName::ReportStatus, status).or_wait();
        }
        Delivery::Delivered { answered, .. } if database.status.answered().is_pending(answered) => {
            return undelivered(texts::PASSWORD_NOT_DELIVERED.to_owned());
        }
        Delivery::Failed { reason, message } if is_replaced => {
            return bound(
                *reason,
                format!("{}. {}", message.trim_end_matches('.'), texts::PASSWORD_NOT_DELIVERED),
            );
        }
        Delivery::Failed { reason, message } => return bound(*reason, message.clone()),
        Delivery::NotYet => {
            let (reason, message) = awaited_verification(planner, database);
            return bound(reason, message);
        }
        Delivery::Delivered { secret, credential_url, answered, login, .. } => {
            (secret, credential_url, answered, login)
        }
    };
    let (extensions, missing) = match &context.observation {
        Observation::Verified { verification, .. } => {
            (&verification.extensions, verification.missing_extensions.as_ref())
        }
        _ => (&planner.tenant.status.installed_extensions, None),
    };
    let mut delivered = PostgreSQLTenantStatus {
        secret_name: Some(secret.clone()),
        binding: Some(DeliveredSecret { name: secret.clone() }),
        credential_url: credential_url.clone(),
        rotation: answered.rotate.clone(),
        revocation: answered.revoke.clone(),
        login: login.as_deref().cloned(),
        installed_extensions: extensions.clone(),
        ..fields.clone()
    };
    delivered.conditions = rotation::conditions(planner, database, &delivered);
    let ready = readiness(planner, database, &delivered, missing);
    let phase =
        if ready.reason == TenantReason::Ready { TenantPhase::Ready } else { TenantPhase::Provisioning };
    planner.report(StepName::ReportStatus, phase, delivered, ready)
}

/// The Ready condition of a Tenant whose Secret is delivered. `missing` is the server's error about its extensions.
fn readiness(
    planner: &Planner<'_>,
    database: &Database,
    delivered: &PostgreSQLTenantStatus,
    missing: Option<&String>,
) -> Ready<TenantReason> {
    let Planner { tenant, context, .. } = planner;
    let awaited = tenant.extensions.iter().find(|wanted| !delivered.installed_extensions.contains(wanted));
    let verification = context.observation.verification();
    let ready = match (missing, awaited, shared::access(planner, database)) {
        (Some(message), ..) => Ready::no(TenantReason::ExtensionNotAvailable, texts::from_server(message)),
        (_, Some(name), _) => Ready::no(TenantReason::ExtensionPending, texts::extension_to_come(name)),
        (.., Access::Denied(message)) => Ready::no(TenantReason::DatabaseNotAccessible, message),
        (.., Access::StillDenied) => {
            // The stored message has its notes already.
            return Ready::no(
                TenantReason::DatabaseNotAccessible,
                pending::plain_message(&tenant.status.conditions),
            );
        }
        (.., Access::Granted) => {
            let message = texts::delivered(delivered.secret_name.as_deref().unwrap_or_default());
            Ready::yes(TenantReason::Ready, message)
                .with_notes(verification.and_then(|found| found.note.clone()))
        }
    };
    let inherited = verification.is_some_and(|found| found.is_password_inherited).then(|| {
        texts::password_is_inherited(
            Request::Revoke.on_tenant(&tenant.metadata.namespace, &tenant.metadata.name),
        )
    });
    ready
        .with_notes(endpoint_note(planner))
        .with_notes(rotation::note(planner, database, delivered))
        .with_notes(inherited)
}

fn endpoint_note(planner: &Planner<'_>) -> Option<String> {
    let is_earlier =
        matches!(planner.context.delivery, Delivery::Delivered { has_earlier_endpoint: true, .. });
    is_earlier.then(|| texts::EARLIER_ENDPOINT.to_owned())
}

/// The reason and message of a Tenant whose database has not been verified yet.
fn awaited_verification(planner: &Planner<'_>, database: &Database) -> (TenantReason, String) {
    let Observation::Unreachable { message } = &planner.context.observation else {
        return (TenantReason::BindingComplete, texts::binding_complete(&database.metadata.name));
    };
    match planner.graph.instance(&database.instance).and_then(Instance::reason) {
        None | Some(InstanceReason::Ready | InstanceReason::ServerNotObserved) => {
            (TenantReason::BindingComplete, texts::waits_for_server(message))
        }
        Some(reason) => (
            TenantReason::InstanceNotReady,
            texts::instance_not_ready(&database.instance, reason.as_str(), message),
        ),
    }
}

/// Whether the password in the Tenant's Secret is known to have been reset or revoked.
fn is_replaced(planner: &Planner<'_>, database: &Database) -> bool {
    let status = &planner.tenant.status;
    let is_revoked = matches!(&planner.context.observation, Observation::Verified { verification, .. }
        if is_rotation_pending(verification.tenant_revocation.as_deref(), status.answered().revoke.as_deref()));
    status.binding.is_some()
        && (is_revoked || database.status.answered().is_pending(&status.answered_of_database()))
}

/// Whether this Database error makes the credential in the Tenant's Secret useless. Other errors are not reported on a
/// Tenant that already has its Secret.
const fn breaks_credential(reason: DatabaseReason) -> bool {
    matches!(reason, DatabaseReason::DatabaseLost | DatabaseReason::CredentialRefused)
}

/// Maps a Database's failure reason to the one that its Tenant reports.
const fn tenant_reason(reason: DatabaseReason) -> TenantReason {
    match reason {
        DatabaseReason::DatabaseLost => TenantReason::DatabaseLost,
        DatabaseReason::CredentialRefused => TenantReason::CredentialRefused,
        _ => TenantReason::ProvisioningFailed,
    }
}

//! Removes a deleted Database's finalizer, unless a revocation or the end of a grant is still owed. Nothing would carry
//! them out afterwards.

use super::Planner;
use crate::api::conditions::DatabaseReason;
use crate::api::names;
use crate::api::phases::DatabasePhase;
use crate::controller::database::binding::observation::{Crds, Observation};
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{EventReason, Step, StepName, remove_finalizer};
use crate::controller::database::binding::texts;
use crate::controller::database::duties::{ClusterView, Duty, Scope, Spared};

/// Removes the finalizer of a deleted Database, or reports why that must wait. `kept` describes what stays on the server,
/// for the final Event.
pub(super) fn plan(planner: &Planner<'_>, kept: Option<String>) -> Step {
    match explain_blocked_deletion(planner) {
        Some(message) => planner
            .report_status(DatabasePhase::Deleting, Ready::no(DatabaseReason::DeletionBlocked, message)),
        None => remove_finalizer_with_event(planner, EventReason::DatabaseRetained, kept),
    }
}

/// Finishes a deletion without dropping the data, despite the policy Delete, because another Database object names the same
/// database or role on the server.
///
/// The deletion does not wait for the other Database to go: deleting that one would then trigger this drop, even if its own
/// policy is Retain.
pub(super) fn plan_spared(planner: &Planner<'_>, spared: &Spared) -> Step {
    let Planner { database, duties, .. } = *planner;
    let report = |reason, message| planner.report_status(DatabasePhase::Deleting, Ready::no(reason, message));
    if let Some(blocker) = explain_blocked_deletion(planner) {
        return report(DatabaseReason::ConflictOnDelete, texts::spared_for_now(spared, &blocker));
    }
    // The status still announces the drop, and another controller's finalizer may keep the object around. So correct the
    // status first, and remove the finalizer once there is nothing left to write (`Idle`).
    let message = texts::spared(database, spared, duties.is_data_gone);
    let event = texts::spared_event(&message, spared);
    match report(DatabaseReason::Conflict, message) {
        Step::Idle => remove_finalizer_with_event(planner, EventReason::Conflict, Some(event)),
        write => write,
    }
}

/// Says why the finalizer must stay: a revocation is unfinished, or a grant has not ended.
/// Returns `None` if nothing blocks the deletion, if the `abandon` annotation is set, or if the CRDs are being deleted.
fn explain_blocked_deletion(planner: &Planner<'_>) -> Option<String> {
    let database = planner.database;
    if database.is_abandoned || planner.context.crds == Crds::Deleted {
        return None;
    }
    if has_unfinished_revocation(planner) {
        return Some(texts::deletion_waits_for_revocation(database));
    }
    has_grants_left(planner).then(|| texts::deletion_waits_for_grants(database))
}

/// Plans the removal of the finalizer. Its Event has `kept`, which describes what stays on the server, and a warning for
/// each password change or grant that is left unfinished. If there is nothing to say, there is no Event.
fn remove_finalizer_with_event(planner: &Planner<'_>, reason: EventReason, mut kept: Option<String>) -> Step {
    let Planner { database, duties, .. } = *planner;
    if has_unfinished_revocation(planner) {
        // Whether the revocation got as far as disabling the roles of a verified database.
        let has_closed_logins = duties.is_done(Duty::Revoke) && database.status.identity.is_some();
        kept = Some(texts::revocation_given_up(kept.as_deref(), has_closed_logins));
    } else if may_be_locking_out(planner) {
        kept = Some(texts::lock_out_given_up(kept.as_deref()));
    }
    if has_grants_left(planner) {
        kept = Some(texts::grants_given_up(kept.as_deref()));
    }

    let step =
        remove_finalizer(StepName::RemoveDatabaseFinalizer, &database.metadata, names::DATABASE_FINALIZER);
    match kept {
        Some(message) => step.with_event(reason, message),
        None => step,
    }
}

const fn is_dropped(planner: &Planner<'_>) -> bool {
    matches!(planner.context.observation, Observation::Dropped { .. })
}

/// Whether the database still exists, and a grant from or to it has yet to be revoked.
fn has_grants_left(planner: &Planner<'_>) -> bool {
    !is_dropped(planner) && !planner.duties.is_done(Duty::EndGrants)
}

/// Whether a requested revocation has yet to end the old access or to set a new password. False for a database that was
/// dropped, imported or never provisioned.
fn has_unfinished_revocation(planner: &Planner<'_>) -> bool {
    let Planner { database, graph, duties, now, .. } = *planner;
    let cluster = ClusterView::new(database, graph.bound_tenant(database), Scope::Access, now);
    cluster.asks_for(Duty::Revoke)
        && !is_dropped(planner)
        && !(duties.is_done(Duty::Revoke) && duties.is_done(Duty::SetPassword))
        && database.has_provisioning_record()
        && !database.is_import()
}

/// Whether Covenant may be halfway through locking the former team out of a retained database. That happens when the
/// Database is re-opened for other Tenants, or gets a `rotate` request without a Tenant. Both disable the owner role until
/// its new password is set. Unlike a revocation, neither delays the deletion, so the caller only warns.
fn may_be_locking_out(planner: &Planner<'_>) -> bool {
    let Planner { database, duties, now, .. } = *planner;
    // Covenant locks nobody out of a database that is imported, was never verified, or is being dropped.
    if database.is_import()
        || database.status.identity.is_none()
        || database.has_started_drop()
        || is_dropped(planner)
    {
        return false;
    }

    // A team has used the Database, which has not been verified since it lost `spec.tenantRef`.
    let is_reopening = database.tenant_ref.is_none()
        && (database.status.twin_role.is_some() || database.former_team().is_some())
        && !matches!(
            database.reason(),
            Some(DatabaseReason::Available | DatabaseReason::FormerAccessRemains)
        );
    let is_rotating = ClusterView::new(database, None, Scope::Access, now).asks_for(Duty::SetPassword)
        && !duties.is_done(Duty::SetPassword);
    is_reopening || is_rotating
}

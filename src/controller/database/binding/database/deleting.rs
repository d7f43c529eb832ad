//! Plans for a Database that is being deleted. The finalizer stays while a Tenant uses the Database. After that, the data is
//! dropped if the reclaim policy says so, and the finalizer is removed.

use super::{Planner, TenantState, record_release, releasing_status, removal};
use crate::api::conditions::{DatabaseReason, TenantReason};
use crate::api::names;
use crate::api::phases::{DatabasePhase, TenantPhase};
use crate::api::refs::TenantRef;
use crate::controller::database::binding::claims::CLAIMS;
use crate::controller::database::binding::notes::Summary;
use crate::controller::database::binding::observation::{Crds, Observation};
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{Act, Step, StepName};
use crate::controller::database::binding::texts;
use crate::controller::database::duties::{
    Cause, DROP_STARTED, DropCause, Duty, Scope, Server, started_message,
};
use crate::objects::Tenant;

/// Plans the next step for a Database that is being deleted. The deletion is blocked while a Tenant uses or may use the
/// Database, unless Covenant's CRDs are being deleted too. After that, `finalize` drops or retains the data.
pub(super) fn plan(planner: &Planner<'_>) -> Step {
    let database = planner.database;
    if !database.metadata.has_finalizer(names::DATABASE_FINALIZER) {
        return Step::Idle;
    }
    match planner.context.crds {
        Crds::NotRead => return Step::Act(Act::ReadCrds),
        Crds::Deleted => return finalize(planner),
        Crds::Installed | Crds::Unreadable => {}
    }

    let is_named_in_a_tenant_status = || planner.has_referrers();
    let Some(tenant) = &database.tenant_ref else {
        return if is_named_in_a_tenant_status() {
            report_deletion_blocked(planner)
        } else {
            finalize(planner)
        };
    };

    let tenant_state = planner.tenant_state(&tenant.uid);
    // "Released" means that `status.release` records the Tenant's deletion. Then wait until the Tenant is gone.
    let is_released = database.release_of(&tenant.uid).is_some();
    if is_released && matches!(tenant_state, TenantState::Deleting(_)) {
        let (phase, ready) = releasing_status(tenant, database, database.awaits_drop());
        return planner.report_status(phase, ready);
    }
    if is_named_in_a_tenant_status() {
        return report_deletion_blocked(planner);
    }

    let may_have_data = database.has_provisioning_record() && !database.is_import();
    match tenant_state {
        // The Tenant's status does not name the Database, but someone may have cleared that status. So keep the Database
        // if it may have the Tenant's data, or if there are other signs of a binding.
        TenantState::Live(_) | TenantState::Deleting(_) if may_have_data => report_deletion_blocked(planner),
        TenantState::Live(live) if may_be_bound_to_it(planner, live) => report_deletion_blocked(planner),
        // The Tenant is in the middle of binding. Wait until its status shows that it will not finish.
        TenantState::Live(live) if !has_acknowledged_deletion(live) => Step::Idle,
        // First record the Tenant's deletion, with the reclaim policy that applies to the data.
        TenantState::Gone if may_have_data && !is_released => {
            let policy = planner.policy_of_release();
            let was_binding_complete = None; // Only the Tenant's status could tell.
            record_release(planner.graph, database, tenant, policy, was_binding_complete, planner.now)
        }
        TenantState::Live(_) | TenantState::Deleting(_) | TenantState::Gone => finalize(planner),
    }
}

/// Reports that the deletion is blocked, because a Tenant uses or may use the Database.
///
/// The message names the Tenants whose status refers to the Database or, if there are none, the Tenant in `spec.tenantRef`.
fn report_deletion_blocked(planner: &Planner<'_>) -> Step {
    let mut tenants: Vec<TenantRef> =
        planner.graph.referrers(planner.database).map(Tenant::identity).collect();
    if tenants.is_empty() {
        tenants.extend(planner.database.tenant_ref.clone());
    }
    planner.report_status(
        DatabasePhase::Deleting,
        Ready::no(DatabaseReason::DeletionBlocked, texts::deletion_blocked(&tenants, planner.database)),
    )
}

/// Whether the Tenant may be bound to this Database, even if someone has cleared the Tenant's `status.databaseRef`.
fn may_be_bound_to_it(planner: &Planner<'_>, tenant: &Tenant) -> bool {
    if tenant.recorded_database().is_some() {
        return tenant.records(planner.database);
    }
    let has_finalizer = tenant.metadata.has_finalizer(names::TENANT_FINALIZER);
    if has_finalizer && tenant.phase() == Some(TenantPhase::Pending) {
        // Pending normally means unbound, but the edit that cleared `databaseRef` may have forged the phase too. So go by
        // the Database instead: a bound Database has reserved its database name and its role name, with one Lease each.
        let has_reserved_both_names = planner.graph.leases_of(planner.database).count() >= CLAIMS;
        let is_unused_duplicate = || planner.graph.is_superseded(planner.database, tenant);
        return has_reserved_both_names && !is_unused_duplicate();
    }
    // Otherwise, a Tenant with the finalizer counts as bound unless its phase is Binding.
    tenant.may_be_bound()
}

/// Whether the Tenant can no longer bind this terminating Database.
///
/// A Tenant in the phase Binding must first report `DatabaseDeleting`. That status write changes the Tenant's
/// resourceVersion, so a delayed write of `status.databaseRef` fails with a conflict.
///
/// Forging the Tenant's status cannot cause data loss. Once provisioning has begun, the Database is kept until the Tenant is
/// gone.
fn has_acknowledged_deletion(tenant: &Tenant) -> bool {
    tenant.phase() != Some(TenantPhase::Binding) || tenant.reason() == Some(TenantReason::DatabaseDeleting)
}

/// Drops the database if the reclaim policy asks for it, then removes the finalizer. Nothing is dropped while the CRDs are
/// being deleted.
fn finalize(planner: &Planner<'_>) -> Step {
    let database = planner.database;
    let is_uninstalling = planner.context.crds == Crds::Deleted;
    if database.is_to_be_dropped() && !is_uninstalling {
        return plan_drop(planner);
    }
    // A drop has started, but is no longer wanted.
    if database.has_started_drop() {
        return plan_cancelled_drop(planner);
    }

    // The status shows nothing on the server. Unless that is certain, the Event warns that data may remain.
    if !database.has_provisioning_record() && !database.is_import() {
        if is_known_to_be_empty(planner) {
            return removal::plan(planner, None);
        }
        return removal::plan(planner, Some(texts::possibly_retained(database)));
    }

    // The Event can safely say that the data is retained. A drop starts with a status write, so if one had started
    // meanwhile, removing the finalizer would fail with a conflict.
    removal::plan(planner, Some(texts::retained(database)))
}

/// Whether a Database whose status shows no provisioning really has nothing on the server. A restore from backup can erase
/// the status, so this looks for proof that there was no restore.
fn is_known_to_be_empty(planner: &Planner<'_>) -> bool {
    let database = planner.database;
    // The Database's name contains the UID of the Tenant that it was made for. A restored Tenant would have a new UID.
    let original_tenant_exists =
        planner.graph.tenant_of(database).is_some_and(|tenant| database.is_made_for(&tenant.metadata.uid));
    // Or the controller saw that Tenant being deleted before provisioning began, and recorded this in `status.release`.
    let original_tenant_left_it_empty = database.was_never_provisioned()
        && database.tenant_ref.as_ref().is_some_and(|tenant| database.is_made_for(&tenant.uid));
    // The annotation `credential-uid` survives a restore, and shows that credentials may have been stored.
    database.credential_uid.is_none() && (original_tenant_exists || original_tenant_left_it_empty)
}

/// Removes the finalizer if the drop has finished.
fn remove_finalizer_if_dropped(planner: &Planner<'_>) -> Option<Step> {
    let Observation::Dropped { kept_role, kept_database } = &planner.context.observation else { return None };
    let has_kept = kept_role.is_some() || *kept_database;
    let kept = has_kept.then(|| texts::not_dropped(planner.database, kept_role.as_deref(), *kept_database));
    Some(removal::plan(planner, kept))
}

/// Finishes the deletion of a Database whose drop had started, and was then cancelled, usually with the `abandon`
/// annotation. Before the finalizer is removed, the backend is asked what is left on the server, so that the Event can
/// report it. For an abandoned Database, the call for the drop makes that request.
fn plan_cancelled_drop(planner: &Planner<'_>) -> Step {
    let database = planner.database;
    // The drop may have finished before it was cancelled.
    if let Some(end) = remove_finalizer_if_dropped(planner) {
        return end;
    }

    let can_inspect =
        database.is_abandoned && planner.instance().is_ok_and(|instance| instance.spec_errors.is_none());
    let left = match planner.server {
        Server::Due if can_inspect => return Step::Act(Act::Fulfil(Scope::Drop(DropCause::Deletion))),
        // The server has not been inspected yet, as after a restart of the controller. Wait for that.
        Server::Unusable(_) if can_inspect && planner.context.observation == Observation::NotYet => {
            return Step::Idle;
        }
        Server::Checked(duties) if let Some(Cause::Abandoned(left)) = duties.cause(Duty::Drop) => {
            Some(left.as_str())
        }
        // Finish without knowing what is left.
        _ => None,
    };
    removal::plan(planner, Some(texts::drop_given_up(database, left)))
}

/// Plans the drop, or reports why it cannot proceed. Removes the finalizer once the drop has finished.
fn plan_drop(planner: &Planner<'_>) -> Step {
    let database = planner.database;
    // Deleting a CRD deletes all its objects, and must not drop their data. So wait until that is ruled out.
    if planner.context.crds != Crds::Installed {
        return report_unreadable_crds(planner);
    }
    if let Some(end) = remove_finalizer_if_dropped(planner) {
        return end;
    }

    // Without any information about the server, a drop might hit the wrong database. ConflictOnDelete reports that risk.
    if planner.context.observation == Observation::NotObserved {
        return report_pending_drop(planner, DatabaseReason::ConflictOnDelete, texts::cannot_drop(database));
    }
    // The Instance is missing, was recreated, or leads to another server.
    if let Err(blocker) = planner.instance() {
        return report_pending_drop(planner, blocker.reason, texts::drop_waits(&blocker.message, database));
    }

    // The data is kept (spared), because another Database names the same database or role.
    if let Server::Checked(duties) = planner.server
        && let Some(Cause::Spared(spared)) = duties.cause(Duty::Drop)
    {
        return removal::plan_spared(planner, spared);
    }

    let is_attempt_due = matches!(planner.server, Server::Due);
    if !is_attempt_due && let Some(report) = report_last_failure(planner) {
        return report;
    }
    announce_then_drop(planner)
}

/// Reports that the drop is blocked because Covenant cannot read its CRDs, and arranges a retry.
fn report_unreadable_crds(planner: &Planner<'_>) -> Step {
    let awaits_drop = true;
    let message = texts::with_drop_warning(awaits_drop, texts::CRDS_UNREADABLE);
    // No watch event signals that the CRDs are readable again, so `or_wait` requeues the Database after a backoff.
    report_pending_drop(planner, DatabaseReason::DeletionBlocked, message).or_wait()
}

/// Reports that the last attempt to drop the database failed, or that its server is unreachable. Returns `None` if neither
/// is the case.
fn report_last_failure(planner: &Planner<'_>) -> Option<Step> {
    match &planner.context.observation {
        Observation::Failed { reason, message } => {
            // A drop has several steps, so it can fail after the database itself is gone.
            let is_data_gone = matches!(planner.server, Server::Checked(duties) if duties.is_data_gone);
            let message = texts::drop_failed(message, planner.database, is_data_gone);
            Some(report_drop(planner, Ready::no(*reason, message), is_data_gone))
        }
        Observation::Unreachable { message } => {
            let message = texts::drop_waits(message, planner.database);
            Some(report_pending_drop(planner, DatabaseReason::ServerUnreachable, message))
        }
        _ => None,
    }
}

/// Calls the backend to drop the database, once the status announces the drop and the server has been inspected. Until
/// then, reports that the drop is queued.
fn announce_then_drop(planner: &Planner<'_>) -> Step {
    let database = planner.database;
    // Announce the drop in the status before calling the backend, which may wait long for a connection. The reasons
    // Releasing and DeletionBlocked are from before the drop, so they do not count.
    let is_announced = database.is_currently(DatabasePhase::Deleting)
        && !matches!(database.reason(), Some(DatabaseReason::Releasing | DatabaseReason::DeletionBlocked));
    // `NotYet` means that the server has not been inspected since the controller started.
    if is_announced && planner.context.observation != Observation::NotYet {
        return Step::Act(Act::Fulfil(Scope::Drop(DropCause::Deletion)));
    }
    report_pending_drop(planner, DatabaseReason::Dropping, texts::drop_waits(texts::DROP_QUEUED, database))
}

/// Reports why the drop has not finished, for a database whose data may still exist.
fn report_pending_drop(planner: &Planner<'_>, reason: DatabaseReason, message: Summary) -> Step {
    let is_data_gone = false;
    report_drop(planner, Ready::no(reason, message), is_data_gone)
}

/// Reports why the drop has not finished. The condition `DropStarted` must not promise data that Ready reports as gone.
fn report_drop(planner: &Planner<'_>, ready: Ready<DatabaseReason>, is_data_gone: bool) -> Step {
    let mut status = planner.database.status.clone();
    if let Some(started) = status.conditions.iter_mut().find(|condition| condition.type_ == DROP_STARTED) {
        started.message = started_message(is_data_gone);
    }
    planner.database.report(StepName::ReportStatus, DatabasePhase::Deleting, status, ready, planner.now)
}

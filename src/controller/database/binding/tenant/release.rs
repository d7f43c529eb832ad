//! Plans the next step for a Tenant that is being deleted. The steps never wait for a PostgreSQL server. They are:
//!
//! 1. Delete the Tenant's ExternalSecrets.
//!
//! 2. Set `status.release` on each Database that names the Tenant in `spec.tenantRef`.
//!
//! 3. Delete the Database that was created for the Tenant, if the binding never finished. Such a Database has no data. One
//!    status could be cleared or forged, so the statuses of both objects must show the unfinished binding.
//!
//! 4. If the Tenant's Database no longer refers to the Tenant, restore the Database's `status.tenantRef`. This stops another
//!    Tenant from taking the Database.
//!
//! 5. Remove the Tenant's finalizer.

use super::Planner;
use crate::api::conditions::TenantReason;
use crate::api::names;
use crate::api::phases::TenantPhase;
use crate::api::postgresql_database::effective::{ReclaimPolicy, Source};
use crate::controller::database::binding::database::{record_release, restore_tenant_record};
use crate::controller::database::binding::observation::{Crds, Withdrawal};
use crate::controller::database::binding::step::{Act, Step, StepName, delete, remove_finalizer};
use crate::controller::database::binding::texts;
use crate::objects::Database;

/// The writes that must succeed before the Tenant can be deleted.
const REQUIRED_STEPS: [StepName; 3] =
    [StepName::RecordRelease, StepName::RecordBinding, StepName::RemoveTenantFinalizer];

/// Plans the next step for a Tenant that is being deleted: delete its ExternalSecrets (`Withdraw`), record the deletion in
/// its Database's `status.release`, and remove the finalizer.
pub(super) fn plan(planner: &Planner<'_>) -> Step {
    let Planner { tenant, graph, context, .. } = *planner;
    if !tenant.metadata.has_finalizer(names::TENANT_FINALIZER) {
        // A Tenant without finalizers is gone, and one without a phase has no status to correct.
        if tenant.metadata.finalizers.is_empty() || tenant.phase().is_none() {
            return Step::Idle;
        }
        return report_releasing(planner, &texts::held_by_finalizers(&tenant.metadata.finalizers));
    }
    if let Some(message) = REQUIRED_STEPS.into_iter().find_map(|step| context.failure(step)) {
        let message = texts::refused("A write that is needed to delete the tenant", message);
        return report_releasing(planner, &message).or_wait();
    }

    // Find out whether Covenant is being uninstalled, in which case the data must be retained.
    if context.crds == Crds::NotRead {
        return Step::Act(Act::ReadCrds);
    }
    match context.withdrawal {
        Withdrawal::Due => return Step::Act(Act::Withdraw),
        Withdrawal::Unknown => return report_releasing(planner, texts::SECRET_REMAINS).or_wait(),
        Withdrawal::Done => {}
    }

    // Skip a Database if its own status, or another Tenant's status, says that it belongs to another Tenant. The Database's
    // reconcile reports that as a Conflict.
    for database in planner.assigned_databases.iter().filter(|database| !graph.contradicts(database, tenant))
    {
        if database.release_of(&tenant.metadata.uid).is_none() {
            return plan_release_record(planner, database);
        }
        // Delete a Database that was never used. If admission or RBAC refuses that, keep the Database and go on deleting the
        // Tenant.
        if is_left_by_incomplete_binding(planner, database)
            && context.refusal(StepName::DeleteDatabase).is_none()
        {
            return delete(StepName::DeleteDatabase, &database.metadata);
        }
    }

    // If the Database has lost its record of this Tenant, restore that first. Otherwise it would look unused afterwards.
    let repair = planner
        .find_recorded_database()
        .and_then(|database| restore_tenant_record(database, &tenant.identity(), graph, planner.now));
    repair.unwrap_or_else(|| {
        remove_finalizer(StepName::RemoveTenantFinalizer, &tenant.metadata, names::TENANT_FINALIZER)
    })
}

/// Reports that the Tenant is being deleted. Sets the phase Releasing, unless the phase is Pending or Binding. Later steps
/// need those two phases to see that the Tenant never finished binding a Database.
fn report_releasing(planner: &Planner<'_>, message: &str) -> Step {
    let phase = match planner.tenant.phase() {
        Some(phase @ (TenantPhase::Pending | TenantPhase::Binding)) => phase,
        _ => TenantPhase::Releasing,
    };
    let drops = planner.assigned_databases.iter().any(|database| leads_to_drop(planner, database));
    planner.report_not_ready(phase, TenantReason::Releasing, texts::with_drop_warning(drops, message))
}

/// Whether deleting the Tenant will drop the database, even if the Database's status does not record the deletion yet.
/// Nothing is dropped while Covenant's CRDs are being deleted.
fn leads_to_drop(planner: &Planner<'_>, database: &Database) -> bool {
    if planner.context.crds == Crds::Deleted {
        return false;
    }
    let is_own =
        !planner.graph.contradicts(database, planner.tenant) && BindingState::of(planner, database).is_owner;
    database.awaits_drop() || (is_own && database.is_dropped_on_deletion())
}

/// Whether the Database is an empty leftover: it was created for this Tenant, but the binding never finished. One status
/// could be forged, so the statuses of both objects must show this.
fn is_left_by_incomplete_binding(planner: &Planner<'_>, database: &Database) -> bool {
    let tenant = planner.tenant;
    database.status.release.as_ref().is_some_and(|release| release.completed == Some(false))
        && tenant.recorded_database().is_none()
        && !tenant.may_be_bound()
        && database.is_made_for(&tenant.metadata.uid)
        && database.source == Source::Provision.as_str()
        && database.status.attempt.is_none()
        && !database.metadata.is_deleting
}

/// How certain it is that a Database that names the Tenant belongs to it.
struct BindingState {
    /// Whether the Database is the Tenant's beyond doubt. Only then does the policy Delete apply.
    is_owner: bool,
    /// Whether the binding had finished, or `None` if that is unknown.
    completed: Option<bool>,
}

impl BindingState {
    /// Works out whether `database`, whose `spec.tenantRef` names the Tenant, certainly belongs to that Tenant, and whether
    /// their binding had finished. The result decides whether deleting the Tenant may drop the data.
    fn of(planner: &Planner<'_>, database: &Database) -> Self {
        let tenant_records_database = planner.tenant.records(database);
        // Without `status.databaseRef`, this must be the only Database that names the Tenant.
        let is_unambiguous = tenant_records_database
            || (planner.tenant.recorded_database().is_none() && planner.assigned_databases.len() == 1);

        let uid = &planner.tenant.metadata.uid;
        let database_records_tenant =
            database.status.tenant_ref.as_ref().is_some_and(|tenant| tenant.uid == *uid);
        // The binding certainly never finished if neither status records it, and the Tenant shows no other sign of it.
        let is_incomplete = is_unambiguous
            && !tenant_records_database
            && !database_records_tenant
            && !planner.tenant.may_be_bound();

        // `None` means that it is unknown whether the binding had finished.
        let completed = if tenant_records_database {
            Some(true)
        } else if is_incomplete {
            Some(false)
        } else {
            None
        };
        Self {
            // If the binding certainly never finished, the Tenant owns only a Database that was created for it. Any other
            // Database keeps its data, even with the policy Delete.
            is_owner: is_unambiguous && (!is_incomplete || database.is_made_for(uid)),
            completed,
        }
    }
}

/// Writes the Database's `status.release`, which records that the Tenant is being deleted and which reclaim policy applies.
/// The write fails if the Database has changed since it was read, so the recorded policy is never stale.
///
/// If the Database might belong to another Tenant, this records the policy Retain and leaves `status.release.completed`
/// unset.
fn plan_release_record(planner: &Planner<'_>, database: &Database) -> Step {
    let BindingState { is_owner, completed } = BindingState::of(planner, database);
    let policy = if !is_owner || database.reclaim_policy == ReclaimPolicy::Retain {
        ReclaimPolicy::Retain
    } else {
        // Deleting Covenant's CRDs deletes every Tenant, and must not drop their data. Wait if that cannot be ruled out.
        match planner.context.crds {
            Crds::Installed => ReclaimPolicy::Delete,
            Crds::Deleted => ReclaimPolicy::Retain,
            Crds::NotRead | Crds::Unreadable => {
                return report_releasing(planner, texts::CRDS_UNREADABLE).or_wait();
            }
        }
    };
    record_release(planner.graph, database, &planner.tenant.identity(), policy, completed, planner.now)
}

//! Plans for a Tenant that is being deleted. It deletes the Tenant's ExternalSecrets, records the Tenant's deletion in
//! `status.release` of its Databases, and removes the finalizer. It never waits for a PostgreSQL server.
//!
//! If the Tenant was never fully linked to the Database that was created for it, that Database has no data and is deleted
//! too. Both objects' statuses must show the incomplete link, because one status may have been cleared or forged.
//!
//! Only Databases that name the Tenant in `spec.tenantRef` get a `status.release`. The Database in the Tenant's
//! `status.databaseRef` may have lost that reference. In that case its `status.tenantRef` is set, so that no other Tenant
//! can take it.

use super::Planner;
use crate::api::conditions::TenantReason;
use crate::api::names;
use crate::api::phases::TenantPhase;
use crate::api::postgresql_database::effective::{ReclaimPolicy, Source};
use crate::controller::database::binding::database::{binding_left, record_release};
use crate::controller::database::binding::objects::Database;
use crate::controller::database::binding::observation::{Crds, Withdrawal};
use crate::controller::database::binding::step::{Act, Step, StepName, delete, remove_finalizer};
use crate::controller::database::binding::texts;

/// The writes that must succeed before the Tenant can be deleted.
const REQUIRED_STEPS: [StepName; 3] =
    [StepName::RecordRelease, StepName::RecordBinding, StepName::RemoveTenantFinalizer];

pub(super) fn plan(planner: &Planner<'_>) -> Step {
    let Planner { tenant, graph, context, .. } = *planner;
    if !tenant.metadata.has_finalizer(names::TENANT_FINALIZER) {
        return Step::Idle;
    }
    if let Some(message) = REQUIRED_STEPS.into_iter().find_map(|step| context.refusal(step)) {
        let message = texts::refused("The tenant is being deleted, and a step of that", message);
        return report_releasing(planner, message).or_wait();
    }
    if context.crds == Crds::NotRead {
        return Step::Act(Act::ReadCrds);
    }
    match context.withdrawal {
        Withdrawal::Due => return Step::Act(Act::Withdraw),
        Withdrawal::Unknown => return report_releasing(planner, texts::RELEASING).or_wait(),
        Withdrawal::Done => {}
    }
    // Skip any Database that belongs to another Tenant according to a status. The Database's reconcile reports that
    // Conflict.
    for database in planner.carrying.iter().filter(|database| !graph.contradicts(database, tenant)) {
        if database.release_of(&tenant.metadata.uid).is_none() {
            return record(planner, database);
        }
        // Delete a Database that was never used. If admission or RBAC refuses that, keep the Database and go on deleting the
        // Tenant.
        if is_left_by_incomplete_binding(planner, database)
            && context.refusal(StepName::DeleteDatabase).is_none()
        {
            return delete(StepName::DeleteDatabase, &database.metadata);
        }
    }
    let left = planner
        .recorded()
        .and_then(|database| binding_left(database, &tenant.identity(), graph, planner.now));
    left.unwrap_or_else(|| {
        remove_finalizer(StepName::RemoveTenantFinalizer, &tenant.metadata, names::TENANT_FINALIZER)
    })
}

/// Reports that the Tenant is being deleted. The phases Pending and Binding are not overwritten, because later steps use
/// them to tell that the Tenant was never fully linked to a Database.
fn report_releasing(planner: &Planner<'_>, message: impl Into<String>) -> Step {
    let phase = match planner.tenant.phase() {
        Some(phase @ (TenantPhase::Pending | TenantPhase::Binding)) => phase,
        _ => TenantPhase::Releasing,
    };
    planner.stay(phase, TenantReason::Releasing, message)
}

/// Whether the Database was created for this Tenant, but the two were never fully linked. The Database's `status.release`
/// and the Tenant's status must both show that.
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

/// Records the Tenant's deletion and the current reclaim policy in the Database's `status.release`. The resourceVersion
/// precondition ensures that the policy has not changed since it was read. If it is unclear whether the Database belongs to
/// this Tenant, the policy is recorded as Retain and `completed` is left unset.
fn record(planner: &Planner<'_>, database: &Database) -> Step {
    let is_on_record = planner.tenant.records(database);
    let is_unambiguous =
        is_on_record || (planner.tenant.recorded_database().is_none() && planner.carrying.len() == 1);
    let uid = &planner.tenant.metadata.uid;
    let was_recorded = database.status.tenant_ref.as_ref().is_some_and(|tenant| tenant.uid == *uid);
    let is_incomplete = is_unambiguous && !is_on_record && !was_recorded && !planner.tenant.may_be_bound();
    let completed = (is_on_record || is_incomplete).then_some(is_on_record);
    // If the Tenant asked for an existing Database and never finished binding it, retain that Database whatever its policy.
    let belongs_to_tenant = is_unambiguous && (!is_incomplete || database.is_made_for(uid));
    let policy = match planner.context.crds {
        _ if !belongs_to_tenant || database.reclaim_policy == ReclaimPolicy::Retain => ReclaimPolicy::Retain,
        Crds::Installed => ReclaimPolicy::Delete,
        Crds::Deleted => ReclaimPolicy::Retain,
        Crds::NotRead | Crds::Unreadable => {
            return report_releasing(planner, texts::CRDS_UNREADABLE).or_wait();
        }
    };
    record_release(planner.graph, database, &planner.tenant.identity(), policy, completed, planner.now)
}

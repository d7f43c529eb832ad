//! A Tenant that is being deleted: withdraws its delivery, records the release on every Database that carries it, and removes the
//! finalizer. It never waits for a PostgreSQL server.
//!
//! If the binding was never complete, the Database that was created for it has no data and is deleted too. That needs both
//! statuses to agree, because either may have been emptied or forged.
//!
//! The Databases to release are found by their `spec.tenantRef`, never by the Tenant's status. That status only protects the
//! Database that it names: if that one has lost all records of the Tenant, the Tenant is recorded there before it is deleted.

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
const NEEDED: [StepName; 3] =
    [StepName::RecordRelease, StepName::RecordBinding, StepName::RemoveTenantFinalizer];

pub(super) fn plan(planner: &Planner<'_>) -> Step {
    let Planner { tenant, graph, context, .. } = *planner;
    if !tenant.metadata.has_finalizer(names::TENANT_FINALIZER) {
        return Step::Idle;
    }
    if let Some(message) = NEEDED.into_iter().find_map(|step| context.refusal(step)) {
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
    // A Database whose records name another Tenant is not released. It reports a Conflict.
    for database in planner.carrying.iter().filter(|database| !graph.contradicts(database, tenant)) {
        if database.release_of(&tenant.metadata.uid).is_none() {
            return record(planner, database);
        }
        // If a policy or a missing permission prevents its deletion, it stays Released.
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

/// Reports the deletion. Pending and Binding are kept, because the release depends on whether the binding was complete.
fn report_releasing(planner: &Planner<'_>, message: impl Into<String>) -> Step {
    let phase = match planner.tenant.phase() {
        Some(phase @ (TenantPhase::Pending | TenantPhase::Binding)) => phase,
        _ => TenantPhase::Releasing,
    };
    planner.stay(phase, TenantReason::Releasing, message)
}

/// Whether a Database was created for this Tenant in a binding that was never complete, according to both the release and the
/// Tenant.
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

/// Records the release with the reclaim policy, guarded by the Database's resourceVersion so that the policy cannot change
/// meanwhile. If the records are ambiguous, the policy is Retain and `completed` is unset.
fn record(planner: &Planner<'_>, database: &Database) -> Step {
    let is_on_record = planner.tenant.records(database);
    let is_clear =
        is_on_record || (planner.tenant.recorded_database().is_none() && planner.carrying.len() == 1);
    let uid = &planner.tenant.metadata.uid;
    let was_recorded = database.status.tenant_ref.as_ref().is_some_and(|tenant| tenant.uid == *uid);
    let is_half = is_clear && !is_on_record && !was_recorded && !planner.tenant.may_be_bound();
    let completed = (is_on_record || is_half).then_some(is_on_record);
    // An existing Database that the Tenant never got is not deleted with it.
    let is_its_own = is_clear && (!is_half || database.is_made_for(uid));
    let policy = match planner.context.crds {
        _ if !is_its_own || database.reclaim_policy == ReclaimPolicy::Retain => ReclaimPolicy::Retain,
        Crds::Installed => ReclaimPolicy::Delete,
        Crds::Deleted => ReclaimPolicy::Retain,
        Crds::NotRead | Crds::Unreadable => {
            return report_releasing(planner, texts::CRDS_UNREADABLE).or_wait();
        }
    };
    record_release(planner.graph, database, &planner.tenant.identity(), policy, completed, planner.now)
}

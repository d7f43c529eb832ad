//! A Tenant that is being deleted: what was delivered is removed, the release is recorded on every Database that carries its UID,
//! and our finalizer comes off. It never waits for a server.
//!
//! Where the binding was never complete and the Database was made for this Tenant, nothing stands for it: it is deleted
//! with the release, while the Tenant is still there to say so. A Database's own status is no proof of that; but where it says
//! that the binding was recorded, it is kept, for the Tenant's status may have been emptied or forged.
//!
//! What is released is found by the Databases' `spec.tenantRef`, never by the Tenant's own status. That status only keeps
//! the Database that it names from being given away: where `spec.tenantRef` was taken off without admission and the Database
//! records no Tenant, the Tenant's identity is put there before it goes.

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

/// The writes without which the Tenant cannot go.
const NEEDED: [StepName; 3] =
    [StepName::RecordRelease, StepName::RecordBinding, StepName::RemoveTenantFinalizer];

pub(super) fn plan(planner: &Planner<'_>) -> Step {
    let Planner { tenant, graph, context, .. } = *planner;
    if !tenant.metadata.has_finalizer(names::TENANT_FINALIZER) {
        return Step::Idle;
    }
    if let Some(message) = NEEDED.into_iter().find_map(|step| context.refusal(step)) {
        let message = texts::refused("The tenant is being deleted, and a step of that", message);
        return going(planner, message).or_wait();
    }
    if context.crds == Crds::NotRead {
        return Step::Act(Act::ReadCrds);
    }
    match context.withdrawal {
        Withdrawal::Due => return Step::Act(Act::Withdraw),
        Withdrawal::Unknown => return going(planner, texts::RELEASING).or_wait(),
        Withdrawal::Done => {}
    }
    // What contradicts this Tenant is not its to release: the Database shows a Conflict, and keeps what it has.
    for database in planner.carrying.iter().filter(|database| !graph.contradicts(database, tenant)) {
        if database.release_of(&tenant.metadata.uid).is_none() {
            return record(planner, database);
        }
        // Where a policy or a missing right refuses its deletion, it is kept, as Released.
        if is_half_made(planner, database) && context.refusal(StepName::DeleteDatabase).is_none() {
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

/// Says how it goes. Where the binding was not complete the phase stays, for the release asks how far it had come.
fn going(planner: &Planner<'_>, message: impl Into<String>) -> Step {
    let phase = match planner.tenant.phase() {
        Some(phase @ (TenantPhase::Pending | TenantPhase::Binding)) => phase,
        _ => TenantPhase::Releasing,
    };
    planner.stay(phase, TenantReason::Releasing, message)
}

/// Whether a Database was made for this Tenant in a binding that was never complete: by the record of its release, which
/// this Tenant's own reconcile has made, and by the Tenant itself.
fn is_half_made(planner: &Planner<'_>, database: &Database) -> bool {
    let tenant = planner.tenant;
    database.status.release.as_ref().is_some_and(|release| release.completed == Some(false))
        && tenant.recorded_database().is_none()
        && !tenant.may_be_bound()
        && database.is_made_for(&tenant.metadata.uid)
        && database.source == Source::Provision.as_str()
        && database.status.attempt.is_none()
        && !database.metadata.is_deleting
}

/// Records the release. The policy is captured here, under the Database's resourceVersion, so that there is exactly one answer.
/// Where the records do not say clearly what was this Tenant's, nothing is ever dropped: the policy is Retain, and whether the
/// binding was complete stays open.
fn record(planner: &Planner<'_>, database: &Database) -> Step {
    let is_on_record = planner.tenant.records(database);
    let is_clear =
        is_on_record || (planner.tenant.recorded_database().is_none() && planner.carrying.len() == 1);
    let uid = &planner.tenant.metadata.uid;
    let was_recorded = database.status.tenant_ref.as_ref().is_some_and(|tenant| tenant.uid == *uid);
    let is_half = is_clear && !is_on_record && !was_recorded && !planner.tenant.may_be_bound();
    let completed = (is_on_record || is_half).then_some(is_on_record);
    // What existed before, and that the Tenant never had, is not its to take along.
    let is_its_own = is_clear && (!is_half || database.is_made_for(uid));
    let policy = match planner.context.crds {
        _ if !is_its_own || database.reclaim_policy == ReclaimPolicy::Retain => ReclaimPolicy::Retain,
        Crds::Installed => ReclaimPolicy::Delete,
        Crds::Deleted => ReclaimPolicy::Retain,
        Crds::NotRead | Crds::Unreadable => return going(planner, texts::CRDS_UNREADABLE).or_wait(),
    };
    record_release(database, &planner.tenant.identity(), policy, completed, planner.now)
}

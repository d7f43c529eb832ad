//! A Database that is being deleted. It stays while a Tenant uses it. Then its data is dropped if the policy says so, and the
//! finalizer is removed.

use super::{Planner, TenantState, record_release, releasing};
use crate::api::conditions::{DatabaseReason, TenantReason};
use crate::api::names;
use crate::api::phases::{DatabasePhase, TenantPhase};
use crate::api::postgresql_database::effective::ReclaimPolicy;
use crate::api::refs::TenantRef;
use crate::controller::database::binding::claims::CLAIMS;
use crate::controller::database::binding::objects::{Database, Tenant};
use crate::controller::database::binding::observation::{Crds, Observation};
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{Act, EventReason, Step, StepName, remove_finalizer};
use crate::controller::database::binding::texts;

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
    let Some(tenant) = &database.tenant_ref else {
        return if planner.has_referrers() { blocked(planner) } else { finalize(planner) };
    };
    let (tenant_state, release) = (planner.tenant_state(&tenant.uid), database.release_of(&tenant.uid));
    let was_begun = database.status.attempt.is_some();
    match (tenant_state, release) {
        (TenantState::Deleting(_), Some(_)) => {
            let (phase, ready) = releasing(tenant, database);
            planner.stay(phase, ready)
        }
        _ if planner.has_referrers() => blocked(planner),
        (TenantState::Live(_) | TenantState::Deleting(_), _) if was_begun => blocked(planner),
        (TenantState::Live(live), _) if may_be_bound_to_it(planner, live) => blocked(planner),
        (TenantState::Live(live), _) if !has_acknowledged_deletion(live) => Step::Idle,
        (TenantState::Gone, None) if was_begun => {
            record_release(planner.graph, database, tenant, planner.policy_of_release(), None, planner.now)
        }
        (TenantState::Live(_) | TenantState::Deleting(_) | TenantState::Gone, _) => finalize(planner),
    }
}

/// Reports that a Tenant uses the Database, or may use it.
fn blocked(planner: &Planner<'_>) -> Step {
    let mut tenants: Vec<TenantRef> =
        planner.graph.referrers(planner.database).map(Tenant::identity).collect();
    if tenants.is_empty() {
        tenants.extend(planner.database.tenant_ref.clone());
    }
    planner.stay(
        DatabasePhase::Deleting,
        Ready::no(DatabaseReason::DeletionBlocked, texts::deletion_blocked(&tenants)),
    )
}

/// Whether the Tenant is bound to this Database, or may have been before its record was emptied. A Pending Tenant counts as bound
/// if the Database holds both claims and is not superseded: its phase may be forged.
fn may_be_bound_to_it(planner: &Planner<'_>, tenant: &Tenant) -> bool {
    if tenant.recorded_database().is_some() {
        return tenant.records(planner.database);
    }
    let was_managed = tenant.metadata.has_finalizer(names::TENANT_FINALIZER);
    if was_managed && tenant.phase() == Some(TenantPhase::Pending) {
        return planner.graph.leases_of(planner.database).count() >= CLAIMS
            && !planner.graph.is_superseded(planner.database, tenant);
    }
    tenant.may_be_bound()
}

/// Whether the Tenant has acknowledged the deletion, or is not binding at all. That write changes its resourceVersion, so a
/// CompleteBinding in flight fails, and no Tenant ends up bound to a Database that is gone.
///
/// Only the Tenant's status can tell a crash just before CompleteBinding from a complete binding. So forging it to Binding lets
/// the Database object be deleted, and the Tenant binds again. No data is lost that way: once provisioning has begun, the
/// Database stays until its Tenant is gone.
fn has_acknowledged_deletion(tenant: &Tenant) -> bool {
    tenant.phase() != Some(TenantPhase::Binding) || tenant.reason() == Some(TenantReason::DatabaseDeleting)
}

impl Database {
    /// Whether a person has asked for its data to be dropped: it is being deleted, and both its spec and the release, if there
    /// is one, have the policy Delete. So a forged status drops nothing.
    ///
    /// It is false if provisioning never began, an import was never verified, or an administrator has abandoned the database.
    pub fn is_to_be_dropped(&self) -> bool {
        self.metadata.is_deleting && self.has_policy_delete() && self.has_data() && !self.is_abandoned
    }

    fn has_policy_delete(&self) -> bool {
        let release = self.tenant_ref.as_ref().and_then(|tenant| self.release_of(&tenant.uid));
        let captured = release.and_then(|release| release.policy.as_deref());
        self.reclaim_policy == ReclaimPolicy::Delete
            && captured.is_none_or(|policy| policy == ReclaimPolicy::Delete.as_str())
    }

    fn has_data(&self) -> bool {
        if self.is_import() { self.status.identity.is_some() } else { self.status.attempt.is_some() }
    }
}

/// Drops the data if that was asked for, then removes the finalizer. Deleting the CRDs is never such a request.
fn finalize(planner: &Planner<'_>) -> Step {
    let database = planner.database;
    let step =
        remove_finalizer(StepName::RemoveDatabaseFinalizer, &database.metadata, names::DATABASE_FINALIZER);
    if database.is_to_be_dropped() && planner.context.crds != Crds::Deleted {
        return dropped(planner, step);
    }
    // With the policy Delete, an earlier attempt may have dropped part of it.
    let message = if database.has_policy_delete() && database.has_data() {
        texts::drop_given_up(database)
    } else if database.status.attempt.is_some() || database.is_import() {
        texts::retained(&database.database, &database.login_role, &database.instance)
    } else {
        return step;
    };
    step.with_event(EventReason::DatabaseRetained, message)
}

/// Drops the database, and returns `end` once that is done.
fn dropped(planner: &Planner<'_>, end: Step) -> Step {
    let database = planner.database;
    let stay = |reason, message: String| planner.stay(DatabasePhase::Deleting, Ready::no(reason, message));
    let waits = |reason, cause: &str| stay(reason, texts::drop_waits(cause, database));
    match (&planner.context.observation, planner.instance()) {
        _ if planner.context.crds != Crds::Installed => {
            stay(DatabaseReason::DeletionBlocked, texts::CRDS_UNREADABLE.to_owned()).or_wait()
        }
        (Observation::Dropped { kept_role: None, kept_database: false }, _) => end,
        (Observation::Dropped { kept_role, kept_database }, _) => {
            let message = texts::not_dropped(database, kept_role.as_deref(), *kept_database);
            end.with_event(EventReason::DatabaseRetained, message)
        }
        (Observation::NotObserved, _) => {
            stay(DatabaseReason::ConflictOnDelete, texts::cannot_drop(&database.metadata.name))
        }
        (_, Err(blocker)) => waits(blocker.reason, &blocker.message),
        (Observation::Failed { reason, message }, _) => stay(*reason, texts::drop_failed(message, database)),
        (Observation::Unreachable { message }, _) => waits(DatabaseReason::ServerUnreachable, message),
        (Observation::NotYet, _) => waits(DatabaseReason::ServerNotObserved, texts::DROP_BEGINS),
        _ => Step::Act(Act::Drop),
    }
}

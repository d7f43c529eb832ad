//! A Database without a `spec.tenantRef`: it was never bound, was re-opened, or was tampered with.
//!
//! It becomes Available only if this process has verified it, it records no binding, and no Tenant records it.

use std::ops::ControlFlow::{self, Break, Continue};

use super::{Planner, TenantState, taken_phase};
use crate::api::conditions::DatabaseReason;
use crate::api::phases::{DatabasePhase, TenantPhase};
use crate::api::postgresql_database::{PostgreSQLDatabaseStatus, Release};
use crate::controller::database::binding::index::Link;
use crate::controller::database::binding::objects::Instance;
use crate::controller::database::binding::observation::Observation;
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{Act, Decided, EventReason, Step, StepName};
use crate::controller::database::binding::texts;
use crate::rules::id::RuleId;
use crate::rules::reserved_by;

pub(super) fn plan(planner: &Planner<'_>) -> Decided {
    if let Some(release) = &planner.database.status.release {
        return Break(reopened(planner, release));
    }
    let was_bound = matches!(
        planner.database.phase(),
        Some(DatabasePhase::Bound | DatabasePhase::Releasing | DatabasePhase::Released)
    );
    if was_bound || planner.database.recorded_tenant().is_some() {
        return Break(
            planner.stay(taken_phase(planner.database, DatabasePhase::Bound), planner.contradiction()),
        );
    }
    if planner.has_referrers() {
        return Break(planner.stay(DatabasePhase::Pending, planner.contradiction()));
    }
    let pending = |ready| Break(planner.stay(DatabasePhase::Pending, ready));
    if let Some(fault) = &planner.database.fault {
        return pending(Ready::no(DatabaseReason::InvalidSpec, fault.clone()));
    }
    let instance = match planner.instance() {
        Ok(instance) => instance,
        Err(blocker) => {
            // A Database that was verified once keeps its claims, even on a recreated Instance.
            if planner.was_verified() {
                let _ = planner.claimed()?;
            }
            return pending(blocker);
        }
    };
    let (own, name) = (&instance.own_database, &planner.database.database);
    match reserved_by(own, name, RuleId::DatabaseReservedName, "spec.database") {
        Some(fault) => pending(Ready::no(DatabaseReason::InvalidSpec, fault.line())),
        None => free(planner, instance),
    }
}

fn free(planner: &Planner<'_>, instance: &Instance) -> Decided {
    match &planner.context.observation {
        Observation::Due => Break(Step::Act(Act::Provision)),
        // Nothing exists on the server yet. Recording the attempt freezes the names.
        Observation::Clear => Break(planner.begin(
            StepName::ReportStatus,
            DatabasePhase::Validating,
            reserve(planner, instance)?,
        )),
        seen if seen.verifies(planner.database, instance) => available(planner, instance),
        Observation::Unreachable { .. } if is_current(planner, instance) => {
            Break(planner.stay_ready(DatabasePhase::Available, DatabaseReason::Available, texts::AVAILABLE))
        }
        // After a restart the status stays as it is. Binding still waits for a new verification.
        Observation::NotYet | Observation::Verified { .. } if is_current(planner, instance) => {
            Break(Step::Idle)
        }
        _ => Break(planner.stay(DatabasePhase::Pending, planner.unverified(texts::UNVERIFIED))),
    }
}

/// Adds the finalizer and takes both claims. Continues with a status that records the Instance.
fn reserve(planner: &Planner<'_>, instance: &Instance) -> ControlFlow<Step, PostgreSQLDatabaseStatus> {
    planner.protected()?;
    if let Some(ready) = planner.claimed()? {
        return Break(planner.stay(DatabasePhase::Pending, ready));
    }
    let instance_uid = Some(instance.metadata.uid.clone());
    Continue(PostgreSQLDatabaseStatus { instance_uid, ..planner.database.status.clone() })
}

fn is_current(planner: &Planner<'_>, instance: &Instance) -> bool {
    planner.database.is_currently(DatabasePhase::Available)
        && planner.database.reason() == Some(DatabaseReason::Available)
        && planner.database.status.instance_uid.as_ref() == Some(&instance.metadata.uid)
}

/// Makes a verified Database Available.
fn available(planner: &Planner<'_>, instance: &Instance) -> Decided {
    let fields = reserve(planner, instance)?;
    if planner.database.becomes_free() && may_have_completion_in_flight(planner) {
        return Break(Step::Wait);
    }
    let ready = Ready::yes(DatabaseReason::Available, planner.with_rotation(texts::AVAILABLE));
    Break(planner.database.report(
        StepName::ReportStatus,
        DatabasePhase::Available,
        planner.with_verification(fields),
        ready,
        planner.now,
    ))
}

/// Whether a Tenant's CompleteBinding may still be in flight, which can happen if `spec.tenantRef` was removed without admission.
/// No read shows such a write, but it fails once the Tenant is back in Pending.
fn may_have_completion_in_flight(planner: &Planner<'_>) -> bool {
    let name = &planner.database.metadata.name;
    let mut asking =
        planner.graph.tenants_by(Link::Database(name.clone())).filter(|tenant| tenant.names(name));
    asking.any(|tenant| !tenant.metadata.is_deleting && tenant.phase() == Some(TenantPhase::Binding))
}

/// A release without a `spec.tenantRef` means that an administrator has re-opened the Database. The webhook's checks are
/// repeated, because its cache may have been stale. `status.instanceUID` is kept, to detect a recreated Instance.
fn reopened(planner: &Planner<'_>, release: &Release) -> Step {
    let released = release.tenant_ref.as_ref();
    let is_free = released.is_some_and(|tenant| {
        ![&tenant.uid, &tenant.namespace, &tenant.name].into_iter().any(String::is_empty)
            && planner.database.recorded_tenant().is_none_or(|record| record == tenant.into())
            && matches!(planner.tenant_state(&tenant.uid), TenantState::Gone)
            && !planner.has_referrers()
    });
    if !is_free {
        return planner.stay(taken_phase(planner.database, DatabasePhase::Released), planner.contradiction());
    }
    let fields = PostgreSQLDatabaseStatus {
        release: None,
        last_release: Some(release.clone()),
        tenant_ref: None,
        tenant: None,
        ..planner.database.status.clone()
    };
    let ready = Ready::no(DatabaseReason::ServerNotObserved, texts::UNVERIFIED);
    let step =
        planner.database.report(StepName::ArchiveRelease, DatabasePhase::Pending, fields, ready, planner.now);
    let message = "The database was re-opened: spec.tenantRef was removed. It is verified again before it can be bound.";
    step.with_event(EventReason::Reopened, message.to_owned())
}

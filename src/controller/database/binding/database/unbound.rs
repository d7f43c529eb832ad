//! A Database without a `spec.tenantRef`, not being deleted: never bound, re-opened, or tampered with.
//!
//! Free is only what was verified by this process, has no record of a binding, and is named by no Tenant.

use super::{Party, Pass, taken_phase};
use crate::api::conditions::DatabaseReason;
use crate::api::phases::{DatabasePhase, TenantPhase};
use crate::api::postgresql_database::{PostgreSQLDatabaseStatus, Release};
use crate::controller::database::binding::objects::Instance;
use crate::controller::database::binding::observation::Observation;
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{Act, EventReason, Step, StepName};
use crate::controller::database::binding::texts;
use crate::rules::id::RuleId;
use crate::rules::reserved_by;

pub(super) fn plan(pass: &Pass<'_>) -> Result<Step, Step> {
    if let Some(release) = &pass.database.status.release {
        return Ok(reopened(pass, release));
    }
    let was_bound = matches!(
        pass.database.phase(),
        Some(DatabasePhase::Bound | DatabasePhase::Releasing | DatabasePhase::Released)
    );
    if was_bound || pass.database.recorded_tenant().is_some() {
        return Ok(pass.stay(taken_phase(pass.database, DatabasePhase::Bound), pass.contradiction()));
    }
    if pass.has_referrers() {
        return Ok(pass.stay(DatabasePhase::Pending, pass.contradiction()));
    }
    let pending = |ready| Ok(pass.stay(DatabasePhase::Pending, ready));
    if let Some(fault) = &pass.database.fault {
        return pending(Ready::no(DatabaseReason::InvalidSpec, fault.clone()));
    }
    let instance = match pass.instance() {
        Ok(instance) => instance,
        Err(obstacle) => {
            // What was verified once keeps its names, on an Instance that was made anew too.
            if pass.was_verified() {
                let _ = pass.claimed()?;
            }
            return pending(obstacle);
        }
    };
    let (own, name) = (&instance.own_database, &pass.database.database);
    match reserved_by(own, name, RuleId::DatabaseReservedName, "spec.database") {
        Some(fault) => pending(Ready::no(DatabaseReason::InvalidSpec, fault.line())),
        None => free(pass, instance),
    }
}

fn free(pass: &Pass<'_>, instance: &Instance) -> Result<Step, Step> {
    match &pass.context.observation {
        Observation::Due => Ok(Step::Act(Act::Provision)),
        // Nothing stands for it on the server yet. Its names are fixed once the beginning is on record.
        Observation::Clear => {
            Ok(pass.begin(StepName::ReportStatus, DatabasePhase::Validating, reserve(pass, instance)?))
        }
        seen if seen.verifies(pass.database, instance) => available(pass, instance),
        Observation::Unreachable { .. } if is_current(pass, instance) => {
            Ok(pass.stands(DatabasePhase::Available, DatabaseReason::Available, texts::AVAILABLE))
        }
        // After a restart: what is stored stands for the eye; to bind, it is not enough.
        Observation::NotYet | Observation::Verified { .. } if is_current(pass, instance) => Ok(Step::Idle),
        _ => Ok(pass.stay(DatabasePhase::Pending, pass.unverified(texts::UNVERIFIED))),
    }
}

/// Our finalizer and both claims; then the status with the Instance on record. `Err` holds what to do instead of going on.
fn reserve(pass: &Pass<'_>, instance: &Instance) -> Result<PostgreSQLDatabaseStatus, Step> {
    pass.protected()?;
    if let Some(ready) = pass.claimed()? {
        return Err(pass.stay(DatabasePhase::Pending, ready));
    }
    let instance_uid = Some(instance.metadata.uid.clone());
    Ok(PostgreSQLDatabaseStatus { instance_uid, ..pass.database.status.clone() })
}

fn is_current(pass: &Pass<'_>, instance: &Instance) -> bool {
    pass.database.is_currently(DatabasePhase::Available)
        && pass.database.reason() == Some(DatabaseReason::Available)
        && pass.database.status.instance_uid.as_ref() == Some(&instance.metadata.uid)
}

/// It was verified, and becomes free to be bound.
fn available(pass: &Pass<'_>, instance: &Instance) -> Result<Step, Step> {
    let fields = reserve(pass, instance)?;
    if pass.database.becomes_free() && may_still_be_taken(pass) {
        return Ok(Step::Wait);
    }
    let ready = Ready::yes(DatabaseReason::Available, pass.with_rotation(texts::AVAILABLE));
    Ok(pass.database.report(
        StepName::ReportStatus,
        DatabasePhase::Available,
        pass.proven(fields),
        ready,
        pass.now,
    ))
}

/// Whether a Tenant that asks for the Database may still record that it has it. Where `spec.tenantRef` was removed past the rules,
/// that may be under way, and nobody sees it before it is there. It fails once the Tenant has gone back to Pending.
fn may_still_be_taken(pass: &Pass<'_>) -> bool {
    let mut asking = pass.graph.tenants().filter(|tenant| tenant.names(&pass.database.metadata.name));
    asking.any(|tenant| !tenant.metadata.is_deleting && tenant.phase() == Some(TenantPhase::Binding))
}

/// A record of release and no `spec.tenantRef`: an administrator has re-opened the Database. What admission has asked is
/// asked again, for its answer may have been old.
fn reopened(pass: &Pass<'_>, release: &Release) -> Step {
    let released = release.tenant_ref.as_ref();
    let is_free = released.is_some_and(|tenant| {
        ![&tenant.uid, &tenant.namespace, &tenant.name].into_iter().any(String::is_empty)
            && pass.database.recorded_tenant().is_none_or(|record| record == tenant.into())
            && matches!(pass.party(&tenant.uid), Party::Gone)
            && !pass.has_referrers()
    });
    if !is_free {
        return pass.stay(taken_phase(pass.database, DatabasePhase::Released), pass.contradiction());
    }
    let fields = PostgreSQLDatabaseStatus {
        release: None,
        last_release: Some(release.clone()),
        tenant_ref: None,
        tenant: None,
        ..pass.database.status.clone()
    };
    let ready = Ready::no(DatabaseReason::ServerNotObserved, texts::UNVERIFIED);
    let step =
        pass.database.report(StepName::ArchiveRelease, DatabasePhase::Pending, fields, ready, pass.now);
    let message = "The database was re-opened: spec.tenantRef was removed. It is verified again before it can be bound.";
    step.with_event(EventReason::Reopened, message.to_owned())
}

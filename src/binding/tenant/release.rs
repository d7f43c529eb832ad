//! A Tenant that is being deleted: what was delivered is removed, the release is recorded on every Database that carries its UID,
//! and our finalizer comes off. It never waits for a server.
//!
//! Where the binding was never complete and the Database was made for this Tenant, nothing stands for it: it is deleted
//! with the release, while the Tenant is still there to say so. A Database's own status is no proof of that; but where it says
//! that the binding was recorded, it is kept, for the Tenant's status may have been emptied or forged.
//!
//! What is released is found by the Databases' `spec.tenantRef`, never by the Tenant's own status. That status only keeps
//! the Database that it names from being given away: where `spec.tenantRef` was taken off past the rules and the Database
//! has nobody on record, the Tenant's identity is put there before it goes.

use super::Pass;
use crate::api::conditions::TenantReason;
use crate::api::names;
use crate::api::phases::TenantPhase;
use crate::api::postgresql_database::effective::{ReclaimPolicy, Source};
use crate::binding::database::{binding_left, record_release};
use crate::binding::observed::{Database, DeliveredObject, ObservedDatabase};
use crate::binding::outcome::{Outcome, Tried};
use crate::binding::step::{Operation, Step, StepName, delete_database, remove_finalizer};
use crate::binding::texts;

pub(super) fn plan(pass: &Pass<'_>) -> Step {
    let metadata = &pass.tenant.metadata;
    if !metadata.has_finalizer(names::TENANT_FINALIZER) {
        return Step::Idle;
    }
    if let Some(message) = refusal(pass) {
        return going(pass, texts::refused("The tenant is being deleted, and a step of that", message))
            .or_wait();
    }
    let Some(delivered) = &pass.world.delivered else {
        return going(pass, texts::RELEASING).or_wait();
    };
    // Where it may not be removed, the garbage collection does it once the Tenant is gone: it owns it.
    if let Some(object) = delivered.first()
        && !had_its_turn(pass)
    {
        return remove_delivery(pass, object);
    }
    let carried = &pass.world.carrying;
    // What contradicts this Tenant is not its to release: the Database shows a Conflict, and keeps what it has.
    for seen in carried.iter().filter(|seen| !seen.contradicts(pass.tenant)) {
        if seen.database.release_of(&metadata.uid).is_none() {
            return record(pass, seen, carried.len());
        }
        if is_half_made(pass, &seen.database) && !was_refused(pass, StepName::DeleteDatabase) {
            return delete_database(&seen.database.metadata);
        }
    }
    left(pass).unwrap_or_else(|| {
        remove_finalizer(StepName::RemoveTenantFinalizer, metadata, names::TENANT_FINALIZER)
    })
}

/// Says how it goes. Where the binding was not complete the phase stays, for the release asks how far it had come.
fn going(pass: &Pass<'_>, message: impl Into<String>) -> Step {
    let phase = match pass.tenant.phase() {
        Some(phase @ (TenantPhase::Pending | TenantPhase::Binding)) => phase,
        _ => TenantPhase::Releasing,
    };
    pass.stay(phase, TenantReason::Releasing, message)
}

/// What comes after the removal of what was delivered, and without which the Tenant cannot go.
const NEEDED: [StepName; 3] =
    [StepName::RecordRelease, StepName::RecordBinding, StepName::RemoveTenantFinalizer];

/// What was said to one of these.
fn refusal<'a>(pass: &Pass<'a>) -> Option<&'a str> {
    match pass.world.tried.as_ref()? {
        Tried { step, outcome: Outcome::Refused { message } } if NEEDED.contains(step) => Some(message),
        _ => None,
    }
}

/// Whether the removal of what was delivered was refused to this pass: now, or before the later step that it has tried since.
fn had_its_turn(pass: &Pass<'_>) -> bool {
    let is_later = |step| step == StepName::DeleteDatabase || NEEDED.contains(&step);
    was_refused(pass, StepName::RemoveDelivery)
        || pass.world.tried.as_ref().is_some_and(|tried| is_later(tried.step))
}

fn remove_delivery(pass: &Pass<'_>, object: &DeliveredObject) -> Step {
    if pass.tenant.reason() != Some(TenantReason::Releasing) {
        return going(pass, texts::RELEASING);
    }
    let namespace = pass.tenant.metadata.namespace.clone();
    Step::write(StepName::RemoveDelivery, Operation::DeleteDelivered { namespace, object: object.clone() })
}

/// What the Database on record has to be told. Another UID at the name is another Database.
fn left(pass: &Pass<'_>) -> Option<Step> {
    let seen = pass.world.recorded.as_ref().filter(|seen| pass.tenant.records(&seen.database))?;
    binding_left(seen, &pass.tenant.identity(), pass.now)
}

/// Whether a Database was made for this Tenant in a binding that was never complete: by the record of its release, which
/// this Tenant's own pass has made, and by the Tenant itself.
fn is_half_made(pass: &Pass<'_>, database: &Database) -> bool {
    let tenant = pass.tenant;
    database.status.release.as_ref().is_some_and(|release| release.completed == Some(false))
        && tenant.recorded_database().is_none()
        && !tenant.may_be_bound()
        && database.is_made_for(&tenant.metadata.uid)
        && database.source == Source::Provision.as_str()
        && database.status.attempt.is_none()
        && !database.metadata.is_deleting
}

/// Whether this deletion was refused, by a policy of the platform's or for want of a right. A half-made Database is kept then,
/// as Released.
fn was_refused(pass: &Pass<'_>, step: StepName) -> bool {
    let tried = pass.world.tried.as_ref();
    tried.is_some_and(|tried| tried.step == step && matches!(tried.outcome, Outcome::Refused { .. }))
}

/// Records the release. The policy is captured here, under the Database's resourceVersion, so that there is exactly one answer.
/// Where the records do not say clearly what was this Tenant's, nothing is ever dropped: the policy is Retain, and whether the
/// binding was complete stays open.
fn record(pass: &Pass<'_>, seen: &ObservedDatabase, carried: usize) -> Step {
    let database = &seen.database;
    let is_on_record = pass.tenant.records(database);
    let is_clear = is_on_record || (pass.tenant.recorded_database().is_none() && carried == 1);
    let uid = &pass.tenant.metadata.uid;
    let was_recorded = database.status.tenant_ref.as_ref().is_some_and(|tenant| tenant.uid == *uid);
    let is_half = is_clear && !is_on_record && !was_recorded && !pass.tenant.may_be_bound();
    let completed = (is_on_record || is_half).then_some(is_on_record);
    // What existed before, and that the Tenant never had, is not its to take along.
    let is_its_own = is_clear && (!is_half || database.is_made_for(uid));
    let policy = if is_its_own { database.reclaim_policy.as_str() } else { ReclaimPolicy::Retain.as_str() };
    record_release(database, &pass.tenant.identity(), policy, completed, pass.now)
}

//! A Tenant whose identity one Database carries, and that has not recorded the Database yet: everything up to
//! `status.databaseRef`.
//!
//! Whoever finds his own UID on the Database does not ask whether it is Available: it is his.

use super::unbound::{begin, has_fixed};
use super::{Pass, differences};
use crate::api::conditions::{DatabaseReason, TenantReason};
use crate::api::names;
use crate::api::phases::TenantPhase;
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::api::refs::DatabaseIdentity;
use crate::controller::database::binding::claims::hold;
use crate::controller::database::binding::objects::Database;
use crate::controller::database::binding::outcome::Outcome;
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{EventReason, Step, StepName, add_finalizer, delete};
use crate::controller::database::binding::texts;

/// `Err` holds what to do instead of going on; the end is that the binding is complete.
pub(super) fn plan(pass: &Pass<'_>, database: &Database) -> Result<Step, Step> {
    let (tenant, metadata) = (pass.tenant, &database.metadata);
    let fields = differences(tenant, database);
    if metadata.is_deleting {
        return Err(deleting(pass, database, fields.is_empty()));
    }
    if !fields.is_empty() {
        return Err(pass.pending(TenantReason::Conflict, texts::differs(&metadata.name, &fields)));
    }
    if pass.graph.contradicts(database, tenant) {
        return Err(pass.contradiction(None));
    }
    if database.status.release.is_some() {
        // The release is left from a hand-back, or is false. The Database's reconcile removes it.
        return Err(Step::Idle);
    }
    refusals(pass)?;
    pass.protected()?;
    let (name, login_role) = (database.database.as_str(), database.login_role.as_str());
    // A record that was emptied is put back at once: through Binding it would look like a binding that never was complete.
    let was_bound = was_bound(pass, database);
    if !was_bound && !has_fixed(pass, name, login_role) {
        // Whoever would only have to go back does not begin. What is to go does so after Binding was written, which shows that
        // the Tenant is still as it was read.
        return Err(match pass.taken_claim() {
            Some(claim) if !stands_for_nothing(pass, database) => pass.name_is_taken(claim),
            _ => begin(pass, &metadata.name, name, login_role),
        });
    }
    if !metadata.has_finalizer(names::DATABASE_FINALIZER) {
        return Err(add_finalizer(StepName::AddDatabaseFinalizer, metadata, names::DATABASE_FINALIZER));
    }
    trusted_instance(pass, database, if was_bound { TenantPhase::Bound } else { TenantPhase::Binding })?;
    claims(pass, database, was_bound)?;
    Ok(complete(pass, database))
}

/// Whether the Tenant was bound to the Database before its own record was emptied: by its phase; where the whole status is gone,
/// by the Database's record; and where that is gone too, by what no status holds, our finalizer and both claims. None of it is
/// proof, and it only keeps things as they are.
fn was_bound(pass: &Pass<'_>, database: &Database) -> bool {
    let tenant = pass.tenant;
    let record = database.status.tenant_ref.as_ref();
    tenant.may_be_bound()
        && (tenant.phase().is_some()
            || record.is_some_and(|record| record.uid == tenant.metadata.uid)
            || (database.metadata.has_finalizer(names::DATABASE_FINALIZER) && pass.holds_claims()))
}

/// A write of this pass that was refused: the binding stays where it is.
fn refusals(pass: &Pass<'_>) -> Result<(), Step> {
    match pass.context.outcome() {
        Some(Outcome::Refused { message }) => {
            let phase = pass.tenant.phase().unwrap_or(TenantPhase::Pending);
            let text = texts::refused("A step of the binding", message);
            Err(pass.stay(phase, TenantReason::AdmissionDenied, text).or_wait())
        }
        Some(Outcome::Unavailable | Outcome::NotSeenYet { .. }) => Err(Step::Wait),
        Some(Outcome::Admitted | Outcome::Changed) | None => Ok(()),
    }
}

/// Whether the Instance is the one that the Database was bound on; `Err` says so where it is not.
pub(super) fn trusted_instance(pass: &Pass<'_>, database: &Database, phase: TenantPhase) -> Result<(), Step> {
    let Some(instance) = pass.graph.instance(&database.instance) else {
        let message = texts::instance_gone(&database.instance);
        return Err(pass.stay(phase, TenantReason::InstanceNotFound, message));
    };
    // The Database's pass also sees claims on another Instance; what it says can only hold things up here.
    let is_doubted = instance.is_another_server()
        || database.reason() == Some(DatabaseReason::InstanceIdentityChanged)
        || !database.is_on(instance);
    if is_doubted {
        let message = texts::identity_changed(&database.instance);
        return Err(pass.stay(phase, TenantReason::InstanceIdentityChanged, message));
    }
    Ok(())
}

/// Both claims, before the binding is complete. Who loses one goes back, with a Database that nothing was ever made for; who was
/// bound before stays as it is.
fn claims(pass: &Pass<'_>, database: &Database, was_bound: bool) -> Result<(), Step> {
    let Some(claims) = &pass.claims else { return Err(Step::Wait) };
    match hold(claims, database)? {
        None => Ok(()),
        Some((lost, _)) if was_bound => {
            let text = texts::claim_lost_when_bound(lost, database);
            Err(pass.stay(TenantPhase::Bound, TenantReason::Conflict, text))
        }
        Some(_) if stands_for_nothing(pass, database) => {
            Err(delete(StepName::DeleteDatabase, &database.metadata))
        }
        Some((lost, _)) => Err(pass.name_is_taken(lost)),
    }
}

/// Whether the Database was made for this Tenant, and for nothing else so far.
fn stands_for_nothing(pass: &Pass<'_>, database: &Database) -> bool {
    database.is_made_for(&pass.tenant.metadata.uid) && database.status.attempt.is_none()
}

/// The Database is going before the binding was complete. That the Tenant has seen this is what the Database's own pass
/// waits for: from then on no completion of the binding can be under way. Where the binding may have been complete, the
/// record is put back instead, and the Database stays until the Tenant goes.
fn deleting(pass: &Pass<'_>, database: &Database, asks_for_it: bool) -> Step {
    let message = texts::database_deleting(&database.metadata.name);
    if pass.tenant.may_be_bound() {
        if pass.graph.contradicts(database, pass.tenant) {
            return pass.contradiction(Some(TenantPhase::Bound));
        }
        let ready = Ready::no(TenantReason::DatabaseDeleting, message);
        return pass.report(
            StepName::CompleteBinding,
            TenantPhase::Bound,
            bound_fields(pass, database),
            ready,
        );
    }
    if asks_for_it && let Some(claim) = pass.taken_claim() {
        return pass.name_is_taken(claim);
    }
    // Who says Pending goes on to say so: Binding with this reason is what a Database that is going takes for a promise.
    let phase = match pass.tenant.phase() {
        Some(TenantPhase::Binding) => TenantPhase::Binding,
        _ => TenantPhase::Pending,
    };
    pass.stay(phase, TenantReason::DatabaseDeleting, message)
}

/// Records on the Tenant's side which Database it has.
pub(super) fn complete(pass: &Pass<'_>, database: &Database) -> Step {
    let ready = Ready::no(TenantReason::BindingComplete, texts::binding_complete(&database.metadata.name));
    let message = ready.message.clone();
    let step =
        pass.report(StepName::CompleteBinding, TenantPhase::Bound, bound_fields(pass, database), ready);
    step.with_event(EventReason::Bound, message)
}

/// The fields of a Tenant that is bound.
pub(super) fn bound_fields(pass: &Pass<'_>, database: &Database) -> PostgreSQLTenantStatus {
    let record =
        DatabaseIdentity { name: database.metadata.name.clone(), uid: database.metadata.uid.clone() };
    PostgreSQLTenantStatus {
        database: Some(database.database.clone()),
        login_role: Some(database.login_role.clone()),
        database_ref: Some(record),
        ..pass.tenant.status.clone()
    }
}

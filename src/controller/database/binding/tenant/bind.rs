//! Finishes linking a Tenant to its Database, when exactly one Database has the Tenant's UID in `spec.tenantRef`. It takes
//! the two Leases (*claims*) that reserve the database and role names, and then sets the Tenant's `status.databaseRef`.
//!
//! The Database need not be Available, because it is already assigned to this Tenant.

use std::ops::ControlFlow::{self, Break, Continue};

use super::unbound::{begin_binding, has_frozen_names};
use super::{Planner, differences};
use crate::api::conditions::{DatabaseReason, TenantReason};
use crate::api::names;
use crate::api::phases::TenantPhase;
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::api::refs::DatabaseIdentity;
use crate::controller::database::binding::claims::acquire_leases;
use crate::controller::database::binding::outcome::Outcome;
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{
    Decided, EventReason, Step, StepName, add_finalizer, delete,
};
use crate::controller::database::binding::texts;
use crate::objects::Database;

/// Plans the next step for a Tenant that `database` names in `spec.tenantRef`, but that has no `status.databaseRef` yet.
///
/// Unless the two conflict, the steps are: add the Tenant's finalizer, write the phase Binding (which freezes the database
/// and role names against edits), add the Database's finalizer, reserve the names, and write `status.databaseRef`.
pub(super) fn plan(planner: &Planner<'_>, database: &Database) -> Decided {
    let tenant = planner.tenant;
    let metadata = &database.metadata;
    let fields = differences(tenant, database);
    if metadata.is_deleting {
        return Break(plan_for_deleting_database(planner, database, fields.is_empty()));
    }
    if !fields.is_empty() {
        return Break(
            planner.report_pending(TenantReason::Conflict, texts::differs(&metadata.name, &fields)),
        );
    }

    // A status links the Database to another Tenant.
    if planner.graph.contradicts(database, tenant) {
        return Break(planner.report_reference_conflict(None));
    }
    if database.status.release.is_some() {
        // The Tenant still exists, so `status.release` is forged or left over from a former Tenant. Wait for the Database's
        // reconcile to remove it.
        return Break(Step::Idle);
    }

    stop_if_write_failed(planner)?;
    planner.ensure_finalizer()?;
    // If the Tenant already had this Database and only lost its `status.databaseRef`, skip the phase Binding. That phase
    // would suggest that the two were never fully linked.
    let was_bound = was_bound(planner, database);
    if !was_bound && !has_frozen_names(planner, &database.database, &database.login_role) {
        return Break(freeze_names_or_report_conflict(planner, database));
    }

    if !metadata.has_finalizer(names::DATABASE_FINALIZER) {
        return Break(add_finalizer(StepName::AddDatabaseFinalizer, metadata, names::DATABASE_FINALIZER));
    }
    stop_if_instance_is_untrusted(
        planner,
        database,
        if was_bound { TenantPhase::Bound } else { TenantPhase::Binding },
    )?;
    acquire_claims(planner, database, was_bound)?;
    Break(complete_binding(planner, database))
}

/// Writes the phase Binding, or reports a Conflict if another Database has reserved the database or role name.
fn freeze_names_or_report_conflict(planner: &Planner<'_>, database: &Database) -> Step {
    // If the name is taken but nothing was provisioned, a later step deletes the Database, so write the phase anyway. That
    // write fails if our copy of the Tenant is stale, which keeps the deletion from being decided on stale data.
    if let Some(claim) = planner.taken_claim()
        && !is_unprovisioned(planner, database)
    {
        return planner.report_name_taken(claim);
    }
    begin_binding(planner, &database.metadata.name, &database.database, &database.login_role)
}

/// Whether the Tenant was bound to this Database before its `status.databaseRef` was cleared.
///
/// All of the evidence can be forged. Use the result only to keep an existing binding, never to grant a new one.
fn was_bound(planner: &Planner<'_>, database: &Database) -> bool {
    let tenant = planner.tenant;
    if !tenant.may_be_bound() {
        return false;
    }
    // `may_be_bound` has ruled out Pending and Binding, so any phase is a later one.
    if tenant.phase().is_some() {
        return true;
    }
    // The phase was cleared too, so look for traces of the binding on the Database.
    let records_tenant =
        database.status.tenant_ref.as_ref().is_some_and(|record| record.uid == tenant.metadata.uid);
    records_tenant || (database.metadata.has_finalizer(names::DATABASE_FINALIZER) && planner.holds_claims())
}

/// Stops planning if an earlier write in this reconcile was refused or admission was unavailable.
fn stop_if_write_failed(planner: &Planner<'_>) -> ControlFlow<Step> {
    match planner.context.outcome() {
        Some(Outcome::Refused { message }) => {
            let phase = planner.tenant.phase().unwrap_or(TenantPhase::Pending);
            let text = texts::refused("A write that is needed to bind the tenant to its database", message);
            Break(planner.report_not_ready(phase, TenantReason::AdmissionDenied, text).or_wait())
        }
        Some(Outcome::TimedOut) => Break(planner.report_timeout()),
        // A transient error, or the webhook's cache does not have the Tenant yet. Retry without reporting it.
        Some(Outcome::Unavailable | Outcome::NotSeenYet { .. }) => Break(Step::Wait),
        // A passed dry run and a conflict with a newer version are not failures.
        Some(Outcome::Admitted | Outcome::Changed) | None => Continue(()),
    }
}

/// Stops planning and reports the reason if the Database's Instance is missing, was recreated, or points to a different
/// server.
pub(super) fn stop_if_instance_is_untrusted(
    planner: &Planner<'_>,
    database: &Database,
    phase: TenantPhase,
) -> ControlFlow<Step> {
    let Some(instance) = planner.graph.instance(&database.instance) else {
        let message = texts::instance_gone(&database.instance);
        return Break(planner.report_not_ready(phase, TenantReason::InstanceNotFound, message));
    };

    // The Database's own reconcile can also detect a recreated Instance, so check the Database's Ready reason too. That
    // status is safe to trust: a forged reason can block the Tenant, but cannot grant access.
    let is_untrusted = instance.is_another_server()
        || database.reason() == Some(DatabaseReason::InstanceIdentityChanged)
        || !database.is_on(instance);
    if is_untrusted {
        let message = texts::identity_changed(&database.instance);
        return Break(planner.report_not_ready(phase, TenantReason::InstanceIdentityChanged, message));
    }
    Continue(())
}

/// Acquires the two Leases that reserve the database name and the role name. If another Database holds either Lease:
///
/// - A Tenant that was already bound stays bound, and reports a Conflict.
///
/// - Otherwise, if the Tenant's Database is still unprovisioned, that Database is deleted.
///
/// - Otherwise, the Tenant returns to Pending and reports a Conflict.
fn acquire_claims(planner: &Planner<'_>, database: &Database, was_bound: bool) -> ControlFlow<Step> {
    // The Leases' names are derived from the Instance's UID, so they are unknown while the Instance is missing.
    let Some(claims) = &planner.claims else { return Break(Step::Wait) };
    match acquire_leases(claims, database)? {
        None => Continue(()),
        Some((lost, _)) if was_bound => {
            let text = texts::claim_lost_when_bound(lost, database);
            Break(planner.report_not_ready(TenantPhase::Bound, TenantReason::Conflict, text))
        }
        Some(_) if is_unprovisioned(planner, database) => {
            Break(delete(StepName::DeleteDatabase, &database.metadata))
        }
        Some((lost, _)) => Break(planner.report_name_taken(lost)),
    }
}

/// Whether the Database was created for this Tenant and provisioning has not begun.
fn is_unprovisioned(planner: &Planner<'_>, database: &Database) -> bool {
    database.is_made_for(&planner.tenant.metadata.uid) && database.status.attempt.is_none()
}

/// Plans the status of a Tenant that has no `status.databaseRef`, and whose Database is being deleted. `matches_spec` says
/// whether `database` is the one that the Tenant's spec asks for.
fn plan_for_deleting_database(planner: &Planner<'_>, database: &Database, matches_spec: bool) -> Step {
    let message = texts::database_deleting(database);
    // The Tenant may be using the database, and have only lost its `status.databaseRef`. Restore that field, which blocks
    // the deletion, unless a status links the Database to another Tenant.
    if planner.tenant.may_be_bound() {
        if planner.graph.contradicts(database, planner.tenant) {
            return planner.report_reference_conflict(Some(TenantPhase::Bound));
        }
        let ready = Ready::no(TenantReason::DatabaseDeleting, message);
        return planner.report(
            StepName::CompleteBinding,
            TenantPhase::Bound,
            bound_fields(planner, database),
            ready,
        );
    }

    // Covenant deletes an unprovisioned Database whose name another one has reserved. Report that cause.
    if matches_spec && let Some(claim) = planner.taken_claim() {
        return planner.report_name_taken(claim);
    }

    // Report DatabaseDeleting, so that the Database's reconcile knows that this Tenant will not finish the binding. The
    // phase must be Binding or Pending: any other phase would suggest that the Tenant was already bound.
    let phase = match planner.tenant.phase() {
        Some(TenantPhase::Binding) => TenantPhase::Binding,
        _ => TenantPhase::Pending,
    };
    planner.report_not_ready(phase, TenantReason::DatabaseDeleting, message)
}

/// Completes the link between Tenant and Database by writing the Tenant's `status.databaseRef`.
fn complete_binding(planner: &Planner<'_>, database: &Database) -> Step {
    let ready = Ready::no(TenantReason::BindingComplete, texts::binding_complete(&database.metadata.name));
    let message = ready.message.clone();
    let step =
        planner.report(StepName::CompleteBinding, TenantPhase::Bound, bound_fields(planner, database), ready);
    step.with_event(EventReason::Bound, message)
}

/// The Tenant's current status, with the fields that describe its Database filled in.
pub(super) fn bound_fields(planner: &Planner<'_>, database: &Database) -> PostgreSQLTenantStatus {
    let record =
        DatabaseIdentity { name: database.metadata.name.clone(), uid: database.metadata.uid.clone() };
    PostgreSQLTenantStatus {
        database: Some(database.database.clone()),
        login_role: Some(database.login_role.clone()),
        database_ref: Some(record),
        imported: database.is_import(),
        ..planner.tenant.status.clone()
    }
}

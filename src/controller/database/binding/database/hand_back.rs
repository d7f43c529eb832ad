//! Plans a *hand-back*, which returns the Database of a deleted Tenant to a new Tenant with the same namespace and name. An
//! administrator requests it by annotating the Database.
//!
//! `spec.tenantRef` cannot change directly from one Tenant to another, so this takes three writes:
//!
//! 1. `BeginHandBack` records the new Tenant in the status. After this write, the other two follow without further checks.
//!
//! 2. `ReopenDatabase` removes `spec.tenantRef`. `status.release` stays set, so the Database does not become Available.
//!
//! 3. `EndHandBack` sets `spec.tenantRef` and removes the annotation. The Tenant then sets its `status.databaseRef` as
//!    usual.

use super::{Planner, status_with_tenant};
use crate::api::conditions::DatabaseReason;
use crate::api::phases::DatabasePhase;
use crate::api::postgresql_database::PostgreSQLDatabaseStatus;
use crate::api::refs::TenantRef;
use crate::controller::database::binding::claims::ClaimState;
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{EventReason, Operation, Step, StepName, delete};
use crate::controller::database::binding::texts;
use crate::objects::{Database, Tenant};

/// Plans the next write for a Database with the `hand-back` annotation, which asks to give it to a recreated Tenant of the
/// same name. That takes three writes: record the new Tenant in the status, remove the old `spec.tenantRef`, and set the new
/// one. If no Tenant qualifies, the annotation is only removed.
pub(super) fn plan(planner: &Planner<'_>) -> Step {
    let database = planner.database;
    let write = |step, tenant_ref| {
        let keeps_annotation = step != StepName::EndHandBack;
        Step::write(
            step,
            Operation::HandBack { object: database.metadata.clone(), tenant_ref, keeps_annotation },
        )
    };

    // The first write is done: the status names the new Tenant.
    if let Some(tenant) = accepted_tenant(database) {
        // A Lease from a backup still has the Database's old UID, and nothing else would delete it.
        if let Some(lease) = planner.graph.restored_claim(database) {
            return delete(StepName::DropStaleClaim, &lease.metadata);
        }
        if database.tenant_ref.is_some() {
            return write(StepName::ReopenDatabase, None);
        }
        let message = texts::handed_back(&tenant);
        return write(StepName::EndHandBack, Some(tenant)).with_event(EventReason::HandedBack, message);
    }

    // Give the Database to the recreated Tenant only if the Database was provisioned. Otherwise it has no role on the
    // server, and could take over another team's role that has the same name.
    if let Some(tenant) = waiting_tenant(planner)
        && is_released(planner)
        && !database.was_never_provisioned()
    {
        return begin_hand_back(planner, &tenant.identity());
    }

    let ignore = write(StepName::EndHandBack, database.tenant_ref.clone());
    // A Tenant is using this Database, so the `hand-back` annotation probably came from `kubectl annotate --all`. Remove the
    // annotation without a warning Event.
    if planner.has_referrers() {
        return ignore;
    }
    ignore.with_event(EventReason::HandBackIgnored, texts::hand_back_ignored(database))
}

/// The recreated Tenant that can get this Database back. It must have the former Tenant's namespace and name, have a spec
/// that matches this Database, and not be bound to another Database.
pub(super) fn waiting_tenant<'a>(planner: &Planner<'a>) -> Option<&'a Tenant> {
    planner.graph.tenant_of(planner.database).filter(|tenant| {
        planner.database.is_kept_for(tenant)
            && !tenant.metadata.is_deleting
            && tenant.spec_errors.is_none()
            && tenant.recorded_database().is_none_or(|name| name == planner.database.metadata.name)
            && planner.graph.databases_of_tenant(&tenant.metadata.uid).next().is_none()
    })
}

/// Whether the Database is really Released, meaning that its Tenant was deleted.
///
/// The phase alone is not proof, because the status may come from a backup. So the Database must also hold the Leases that
/// reserve its database name and role name. A Database restored from a backup has a new UID, so it holds no Leases. It
/// cannot acquire any while the `hand-back` annotation is set.
fn is_released(planner: &Planner<'_>) -> bool {
    let database = planner.database;
    let claims = planner.graph.database_claims(database);
    database.phase() == Some(DatabasePhase::Released)
        && database.tenant_ref.as_ref().is_some_and(|former| database.release_of(&former.uid).is_some())
        && !planner.has_referrers()
        && claims.is_some_and(|claims| claims.iter().all(|claim| claim.state == ClaimState::Held))
}

/// Whether the status already records the recreated Tenant that the `hand-back` annotation gives this Database to. The
/// remaining writes only replace `spec.tenantRef`, and depend on no other Tenant or Database.
pub(crate) fn is_hand_back_accepted(database: &Database) -> bool {
    database.wants_hand_back && !database.metadata.is_deleting && accepted_tenant(database).is_some()
}

/// If this Database is being returned to a recreated Tenant, returns that Tenant. At this stage, only the Database's status
/// names the new Tenant. `spec.tenantRef` is updated later.
fn accepted_tenant(database: &Database) -> Option<TenantRef> {
    let new = database.recorded_tenant()?;
    let former = database.status.release.as_ref()?.tenant_ref.as_ref()?;
    // `spec.tenantRef` is replaced in two writes, so it either still names the former Tenant or has just been removed.
    let is_under_way = database.is_being_handed_back()
        && new.uid != former.uid
        && (database.tenant_ref.is_none() || database.is_assigned_to(&former.uid));
    is_under_way.then_some(new)
}

/// Plans the first write of giving a Released Database to the recreated `tenant`: records that Tenant and `handBackPending`
/// in the status.
fn begin_hand_back(planner: &Planner<'_>, tenant: &TenantRef) -> Step {
    let database = planner.database;
    let mut fields =
        PostgreSQLDatabaseStatus { hand_back_pending: Some(true), ..status_with_tenant(database, tenant) };
    // An Instance that was restored from a backup has a new UID. Accept it without an administrator's confirmation if its
    // server has the system identifier that this Database recorded.
    if let Some((instance, identity)) =
        planner.graph.instance(&database.instance).zip(fields.identity.as_ref())
        && instance.status.system_identifier.as_ref() == Some(&identity.system_identifier)
    {
        fields.instance_uid = Some(instance.metadata.uid.clone());
    }
    let ready = Ready::no(DatabaseReason::Released, texts::handed_back(tenant));
    database.report(StepName::BeginHandBack, DatabasePhase::Released, fields, ready, planner.now)
}

//! Handles the deletion of a Tenant whose Database has lost both `spec.tenantRef` and `status.tenantRef`.
//!
//! The Tenant's `status.databaseRef` is then the only link between the two objects, and is about to disappear. So the
//! Database's `status.tenantRef` is restored first. Otherwise other Tenants could take the Database without an
//! administrator's approval.

use jiff::Timestamp;

use super::{contested_phase, status_with_tenant, taken_phase};
use crate::api::conditions::DatabaseReason;
use crate::api::phases::DatabasePhase;
use crate::api::refs::TenantRef;
use crate::controller::database::binding::graph::Graph;
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{Step, StepName};
use crate::controller::database::binding::texts;
use crate::objects::Database;

/// Plans to write `tenant` to the Database's `status.tenantRef`, if the Database has no record of a Tenant. `tenant` is being
/// deleted, and its status names this Database. Without the record, the Database could look unused afterwards, and another
/// Tenant could bind it without an administrator's approval.
///
/// The same write reports a Conflict, because `spec.tenantRef` is missing or no Tenant confirms it.
pub(crate) fn restore_tenant_record(
    database: &Database,
    tenant: &TenantRef,
    graph: &Graph,
    now: Timestamp,
) -> Option<Step> {
    // Skip a Database that is being deleted, because no other Tenant can bind it anyway.
    if database.metadata.is_deleting || records_a_tenant(database, tenant) {
        return None;
    }

    let phase = match &database.tenant_ref {
        // Both references are lost. Report a phase in which the Database does not look free.
        None => taken_phase(database, DatabasePhase::Bound),
        // Nothing to repair: the Database and the Tenant in its `spec.tenantRef` still refer to each other. If the deleted
        // `tenant` is a different Tenant, its reference to this Database is wrong and can be ignored.
        Some(bound) if graph.referrers(database).any(|other| other.metadata.uid == bound.uid) => return None,
        // No Tenant's status confirms `spec.tenantRef`, so it is unclear whose Database this is.
        Some(_) => contested_phase(database),
    };

    let fields = status_with_tenant(database, tenant);
    let updated = Database { status: fields.clone(), ..database.clone() };
    let ready = Ready::no(DatabaseReason::Conflict, texts::records_of_database(&updated, graph));
    Some(database.report(StepName::RecordBinding, phase, fields, ready, now))
}

/// Whether the Database has any `status.tenantRef`, or names `tenant` in `status.release` or `status.lastRelease`.
fn records_a_tenant(database: &Database, tenant: &TenantRef) -> bool {
    let status = &database.status;
    let mut releases = [&status.release, &status.last_release].into_iter().flatten();
    database.recorded_tenant().is_some() || releases.any(|release| release.tenant_uid() == Some(&tenant.uid))
}

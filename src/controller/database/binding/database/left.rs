//! Records a deleted Tenant on a Database that has lost both `spec.tenantRef` and `status.tenantRef`.
//!
//! The Tenant's `status.databaseRef` is then the last record of the binding. Without this write, deleting the Tenant would make
//! the Database Available, although it was never released.

use jiff::Timestamp;

use super::{contested_phase, on_record, taken_phase};
use crate::api::conditions::DatabaseReason;
use crate::api::phases::DatabasePhase;
use crate::api::refs::TenantRef;
use crate::controller::database::binding::graph::Graph;
use crate::controller::database::binding::objects::Database;
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{Step, StepName};
use crate::controller::database::binding::texts;

/// Plans that write for `database`, which the deleted Tenant's status names. It sets the phase and condition that the Database's
/// own reconcile would set, which saves a write.
pub(crate) fn binding_left(
    database: &Database,
    tenant: &TenantRef,
    graph: &Graph,
    now: Timestamp,
) -> Option<Step> {
    // A Database that is being deleted cannot be bound again anyway.
    if database.metadata.is_deleting || records_a_tenant(database, tenant) {
        return None;
    }
    let phase = match &database.tenant_ref {
        None => taken_phase(database, DatabasePhase::Bound),
        // Either it carries this Tenant, or it and another Tenant name each other, so this Tenant's record is wrong.
        Some(bound) if graph.referrers(database).any(|other| other.metadata.uid == bound.uid) => return None,
        Some(_) => contested_phase(database),
    };
    let fields = on_record(database, tenant);
    let updated = Database { status: fields.clone(), ..database.clone() };
    let ready = Ready::no(DatabaseReason::Conflict, texts::records_of_database(&updated, graph));
    Some(database.report(StepName::RecordBinding, phase, fields, ready, now))
}

/// Whether the status records any Tenant as bound, or this one as released.
fn records_a_tenant(database: &Database, tenant: &TenantRef) -> bool {
    let status = &database.status;
    let mut releases = [&status.release, &status.last_release].into_iter().flatten();
    database.recorded_tenant().is_some()
        || releases
            .any(|release| release.tenant_ref.as_ref().is_some_and(|released| released.uid == tenant.uid))
}

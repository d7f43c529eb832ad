//! What a Tenant leaves on the Database that it has recorded, before it goes, where the Database does not carry it any more and
//! nothing there says whose it was.
//!
//! While the Tenant is there, its own record keeps the Database from being given to anybody else. With the Tenant that
//! record goes; without this, removing `spec.tenantRef` would have freed the Database.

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

/// `database` is the Database that the going Tenant has recorded, by its UID. What is written is what the Database's own reconcile
/// shows once it has that record, so that nobody writes it twice.
pub(crate) fn binding_left(
    database: &Database,
    tenant: &TenantRef,
    graph: &Graph,
    now: Timestamp,
) -> Option<Step> {
    // One that is being deleted is bound to nobody any more.
    if database.metadata.is_deleting || records_a_tenant(database, tenant) {
        return None;
    }
    let phase = match &database.tenant_ref {
        None => taken_phase(database, DatabasePhase::Bound),
        // It carries this Tenant, or both records of another one agree, so that this one's was false.
        Some(bound) if graph.referrers(database).any(|other| other.metadata.uid == bound.uid) => return None,
        Some(_) => contested_phase(database),
    };
    let fields = on_record(database, tenant);
    let told = Database { status: fields.clone(), ..database.clone() };
    let ready = Ready::no(DatabaseReason::Conflict, texts::records_of_database(&told, graph));
    Some(database.report(StepName::RecordBinding, phase, fields, ready, now))
}

/// Whether any Tenant is recorded as having the Database, or this one as having been released from it.
fn records_a_tenant(database: &Database, tenant: &TenantRef) -> bool {
    let status = &database.status;
    let mut releases = [&status.release, &status.last_release].into_iter().flatten();
    database.recorded_tenant().is_some()
        || releases
            .any(|release| release.tenant_ref.as_ref().is_some_and(|released| released.uid == tenant.uid))
}

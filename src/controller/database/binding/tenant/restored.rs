//! Plans for a Tenant that was restored from a backup, together with its status or before its Database.

use super::Planner;
use crate::api::conditions::TenantReason;
use crate::api::phases::TenantPhase;
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{Step, StepName, delete};
use crate::controller::database::binding::texts;
use crate::objects::Database;

/// Discards a restored status. It describes the former Tenant: it names a Database that the new Tenant does not have, and a
/// Secret that nobody has verified for it. The Tenant then waits for a hand-back like any other recreated Tenant.
///
/// Only its pending requests are kept, because their annotations may be gone.
pub(super) fn plan(planner: &Planner<'_>) -> Step {
    let pending_requests = planner.tenant.status.pending_requests.clone();
    let fields = PostgreSQLTenantStatus { pending_requests, ..PostgreSQLTenantStatus::default() };
    let ready = Ready::no(TenantReason::Conflict, texts::STATUS_WAS_RESTORED);
    planner.report(StepName::BackToPending, TenantPhase::Pending, fields, ready)
}

/// Plans for a Tenant that was restored before its Database. In the meantime, Covenant created the Database `unused` for it,
/// and provisioned nothing because the names were in use on the server. The Tenant now waits for a hand-back of the original.
///
/// Clears the Tenant's `status.databaseRef`, then deletes the `unused` Database. In the other order, the reference would
/// block the deletion.
pub(super) fn plan_superseded(planner: &Planner<'_>, unused: &Database) -> Step {
    let fields = PostgreSQLTenantStatus {
        database_ref: None,
        database: None,
        login_role: None,
        ..planner.tenant.status.clone()
    };
    let ready = Ready::no(TenantReason::Conflict, texts::superseded(&unused.metadata.name));
    match planner.report(StepName::BackToPending, TenantPhase::Pending, fields, ready) {
        // `Idle` means that this status is stored already, so the reference is cleared.
        Step::Idle if !unused.metadata.is_deleting => delete(StepName::DeleteDatabase, &unused.metadata),
        step => step,
    }
}

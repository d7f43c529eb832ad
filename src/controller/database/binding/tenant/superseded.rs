//! Plans for a Tenant that was restored from a backup before its Database was.
//!
//! In the meantime, Covenant created a new Database for the Tenant. Nothing was provisioned for it, because the database and
//! role names were in use on the server. When the original Database is restored, the new Database is unbound and deleted.
//! The Tenant then waits for an administrator to set the `hand-back` annotation on the original.

use super::Planner;
use crate::api::conditions::TenantReason;
use crate::api::phases::TenantPhase;
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{Step, StepName, delete};
use crate::controller::database::binding::texts;
use crate::controller::database::objects::Database;

/// Clears the Tenant's `status.databaseRef`, then deletes the `unused` Database. In the other order, the reference would
/// block the deletion.
pub(super) fn plan(planner: &Planner<'_>, unused: &Database) -> Step {
    let fields = PostgreSQLTenantStatus {
        database_ref: None,
        database: None,
        login_role: None,
        ..planner.tenant.status.clone()
    };
    let ready = Ready::no(TenantReason::Conflict, texts::superseded(&unused.metadata.name));
    match planner.report(StepName::BackToPending, TenantPhase::Pending, fields, ready) {
        Step::Idle if !unused.metadata.is_deleting => delete(StepName::DeleteDatabase, &unused.metadata),
        step => step,
    }
}

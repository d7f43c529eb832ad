//! A Tenant that was restored before its Database.
//!
//! The Tenant got a new Database, which found the names taken on the server and created nothing. Once the restored Database
//! exists, that binding is undone. The Tenant then waits for a hand-back, as if it had been restored last.

use super::Planner;
use crate::api::conditions::TenantReason;
use crate::api::phases::TenantPhase;
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::controller::database::binding::objects::Database;
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{Step, StepName, delete};
use crate::controller::database::binding::texts;

/// Removes the Tenant's record first, because a Database that a Tenant records cannot be deleted.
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

//! Plans for a Tenant that was restored from a backup together with its status.
//!
//! That status describes the former Tenant: it names a Database that the new Tenant does not have, and a Secret that nobody has
//! verified for it. The status is discarded, so the Tenant waits for a hand-back like any other recreated Tenant.

use super::Planner;
use crate::api::conditions::TenantReason;
use crate::api::phases::TenantPhase;
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{Step, StepName};
use crate::controller::database::binding::texts;

/// Returns the Tenant to Pending. Only its pending requests are kept, because their annotations may be gone.
pub(super) fn plan(planner: &Planner<'_>) -> Step {
    let pending_requests = planner.tenant.status.pending_requests.clone();
    let fields = PostgreSQLTenantStatus { pending_requests, ..PostgreSQLTenantStatus::default() };
    let ready = Ready::no(TenantReason::Conflict, texts::STATUS_WAS_RESTORED);
    planner.report(StepName::BackToPending, TenantPhase::Pending, fields, ready)
}

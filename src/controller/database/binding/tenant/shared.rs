//! Decides whether a Tenant can be Ready whose Secret names a *shared database*, the one in `spec.delivery.database`.

use super::Planner;
use crate::api::conditions::TenantReason;
use crate::controller::database::binding::observation::Observation;
use crate::controller::database::binding::texts;
use crate::controller::database::objects::Database;

/// Why the Tenant's login cannot be said to work in its shared database. `None` if it works, or if the Tenant has none.
pub(super) fn blocker(planner: &Planner<'_>, own: &Database) -> Option<String> {
    let tenant = planner.tenant;
    let name = tenant.shared_database(own)?;
    if let Observation::Verified { verification, .. } = &planner.context.observation
        && let Some(tried) = verification.shared_database.as_ref().filter(|tried| tried.name == name)
    {
        return tried.refusal.as_deref().map(texts::from_server);
    }
    // There is no new result, for example after a restart of the controller. Keep the last one, if it was for this spec.
    let is_current = tenant.status.observed_generation == Some(tenant.metadata.generation);
    match tenant.reason() {
        Some(TenantReason::Ready) if is_current => None,
        Some(TenantReason::DatabaseNotAccessible) if is_current => tenant.message().map(texts::without_notes),
        _ => Some(texts::shared_database_untried(name)),
    }
}

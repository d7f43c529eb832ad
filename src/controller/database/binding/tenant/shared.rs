//! Decides whether a Tenant can be Ready whose Secret names a *shared database*, the one in `spec.delivery.database`.

use super::{Planner, grants};
use crate::api::conditions::TenantReason;
use crate::controller::database::binding::observation::Observation;
use crate::controller::database::binding::texts;
use crate::controller::database::objects::Database;

/// Whether the Tenant's login can connect to the database that its Secret names.
pub(super) enum Access {
    /// It can, or the Tenant has no shared database.
    Granted,
    /// It cannot, or was not tried. The text says which.
    Denied(String),
    /// There is no new result, and the stored status reports `DatabaseNotAccessible` for this spec.
    StillDenied,
}

pub(super) fn access(planner: &Planner<'_>, own: &Database) -> Access {
    let tenant = planner.tenant;
    let Some(name) = tenant.shared_database(own) else { return Access::Granted };
    // CONNECT may have been given by hand, so a login does not prove that a grant is in effect.
    if let Some(Err(message)) = grants::declared(planner, own) {
        return Access::Denied(message);
    }
    if let Observation::Verified { verification, .. } = &planner.context.observation
        && let Some(tried) = verification.shared_database.as_ref().filter(|tried| tried.name == name)
    {
        return tried.refusal.as_deref().map(texts::from_server).map_or(Access::Granted, Access::Denied);
    }
    // There is no new result, for example after a restart of the controller. Keep the last one, if it was for this spec.
    let is_current = tenant.status.observed_generation == Some(tenant.metadata.generation);
    match tenant.reason() {
        Some(TenantReason::Ready) if is_current => Access::Granted,
        Some(TenantReason::DatabaseNotAccessible) if is_current => Access::StillDenied,
        _ => Access::Denied(texts::shared_database_untried(name)),
    }
}

//! Says what a Tenant's next rotation has to wait for. `covenant rotate` uses the same words.

use serde_json::Value;

use crate::cli::view::TenantView;

/// The words from "queued" on. `None` if no overlap period is running, or if a revocation is about to end it.
pub(crate) fn queued(tenant: &Value) -> Option<String> {
    let tenant = TenantView::of(tenant);
    if tenant.requests.wants_revocation(&tenant.status.answered()) {
        return None;
    }

    let previous = tenant.previous_username()?;
    Some(format!(
        "queued behind the previous one, until its overlap period ends and login is disabled for the old role {previous:?}"
    ))
}

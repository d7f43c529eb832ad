//! Says what a Tenant's next rotation has to wait for. `covenant rotate` uses the same words.

use serde_json::Value;

use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::status::stored;

/// The words from "queued" on. `None` if no overlap period is running, or if a revocation is about to end it.
pub(crate) fn queued(tenant: &Value) -> Option<String> {
    let status: PostgreSQLTenantStatus = stored(tenant);
    if status.requests(tenant).wants_revocation(&status.answered()) {
        return None;
    }

    let previous = status.login?.previous_username?;
    Some(format!(
        "queued behind the previous one, until its overlap period ends and login is disabled for the old role {previous:?}"
    ))
}

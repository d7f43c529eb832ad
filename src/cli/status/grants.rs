//! Shows both sides of a shared database: each grant of its owner, and the access of a guest.

use crate::api::postgresql_tenant::grants::{GrantReason, GrantState, GrantStatus};
use crate::cli::json::generation;
use crate::cli::view::TenantView;

pub(super) fn notes(tenant: &TenantView<'_>) -> Vec<String> {
    let status = &tenant.status;
    let mut notes: Vec<String> = status.grants.iter().map(describe).collect();
    // An outdated status may be about another database than the one in the spec.
    if status.observed_generation == generation(tenant.object)
        && let Some(access) = &status.granted_access
    {
        let database = tenant.delivery.database.as_deref().unwrap_or_default();
        notes.push(format!("Guest in the database {database:?}: {access}"));
    }
    notes
}

fn describe(grant: &GrantStatus) -> String {
    let GrantStatus { tenant_ref: guest, access, state, reason, message, .. } = grant;
    let title = format!("Grant to {}/{}: {access}, {state}", guest.namespace, guest.name);
    let known = GrantReason::from_word(reason);
    let title = if known == Some(GrantReason::Granted) { title } else { format!("{title} ({reason})") };
    let detail = if message.is_empty() { known.map_or("", GrantReason::next_step) } else { message };
    if detail.is_empty() { title } else { format!("{title}: {detail}") }
}

/// Describes the first grant that `--wait` waits for: one that must end, has failed, or is being put into effect. A grant that
/// waits for its guest does not hold up the owner's deployment.
pub(super) fn awaited(tenant: &TenantView<'_>) -> Option<String> {
    let is_unfinished = |grant: &&GrantStatus| {
        grant.state == GrantState::Ending.as_str()
            || !matches!(
                GrantReason::from_word(&grant.reason),
                Some(GrantReason::Granted | GrantReason::NoConsent | GrantReason::GuestNotReady)
            )
    };
    let GrantStatus { tenant_ref: guest, state, reason, .. } =
        tenant.status.grants.iter().find(is_unfinished)?;
    Some(format!(
        "the grant of {} to {}/{} is {state} ({reason})",
        tenant.target, guest.namespace, guest.name
    ))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn owner(state: &str, reason: &str, message: &str) -> Value {
        json!({"status": {"grants": [{"tenantRef": {"namespace": "analytics", "name": "reports"},
            "access": "ReadOnly", "state": state, "reason": reason, "message": message}]}})
    }

    #[test]
    fn grant_is_shown_with_its_message_or_else_its_remedy() {
        for (tenant, expected) in [
            (owner("Active", "Granted", ""), "Active"),
            (
                owner("Ending", "AccessRemains", "PUBLIC may connect."),
                "Ending (AccessRemains): PUBLIC may connect.",
            ),
            (
                owner("Waiting", "OtherInstance", ""),
                "Waiting (OtherInstance): create the guest Tenant on the same Instance as the granting Tenant",
            ),
        ] {
            assert_eq!(
                notes(&TenantView::of(&tenant)),
                [format!("Grant to analytics/reports: ReadOnly, {expected}")]
            );
        }
    }

    #[test]
    fn access_of_a_guest_is_shown_only_for_its_current_spec() {
        let mut guest = json!({"metadata": {"generation": 1}, "spec": {"delivery": {"database": "orders"}},
            "status": {"observedGeneration": 1, "grantedAccess": "ReadWrite"}});
        assert_eq!(notes(&TenantView::of(&guest)), ["Guest in the database \"orders\": ReadWrite"]);
        guest["metadata"]["generation"] = json!(2);
        assert!(notes(&TenantView::of(&guest)).is_empty());
    }

    #[test]
    fn wait_covers_endings_and_failures_but_no_missing_consent() {
        let waits = |state, reason| awaited(&TenantView::of(&owner(state, reason, ""))).is_some();
        assert!(waits("Ending", "AccessRemains"));
        assert!(waits("Waiting", "Preparing"));
        assert!(waits("Waiting", "GrantFailed"));
        assert!(waits("Waiting", "PublicCanCreate"));
        assert!(!waits("Active", "Granted"));
        assert!(!waits("Waiting", "NoConsent"));
    }
}

//! The messages about a role or database that Covenant did not create for this Database.

use super::{catalog, orders, predecessor, settle};
use crate::api::conditions::MAX_MESSAGE_BYTES;
use crate::api::refs::TenantRef;
use crate::controller::database::ownership::{Claimant, short_name};
use crate::controller::database::server::CatalogDatabase;
use crate::rules::commands;

const FORMER: &str = "0b5f6dd5-7c1e-4a0b-9d55-3f2a8c9e1b47";

/// The message for a role that was made for the deleted Database [`FORMER`], and last used by the Tenant `recorded`.
fn offer(claimant: Claimant<'_>, recorded: Option<&str>) -> String {
    let mut catalog = catalog(FORMER);
    catalog.database.as_mut().unwrap().tenant = recorded.map(str::to_owned);
    let ownership = settle(claimant, &catalog, &[predecessor(FORMER, false, "none")], false);
    ownership.conflict(&ownership.owner, &claimant).unwrap()
}

#[test]
fn the_offer_of_a_take_over_is_short_and_ends_with_its_command() {
    let message = offer(orders(), None);
    let parts = commands::split(&message).unwrap();
    assert!(parts.before.len() <= 350, "{message}");
    assert!(parts.after.is_empty(), "{message}");
    assert!(parts.before.contains("covenant explain Conflict"), "{message}");
    assert!(!parts.before.contains(FORMER), "{message}");
}

#[test]
fn the_longest_names_leave_room_for_the_warning_and_the_command() {
    let name = "n".repeat(253);
    let owner = "o".repeat(63);
    let tenant = TenantRef { namespace: "a".repeat(63), name: "t".repeat(253), uid: "t1".to_owned() };
    let other = format!("{}/{}", "b".repeat(63), tenant.name);

    let own = format!("{}/{}", tenant.namespace, tenant.name);
    let warning = "revoke it if that was another team";

    for tenant in [Some(&tenant), None] {
        for recorded in [None, Some(own.as_str()), Some(other.as_str())] {
            let claimant = Claimant { name: &name, owner: &owner, tenant, has_twin: true, ..orders() };
            let message = offer(claimant, recorded);

            // The Database's own message first names the other Tenant, in a sentence of under 64 more bytes.
            assert!(message.len() + short_name(&other).len() + 64 <= MAX_MESSAGE_BYTES, "{message}");
            assert!(message.ends_with(FORMER), "{message}");
            assert!(!message.contains("bbb"), "{message}");
            let without_command = commands::yield_to(message.clone(), "Run: kubectl get pgdb");
            assert!(message.contains(warning), "one sentence: {message}");
            assert!(!without_command.contains(warning), "one sentence: {message}");
        }
    }
}

#[test]
fn an_existing_role_or_database_leads_to_the_take_over_or_to_other_names() {
    let ownership = settle(orders(), &catalog("none"), &[], false);
    let found = CatalogDatabase { owner: "postgres".to_owned(), ..CatalogDatabase::default() };
    for message in
        [ownership.conflict(&ownership.owner, &orders()).unwrap(), ownership.foreign_database(&found)]
    {
        assert!(message.contains("docs/databases/take-over.md"), "{message}");
        assert!(message.len() <= 300, "{message}");
        assert!(message.contains("other names for database and loginRole"), "{message}");
        assert!(message.ends_with("covenant explain Conflict"), "{message}");
    }
}

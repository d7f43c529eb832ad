//! Answers the questions about markers and OIDs that need no full verdict. No answer alone permits a change.

use std::collections::{BTreeSet, HashSet};

use crate::api::postgresql_database::ServerIdentity;
use crate::controller::database::server::{GuestRole, MarkedRole, ServerInfo, marked_uid};

/// The UIDs in a server's markers. An [`Inquiry`](super::Inquiry) may ask about any of them, so they can be looked up together.
pub(crate) fn marked_uids(server: &ServerInfo) -> HashSet<String> {
    server.roles.iter().filter_map(|role| marked_uid(&role.comment)).map(str::to_owned).collect()
}

/// The markers on a server, to pass to [`orphaned_roles`] after its next inspection.
pub(crate) fn markers(server: &ServerInfo) -> BTreeSet<String> {
    server.roles.iter().map(|role| role.comment.clone()).collect()
}

/// Whether `role` belongs to a Database with one of these UIDs.
pub(crate) fn belongs_to_any(role: &MarkedRole, uids: &BTreeSet<String>) -> bool {
    marked_uid(&role.comment).is_some_and(|uid| uids.contains(uid))
}

/// The UID of the Database whose login role this is. `None` for a twin, a group, and a role that Covenant has not created.
pub(crate) fn database_of_guest(role: &GuestRole) -> Option<&str> {
    marked_uid(role.comment.as_deref()?).filter(|_| !role.name.starts_with('_') && !role.name.contains('-'))
}

/// The names of the roles whose Database is not among the `known` UIDs. A marker that the inspection `before` did not see
/// is skipped, because its Database may be too new to be known.
pub(crate) fn orphaned_roles<'a>(
    server: &'a ServerInfo,
    known: &BTreeSet<String>,
    before: &BTreeSet<String>,
) -> Vec<&'a str> {
    let is_orphaned = |role: &&MarkedRole| !belongs_to_any(role, known) && before.contains(&role.comment);
    server.roles.iter().filter(is_orphaned).map(|role| role.name.as_str()).collect()
}

/// Whether the server, `database` and its owner are still the `recorded` ones.
pub(crate) fn is_unchanged(recorded: &ServerIdentity, database: &str, server: &ServerInfo) -> bool {
    recorded.system_identifier == server.server
        && server.databases.get(database) == Some(&recorded.database_oid)
        && server.database_owners.get(&recorded.database_oid) == Some(&recorded.role_oid)
}

/// Whether two credentials have recorded the same database. A missing record matches nothing.
pub(crate) fn is_same_database(first: Option<&ServerIdentity>, second: Option<&ServerIdentity>) -> bool {
    first.is_some() && first == second
}

//! The warnings about a server's version and roles, for the message of its Instance.

use std::collections::BTreeSet;

use crate::controller::database::ownership::{belongs_to_any, orphaned_roles};
use crate::controller::database::server::{NEWEST, ServerInfo};
use crate::format::sql::identifier;
use crate::rules::text;

/// The maximum number of role names to list in a warning.
const NAMES: usize = 5;

/// Returns warnings about a usable server, for example about orphaned roles, whose PostgreSQLDatabase no longer exists.
/// `known` holds the UIDs of all PostgreSQLDatabases. `before` holds the role comments from the previous inspection.
///
/// A role is not reported as orphaned the first time that it is seen. Its PostgreSQLDatabase may be too new to be in the
/// cache.
pub fn server_notes(server: &ServerInfo, known: &BTreeSet<String>, before: &BTreeSet<String>) -> Vec<String> {
    let mut notes = Vec::new();
    if server.version_number >= (NEWEST + 1) * 10_000 {
        notes.push(format!("PostgreSQL {} is newer than what Covenant was tested with", server.version));
    }
    let mut unmanaged: Vec<&str> = server
        .roles
        .iter()
        .filter(|role| belongs_to_any(role, known) && !role.is_manageable && !server.is_superuser)
        .map(|role| role.name.as_str())
        .collect();
    unmanaged.sort_unstable();
    if !unmanaged.is_empty() {
        notes.push(format!(
            "the role {:?} may not manage {}: a superuser or the former administrator runs GRANT {} TO {} WITH ADMIN OPTION",
            server.user,
            text::first_of(unmanaged.iter().copied().map(identifier), NAMES),
            unmanaged.iter().take(NAMES).map(|name| identifier(name)).collect::<Vec<_>>().join(", "),
            identifier(&server.user)
        ));
    }
    let mut left = orphaned_roles(server, known, before);
    left.sort_unstable();
    if !left.is_empty() {
        notes.push(format!(
            "roles left on the server without a PostgreSQLDatabase: {}",
            text::first_of(left.into_iter().map(identifier), NAMES)
        ));
    }
    notes
}

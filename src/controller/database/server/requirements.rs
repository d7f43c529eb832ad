//! The requirements that a server must meet to host databases.

use std::collections::BTreeSet;

use super::{ServerInfo, marked_uid};
use crate::api::conditions::InstanceReason;
use crate::format::sql::identifier;

/// `OLDEST` and `NEWEST` are the range of PostgreSQL major versions that Covenant is tested with.
const OLDEST: i32 = 14;
const NEWEST: i32 = 18;
/// The maximum number of role names to list in a warning.
const NAMES: usize = 5;

/// A reason and a message for each problem that makes the server unusable.
pub fn server_faults(server: &ServerInfo) -> Vec<(InstanceReason, String)> {
    let mut errors = Vec::new();
    if server.version_number < OLDEST * 10_000 {
        let text = format!("PostgreSQL {} is too old: {OLDEST} to {NEWEST} are supported", server.version);
        errors.push((InstanceReason::VersionNotSupported, text));
    }
    if server.is_standby {
        let text = "the server is a standby: spec.endpoint must name the primary".to_owned();
        errors.push((InstanceReason::ServerReadOnly, text));
    } else if server.is_read_only {
        let text = "the server is read-only (default_transaction_read_only is on)".to_owned();
        errors.push((InstanceReason::ServerReadOnly, text));
    }
    let attributes = [
        (server.may_create_databases, "CREATEDB"),
        (server.may_create_roles, "CREATEROLE"),
        (server.inherits, "INHERIT"),
    ];
    let missing: Vec<&str> = attributes
        .iter()
        .filter(|(has, _)| !has && !server.is_superuser)
        .map(|(_, attribute)| *attribute)
        .collect();
    if !missing.is_empty() {
        let (user, missing) = (identifier(&server.user), missing.join(" "));
        let text = format!("the role {user} lacks permissions: ALTER ROLE {user} {missing}");
        errors.push((InstanceReason::RightsMissing, text));
    }
    errors
}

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
    let is_known = |comment: &str| marked_uid(comment).is_some_and(|uid| known.contains(uid));
    let mut unmanaged: Vec<&str> = Vec::new();
    let mut left: Vec<&str> = Vec::new();
    for role in &server.roles {
        if !is_known(&role.comment) {
            left.extend(before.contains(&role.comment).then_some(role.name.as_str()));
        } else if !role.is_manageable && !server.is_superuser {
            unmanaged.push(&role.name);
        }
    }
    if !unmanaged.is_empty() {
        notes.push(format!(
            "the role {:?} may not manage {}: a superuser or the former administrator runs GRANT {} TO {} WITH ADMIN OPTION",
            server.user,
            listed(&mut unmanaged),
            unmanaged.iter().take(NAMES).map(|name| identifier(name)).collect::<Vec<_>>().join(", "),
identifier(&server.user)
        ));
    }
    if !left.is_empty() {
        notes.push(format!("left on the server without a PostgreSQLDatabase: {}", listed(&mut left)));
    }
    notes
}

fn listed(names: &mut [&str]) -> String {
    names.sort_unstable();
    let shown: Vec<String> = names.iter().take(NAMES).map(|name| identifier(name)).collect();
    match names.len().saturating_sub(NAMES) {
        0 => shown.join(", "),
        more => format!("{} and {more} more", shown.join(", ")),
    }
}

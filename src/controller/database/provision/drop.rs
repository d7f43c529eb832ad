//! The next thing to do to drop a database that Covenant has made.

use super::{Found, marker};
use crate::api::postgresql_database::ServerIdentity;

/// The next thing to do. Each is safe to be done again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DropAction {
    /// Close the twin and end its sessions. It could still log in after its owner was renamed.
    CloseTwin,
    /// Give the role, and the database that it owns, names that are unique to the Database. The OIDs are those that were found, and
    /// are compared again in the same transaction.
    Rename {
        /// Whether there is a database.
        with_database: bool,
        /// What identifies both.
        evidence: ServerIdentity,
    },
    /// Drop the database under its drop name.
    DropDatabase,
    /// Drop the twin. It may own something in the database, so that goes first.
    DropTwin,
    /// Drop the role under its drop name.
    DropRole,
    /// Nothing of it is left on the server; its credential can go.
    Done,
}

/// Decides the next thing to do. Only what the marker says is ours is touched, so that what has the names by now stays.
pub fn next_drop_action(uid: &str, role_name: &str, found: &Found) -> DropAction {
    let marker = Some(marker(uid));
    let twin = found.twin.as_ref().filter(|twin| twin.comment == marker);
    if twin.is_some_and(|twin| twin.can_login) {
        return DropAction::CloseTwin;
    }
    if found.renamed_database.as_ref().is_some_and(|database| database.owner_comment == marker) {
        return DropAction::DropDatabase;
    }
    let is_in_use = found.role.as_ref().is_some_and(|role| role.comment == marker);
    if twin.is_some() && !is_in_use {
        return DropAction::DropTwin;
    }
    if found.renamed_role.as_ref().is_some_and(|role| role.comment == marker) {
        return DropAction::DropRole;
    }
    if !is_in_use {
        return DropAction::Done;
    }
    let database = found.database.as_ref();
    let database = database.filter(|found| found.owner == role_name && found.owner_comment == marker);
    let evidence =
        ServerIdentity { database_oid: database.map_or(0, |database| database.oid), ..found.identity() };
    DropAction::Rename { with_database: database.is_some(), evidence }
}

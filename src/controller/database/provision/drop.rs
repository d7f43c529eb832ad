//! Plans the drop of a database that Covenant has created.

use super::ensure::adoption;
use super::{Found, FoundRole, drop_name, marked_uid, marker};
use crate::api::postgresql_database::ServerIdentity;
use crate::controller::database::rotation::twin_name;

/// The only two reasons for which Covenant drops a database.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DropCause {
    /// The PostgreSQLDatabase is being deleted with the policy Delete.
    Deletion,
    /// The calling function has just run `CREATE DATABASE`, and the PostgreSQLDatabase was deleted meanwhile. Neither
    /// `status.attempt` nor a credential without an identity shows that a database is new: a restored one has both.
    Creation {
        /// The OID of the new database.
        database_oid: i64,
    },
}

impl DropCause {
    /// Whether this cause permits dropping the database that was found.
    pub fn covers(self, found: &Found) -> bool {
        let Self::Creation { database_oid } = self else { return true };
        [&found.database, &found.renamed_database]
            .into_iter()
            .flatten()
            .all(|found| found.oid == database_oid)
    }
}

/// The next step. Each is safe to repeat.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DropAction {
    /// Close the owner and the twin, and end their sessions. It comes first, because any later step can be blocked, and their
    /// passwords may open other databases.
    CloseLogins,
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
    /// Nothing is left on the server, so the credential can be deleted.
    Done,
}

/// The name of earlier releases.
#[doc(hidden)]
#[expect(non_upper_case_globals, reason = "it was a variant")]
impl DropAction {
    pub const CloseTwin: Self = Self::CloseLogins;
}

/// The roles that have the marker of this UID, with their present names.
pub(super) fn marked_roles<'a>(uid: &str, owner: &str, found: &'a Found) -> Vec<(String, &'a FoundRole)> {
    let roles = [
        (owner.to_owned(), &found.role),
        (drop_name(uid), &found.renamed_role),
        (twin_name(owner), &found.twin),
    ];
    let existing = roles.into_iter().filter_map(|(name, role)| Some((name, role.as_ref()?)));
    existing.filter(|(_, role)| role.comment == Some(marker(uid))).collect()
}

/// Decides the next step. Only objects with our marker are touched, so a successor with the same names stays.
pub fn next_drop_action(uid: &str, role_name: &str, found: &Found) -> DropAction {
    if marked_roles(uid, role_name, found).iter().any(|(_, role)| role.can_login) {
        return DropAction::CloseLogins;
    }
    let marker = Some(marker(uid));
    let is_ours = |role: &Option<FoundRole>| role.as_ref().is_some_and(|role| role.comment == marker);
    if found.renamed_database.as_ref().is_some_and(|database| database.owner_comment == marker) {
        return DropAction::DropDatabase;
    }
    if is_ours(&found.twin) && !is_ours(&found.role) {
        return DropAction::DropTwin;
    }
    if is_ours(&found.renamed_role) {
        return DropAction::DropRole;
    }
    if !is_ours(&found.role) {
        return DropAction::Done;
    }
    let database = found.database.as_ref();
    let database = database.filter(|found| found.owner == role_name && found.owner_comment == marker);
    let evidence =
        ServerIdentity { database_oid: database.map_or(0, |database| database.oid), ..found.identity() };
    DropAction::Rename { with_database: database.is_some(), evidence }
}

/// A message if the recorded role is still there but has lost its marker. Covenant may not touch it, and must not report the
/// drop as done either: the data is there, and the password works.
pub fn lost_marker(
    uid: &str,
    name: &str,
    recorded: Option<&ServerIdentity>,
    found: &Found,
) -> Option<String> {
    let (recorded, role) = (recorded?, found.role.as_ref()?);
    let is_unmarked = role.comment.as_deref().and_then(marked_uid).is_none();
    (is_unmarked && role.oid == recorded.role_oid).then(|| {
        format!(
            "The role {name:?} has lost Covenant's comment, so neither it nor its database is closed or dropped. To go on, an \
             administrator of the server runs: {};",
            adoption(name, uid)
        )
    })
}

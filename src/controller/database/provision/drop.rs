//! Plans the drop of a database that Covenant has created.

use super::ensure::adoption;
use crate::api::postgresql_database::ServerIdentity;
use crate::controller::database::server::{Catalog, CatalogRole, drop_name, marked_uid, marker, twin_name};

/// The only two reasons for which Covenant drops a database.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DropCause {
    /// The PostgreSQLDatabase is being deleted with the policy Delete.
    Deletion,
    /// The PostgreSQLDatabase was deleted while Covenant was running `CREATE DATABASE` for it.
    ///
    /// Only the code that ran the statement may use this cause. Other code cannot tell a new database from a restored one,
    /// because their stored state can be the same.
    Creation {
        /// The OID of the new database.
        database_oid: i64,
    },
}

impl DropCause {
    /// Whether Covenant may drop the database in `found`. `Deletion` always allows it. `Creation` allows it only for the
    /// database that was just created, which is recognized by its OID.
    pub fn covers(self, found: &Catalog) -> bool {
        let Self::Creation { database_oid } = self else { return true };
        [&found.database, &found.renamed_database]
            .into_iter()
            .flatten()
            .all(|found| found.oid == database_oid)
    }
}

/// The next step in dropping a database and its roles. Each step is idempotent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DropAction {
    /// Disable both login roles (the owner and the second role that rotation uses) and terminate their sessions. This comes
    /// first so that the passwords cannot be used on other databases while a later step is blocked.
    CloseLogins,
    /// Rename the owner role and its database to `covenant-drop-<uid>`.
    Rename {
        /// Whether the owner role still has a database that must be renamed too.
        with_database: bool,
        /// The expected OIDs of the database and the role. They are checked again before the rename commits.
        evidence: ServerIdentity,
    },
    /// Drop the renamed database.
    DropDatabase,
    /// Drop the twin (second login role). This comes after the database, in which the twin may own objects.
    DropTwin,
    /// Drop the renamed owner role.
    DropRole,
    /// Nothing is left on the server, so the credential can be deleted.
    Done,
}

/// Returns the roles that Covenant created for the Database `uid`, as pairs of current name and role. They are recognized by
/// the UID in their SQL comment.
pub(crate) fn marked_roles<'a>(uid: &str, owner: &str, found: &'a Catalog) -> Vec<(String, &'a CatalogRole)> {
    let roles = [
        (owner.to_owned(), &found.role),
        (drop_name(uid), &found.renamed_role),
        (twin_name(owner), &found.twin),
    ];
    let existing = roles.into_iter().filter_map(|(name, role)| Some((name, role.as_ref()?)));
    existing.filter(|(_, role)| role.comment == Some(marker(uid))).collect()
}

/// Decides the next step of a drop. It ignores roles whose comment does not hold `uid`, and their databases. So a newer
/// database that reuses the names is never dropped.
pub fn next_drop_action(uid: &str, role_name: &str, found: &Catalog) -> DropAction {
    if marked_roles(uid, role_name, found).iter().any(|(_, role)| role.can_login) {
        return DropAction::CloseLogins;
    }
    let marker = Some(marker(uid));
    let is_ours = |role: &Option<CatalogRole>| role.as_ref().is_some_and(|role| role.comment == marker);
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

/// Returns an error message that blocks the drop if Covenant's SQL comment is missing from the owner role. The OID in
/// `recorded` shows that it is still the role that Covenant created.
///
/// Covenant never drops a role without that comment. Skipping the role would be wrong too: the drop would report success,
/// although the data still exists and the password still works.
pub fn lost_marker(
    uid: &str,
    name: &str,
    recorded: Option<&ServerIdentity>,
    found: &Catalog,
) -> Option<String> {
    let (recorded, role) = (recorded?, found.role.as_ref()?);
    let is_unmarked = role.comment.as_deref().and_then(marked_uid).is_none();
    (is_unmarked && role.oid == recorded.role_oid).then(|| {
        format!(
            "The role {name:?} has lost Covenant's comment, so neither it nor its database is closed or dropped. To proceed, an \
             administrator of the server runs: {};",
            adoption(name, uid)
        )
    })
}

//! Plans the drop of a database that Covenant has created.

use crate::api::postgresql_database::ServerIdentity;
use crate::controller::database::ownership::{Claimant, Ownership, UndecidedReason, Verdict};
use crate::format::sql::identifier;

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

/// Decides the next step of a drop. It ignores what is not ours, so a newer database that reuses the names is never dropped.
pub(crate) fn next_drop(ownership: &Ownership) -> DropAction {
    let Ownership { database, owner, twin, renamed_database, renamed_owner, identity, .. } = ownership;
    if ownership.has_open_login() {
        DropAction::CloseLogins
    } else if renamed_database.is_ours() {
        DropAction::DropDatabase
    } else if twin.is_ours() && !owner.is_ours() {
        DropAction::DropTwin
    } else if renamed_owner.is_ours() {
        DropAction::DropRole
    } else if owner.is_ours() {
        let with_database = database.is_ours();
        let database_oid = if with_database { identity.database_oid } else { 0 };
        DropAction::Rename { with_database, evidence: ServerIdentity { database_oid, ..identity.clone() } }
    } else {
        DropAction::Done
    }
}

/// Returns the message that blocks a drop if the owner role has lost its marker.
///
/// Covenant never drops a role without it. Skipping the role would be wrong too: the drop would report success, although
/// the data still exists and the password still works.
pub(crate) fn drop_conflict(claimant: &Claimant<'_>, ownership: &Ownership) -> Option<String> {
    (ownership.owner.verdict == Verdict::Undecided(UndecidedReason::MarkerLost)).then(|| {
        format!(
            "The role {} has lost Covenant's comment, so neither it nor its database is closed or dropped. To proceed, an \
             administrator of the server runs: {}",
            identifier(claimant.owner),
            ownership.marking(claimant)
        )
    })
}

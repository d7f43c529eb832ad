//! The former functions that each looked at a part of the evidence of ownership.

use crate::api::postgresql_database::ServerIdentity;
use crate::controller::database::duties::{DropAction, DropCause, Remains, drop_conflict, next_drop};
use crate::controller::database::ownership::{Claimant, Evidence, Ownership, Predecessor, decide};
use crate::controller::database::server::{Catalog, CatalogRole};

/// Callers of these functions check for themselves that the Database with the former UID is gone.
pub(super) fn ownership(claimant: Claimant<'_>, catalog: &Catalog) -> Ownership {
    let gone = claimant.former_uid.map(|uid| Predecessor { uid: uid.to_owned(), ..Predecessor::default() });
    decide(&Evidence { claimant, catalog, predecessors: gone.as_slice() })
}

/// Decides the next step of a drop. It ignores roles whose comment does not hold `uid`, and their databases.
#[deprecated(note = "the controller weighs all evidence of ownership together")]
pub fn next_drop_action(uid: &str, role_name: &str, found: &Catalog) -> DropAction {
    next_drop(&ownership(Claimant { uid, owner: role_name, ..Claimant::default() }, found))
}

/// Returns the message that blocks a drop if the role with the recorded OID has lost Covenant's comment.
#[deprecated(note = "the controller weighs all evidence of ownership together")]
pub fn lost_marker(
    uid: &str,
    name: &str,
    recorded: Option<&ServerIdentity>,
    found: &Catalog,
) -> Option<String> {
    let claimant = Claimant { uid, owner: name, recorded, ..Claimant::default() };
    drop_conflict(&claimant, &ownership(claimant, found))
}

impl Remains {
    /// Determines what remains to be dropped of a database that Covenant created.
    #[deprecated(note = "the controller weighs all evidence of ownership together")]
    pub fn of_provisioned(uid: &str, name: &str, owner: &str, found: &Catalog) -> Self {
        Self::of(&ownership(Claimant { uid, database: name, owner, ..Claimant::default() }, found))
    }
}

/// Whether the database in `found` is still the imported database, according to its OID.
///
/// If the server has been replaced, this returns true, because OIDs differ between servers. That is safe: an administrator
/// must approve a new server before Covenant uses it.
#[deprecated(note = "the controller weighs all evidence of ownership together")]
pub fn is_still_imported(recorded: &ServerIdentity, found: &Catalog) -> bool {
    let is_other_server = !recorded.system_identifier.is_empty()
        && !found.server.is_empty()
        && recorded.system_identifier != found.server;
    is_other_server || found.database.as_ref().is_some_and(|database| database.oid == recorded.database_oid)
}

impl DropCause {
    /// Whether Covenant may drop the database in `found`. `Deletion` always allows it. `Creation` allows it only for the
    /// database that was just created, which is recognized by its OID.
    #[deprecated(note = "the controller weighs all evidence of ownership together")]
    pub fn covers(self, found: &Catalog) -> bool {
        let Self::Creation { database_oid } = self else { return true };
        [&found.database, &found.renamed_database]
            .into_iter()
            .flatten()
            .all(|found| found.oid == database_oid)
    }
}

impl Catalog {
    /// Returns the twin (second login role) if it belongs to this database. It must have the same comment as the owner role.
    #[deprecated(note = "the controller weighs all evidence of ownership together")]
    pub fn own_twin(&self) -> Option<&CatalogRole> {
        let marker = self.role.as_ref()?.comment.as_ref()?;
        self.twin.as_ref().filter(|twin| twin.comment.as_ref() == Some(marker))
    }

    /// Whether the team is allowed to log in: the owner role or the second login role has LOGIN.
    ///
    /// Checking only the role in the stored credential is not enough. After a restore from backup, the other role may be the
    /// enabled one.
    #[deprecated(note = "the controller weighs all evidence of ownership together")]
    pub fn is_open(&self, uses_twin: bool) -> bool {
        let is_owner_open = self.role.as_ref().is_some_and(|role| role.can_login);
        // If the second login role was in use and has been dropped, return true although no role has LOGIN. The owner role
        // was disabled by a rotation, and not by an administrator who wanted to lock the team out.
        is_owner_open || self.own_twin().map_or(uses_twin, |twin| twin.can_login)
    }

    /// Whether the database or one of its logins has a connection limit.
    #[deprecated(note = "the controller weighs all evidence of ownership together")]
    pub fn has_connection_limit(&self) -> bool {
        self.database.as_ref().is_some_and(|database| database.has_connection_limit)
            || self.role.iter().chain(self.own_twin()).any(|role| role.connection_limit.is_some())
    }
}

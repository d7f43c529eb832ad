//! Plans the next step for a database that Covenant creates.

use crate::controller::database::ownership::{Claimant, Ownership, UndecidedReason, Verdict, reassigned};
use crate::controller::database::server::CatalogDatabase;
use crate::format::sql::identifier;

/// The next step in creating a database. Each is idempotent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Creation {
    /// Store a new password. This comes before creating the role, so that a crash cannot lose the password.
    StoreCredential,
    /// Create the owner role, with the PostgreSQLDatabase's UID in its comment.
    CreateRole,
    /// Reassign the stored credential and the roles from the PostgreSQLDatabase's former UID to its current UID. The
    /// UID changes when the cluster is restored from a backup.
    TakeOver,
    /// Create the database, with connections disabled.
    CreateDatabase,
    /// Allow connections to the database, for its owner only.
    Open,
}

/// Why provisioning cannot continue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Blocker {
    /// A role or database with the requested name exists, but was not created for this PostgreSQLDatabase.
    Foreign(String),
    /// The database or its role no longer exists, or the database has a different owner. Covenant never repairs this by
    /// itself.
    Lost(String),
    /// The stored password is missing. Covenant does not set a new password until a user requests it.
    CredentialLost,
}

/// Decides the next part to create; `None` if the database is complete. Progress is derived from the server's state and the
/// stored credential, so provisioning resumes at the right step after a crash. What has existed is never created again.
pub(crate) fn next_creation(
    claimant: &Claimant<'_>,
    ownership: &Ownership,
) -> Result<Option<Creation>, Blocker> {
    check_names(claimant, ownership)?;
    // Take the roles over even if their database is gone, so that they can be dropped with this Database.
    if ownership.roles_to_take_over().next().is_some() {
        return Ok(Some(Creation::TakeOver));
    }
    // Such a role reaches the data, and no new password would end that.
    let mut intruders = ownership.disputed_logins().filter(|role| role.is_member_of_owner());
    if let Some(conflict) = intruders.find_map(|role| ownership.conflict(role, claimant)) {
        return Err(Blocker::Foreign(conflict));
    }
    match (&ownership.owner.found, &ownership.database.found) {
        (None, _) if claimant.has_existed() => Err(lost("role", claimant.owner)),
        (_, None) if let Some(name) = &ownership.moved_to => Err(renamed(claimant.database, name)),
        (_, None) if claimant.has_existed() => Err(lost("database", claimant.database)),
        (_, Some(database)) if database.is_half_dropped => Err(lost("database", claimant.database)),
        (None, _) if claimant.has_credential => Ok(Some(Creation::CreateRole)),
        (None, _) => Ok(Some(Creation::StoreCredential)),
        _ if !claimant.has_credential => Err(Blocker::CredentialLost),
        (_, None) => Ok(Some(Creation::CreateDatabase)),
        // Covenant restricts who may connect only until its first login. After that, the database's owner controls access.
        (_, Some(database)) if !ownership.is_recorded_database && !database.is_open_to_its_owner() => {
            Ok(Some(Creation::Open))
        }
        (_, Some(_)) => Ok(None),
    }
}

/// Fails if the owner or the database exists, and neither is ours nor may be taken over.
fn check_names(claimant: &Claimant<'_>, ownership: &Ownership) -> Result<(), Blocker> {
    let Ownership { owner, database, .. } = ownership;
    match (&owner.verdict, &database.verdict) {
        (Verdict::Ours | Verdict::AfterTakeOver | Verdict::Absent, _) => {}
        (Verdict::Undecided(UndecidedReason::MarkerLost | UndecidedReason::Recreated), Verdict::Absent) => {
            return Err(lost("database", claimant.database));
        }
        _ => return Err(Blocker::Foreign(ownership.conflict(owner, claimant).unwrap_or_default())),
    }
    let (Verdict::Foreign(_), Some(found)) = (&database.verdict, &database.found) else { return Ok(()) };
    Err(match owner.verdict {
        _ if !claimant.has_existed() => Blocker::Foreign(ownership.foreign_database(found)),
        Verdict::Absent => lost("role", claimant.owner),
        _ => Blocker::Lost(reassigned(claimant.database, claimant.owner, found)),
    })
}

impl CatalogDatabase {
    const fn is_open_to_its_owner(&self) -> bool {
        self.allows_connections && !self.is_public
    }
}

fn renamed(wanted: &str, found: &str) -> Blocker {
    let wanted = identifier(wanted);
    let found = identifier(found);
    Blocker::Lost(format!(
        "the database {wanted} was renamed to {found} on the server. Its data is still there. To use it again, an \
         administrator of the server ends its sessions and runs: ALTER DATABASE {found} RENAME TO {wanted};"
    ))
}

fn lost(what: &str, name: &str) -> Blocker {
    Blocker::Lost(format!(
        "the {what} {name:?} that was made for this PostgreSQLDatabase is not there any more: it was dropped, or the server was \
         restored from an older backup. Covenant never puts an empty database in its place. An administrator of the server \
         restores it under the same name and owner, from a backup or a dump. To start empty instead, set spec.reclaimPolicy of \
         the PostgreSQLDatabase to Delete, delete the PostgreSQLTenant, and create it again"
    ))
}

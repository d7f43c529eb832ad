//! Plans the next step for a database that Covenant creates.

use crate::api::postgresql_database::ServerIdentity;
use crate::controller::database::server::{Catalog, CatalogDatabase, CatalogRole, marked_uid, marker};
use crate::format::sql::identifier;

/// The database and role that a PostgreSQLDatabase should have on the server.
#[derive(Clone, Copy, Debug, Default)]
pub struct Wanted<'a> {
    /// The PostgreSQLDatabase's UID.
    pub uid: &'a str,
    /// The UID that the PostgreSQLDatabase had before the cluster was restored, if any.
    pub former_uid: Option<&'a str>,
    /// The name of the database.
    pub database: &'a str,
    /// The name of the login role.
    pub role: &'a str,
}

/// How far provisioning has got, according to the records outside the PostgreSQL server.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Progress<'a> {
    /// Whether a credential is stored.
    pub(crate) has_credential: bool,
    /// The OIDs and system identifier recorded after a successful login. `None` before the first login.
    pub(crate) evidence: Option<&'a ServerIdentity>,
}

impl Progress<'_> {
    /// Whether Covenant has never logged in to this database, for example because it was just created or restored. Covenant
    /// restricts who may connect only until its first login. After that, the database's owner controls access.
    fn is_new(&self, database: &CatalogDatabase) -> bool {
        self.evidence.is_none_or(|evidence| evidence.database_oid != database.oid)
    }
}

/// The next step in creating a database. Each is idempotent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Creation {
    /// Store a new password. This comes before creating the role, so that a crash cannot lose the password.
    StoreCredential,
    /// Create the owner role, with the PostgreSQLDatabase's UID in its comment.
    CreateRole,
    /// Reassign the stored credential and the owner role from the PostgreSQLDatabase's former UID to its current UID. The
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

impl Wanted<'_> {
    /// Whether `role` owns `database`.
    fn owns(&self, role: &CatalogRole, database: &CatalogDatabase) -> bool {
        database.owner == self.role && database.owner_comment == role.comment
    }

    /// Decides the next part to create; `None` if the database is complete. Progress is derived from the server's state and the stored credential, so
    /// provisioning resumes at the right step after a crash.
    pub(crate) fn next_creation(
        &self,
        stored: &Progress<'_>,
        found: &Catalog,
    ) -> Result<Option<Creation>, Blocker> {
        let (role, database) = match (&found.role, &found.database) {
            (None, _) if stored.evidence.is_some() => return Err(lost("role", self.role)),
            (_, None) if stored.evidence.is_some() => return Err(lost("database", self.database)),
            (None, None) if stored.has_credential => return Ok(Some(Creation::CreateRole)),
            (None, None) => return Ok(Some(Creation::StoreCredential)),
            (None, Some(database)) => return Err(self.foreign_database(database)),
            (Some(role), database) => (role, database.as_ref()),
        };
        let is_marked = |uid| role.comment == Some(marker(uid));
        if !is_marked(self.uid) && !self.former_uid.is_some_and(is_marked) {
            return Err(self.foreign_role(role, stored.evidence));
        }
        if let Some(database) = database.filter(|database| !self.owns(role, database)) {
            return Err(match stored.evidence {
                Some(_) => Blocker::Lost(reassigned(self.database, self.role, database)),
                None => self.foreign_database(database),
            });
        }
        if database.is_some_and(|database| database.is_half_dropped) {
            return Err(lost("database", self.database));
        }
        match database {
            _ if !is_marked(self.uid) => Ok(Some(Creation::TakeOver)),
            _ if !stored.has_credential => Err(Blocker::CredentialLost),
            None => Ok(Some(Creation::CreateDatabase)),
            Some(database) if stored.is_new(database) && !database.is_open_to_its_owner() => {
                Ok(Some(Creation::Open))
            }
            Some(_) => Ok(None),
        }
    }

    /// Like [`Self::next_creation`], for a Database that is being handed back. Its data existed, even if a restore from backup has lost
    /// the evidence. So a missing role or database is reported as lost, and is never created.
    pub(crate) fn next_for_hand_back(
        &self,
        stored: &Progress<'_>,
        found: &Catalog,
    ) -> Result<Option<Creation>, Blocker> {
        // Take the role over even if its database is gone, so that the role can be dropped with this Database.
        if self.next_creation(stored, found) == Ok(Some(Creation::TakeOver)) {
            return Ok(Some(Creation::TakeOver));
        }
        let unknown = ServerIdentity::default();
        self.next_creation(&Progress { evidence: stored.evidence.or(Some(&unknown)), ..*stored }, found)
    }

    fn foreign_role(&self, role: &CatalogRole, evidence: Option<&ServerIdentity>) -> Blocker {
        let name = self.role;
        if evidence.is_some_and(|evidence| evidence.role_oid == role.oid) {
            return Blocker::Foreign(format!(
                "the role {name:?} has lost the comment that says whose it is. If it is the one that this PostgreSQLDatabase was \
                 given, an administrator of the server puts it back: {}",
                adoption(name, self.uid)
            ));
        }
        let remedy = match role.comment.as_deref().and_then(marked_uid) {
            None if evidence.is_some() => {
                return Blocker::Foreign(format!(
                    "the role {name:?} was created again. If it is meant for this PostgreSQLDatabase, an administrator of the \
                     server runs: {}",
                    adoption(name, self.uid)
                ));
            }
            Some(uid) => format!(
                "its comment names the PostgreSQLDatabase with the UID {uid}. If that one is gone and its data is for this one, \
                 annotate the PostgreSQLDatabase with database.ayatori.ddupan.top/former-uid={uid}; else {OTHER_NAMES}"
            ),
            None => format!("{OTHER_NAMES}, or import the database"),
        };
        Blocker::Foreign(format!(
            "a role {name:?} exists on the server and was not made for this PostgreSQLDatabase: {remedy}"
        ))
    }

    fn foreign_database(&self, database: &CatalogDatabase) -> Blocker {
        let (name, owner) = (self.database, &database.owner);
        Blocker::Foreign(format!(
            "a database {name:?} exists on the server, belongs to the role {owner:?}, and was not made for this \
             PostgreSQLDatabase: {OTHER_NAMES}, or import it"
        ))
    }
}

/// Builds the SQL statement that marks `role` as belonging to the PostgreSQLDatabase with this UID.
pub(super) fn adoption(role: &str, uid: &str) -> String {
    format!("COMMENT ON ROLE {role:?} IS '{}'", marker(uid))
}

/// Builds the error message for a database whose owner has changed since Covenant verified it.
pub fn reassigned(name: &str, role: &str, database: &CatalogDatabase) -> String {
    format!(
        "the database {name:?} now belongs to the role {}. REASSIGN OWNED does that, even if it is run in another database. If it \
         has the data of this PostgreSQLDatabase, an administrator of the server runs: ALTER DATABASE {name:?} OWNER TO {role:?};",
        identifier(&database.owner)
    )
}

/// The advice to show when a database or role name is already taken. The Tenant must be recreated, because both names become
/// immutable once the controller starts to bind it to a Database.
const OTHER_NAMES: &str = "choose other names (a PostgreSQLTenant must be recreated for that)";

impl CatalogDatabase {
    const fn is_open_to_its_owner(&self) -> bool {
        self.allows_connections && !self.is_public
    }
}

fn lost(what: &str, name: &str) -> Blocker {
    Blocker::Lost(format!(
        "the {what} {name:?} that was made for this PostgreSQLDatabase is not there any more: it was dropped, or the server was \
         restored from an older backup. Covenant never puts an empty database in its place. An administrator of the server \
         restores it under the same name and owner, from a backup or a dump. To start empty instead, set spec.reclaimPolicy of \
         the PostgreSQLDatabase to Delete, delete the PostgreSQLTenant, and create it again"
    ))
}

//! Plans the next step for a database that Covenant creates.

use super::{Found, FoundDatabase, FoundRole, marked_uid, marker};
use crate::api::postgresql_database::ServerIdentity;
use crate::controller::database::rotation::Reset;
use crate::format::sql::identifier;

/// What a PostgreSQLDatabase asks for.
#[derive(Clone, Copy, Debug, Default)]
pub struct Wanted<'a> {
    /// Its UID.
    pub uid: &'a str,
    /// The UID that it had before the cluster was restored, if an administrator says so.
    pub former_uid: Option<&'a str>,
    /// The name of the database.
    pub database: &'a str,
    /// The name of the login role.
    pub role: &'a str,
}

/// What is stored about it outside the server.
#[derive(Clone, Copy, Debug, Default)]
pub struct StoredState<'a> {
    /// Whether there is a credential.
    pub has_credential: bool,
    /// Whether the owner is to get a new password at once.
    pub reset: Reset,
    /// Whether rotation with overlap applies.
    pub is_rotating: bool,
    /// The identity of the database, once it was verified.
    pub evidence: Option<&'a ServerIdentity>,
}

impl StoredState<'_> {
    /// Whether a database was not verified yet: it was just created, or restored by an administrator. Later its owner decides who
    /// may connect.
    fn is_new(&self, database: &FoundDatabase) -> bool {
        self.evidence.is_none_or(|evidence| evidence.database_oid != database.oid)
    }
}

/// The next step of provisioning. Each is idempotent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Store a new password. This comes before creating the role, so that a crash cannot lose it.
    StoreCredential,
    /// Create the role with its marker.
    CreateRole,
    /// Take over the credential and the marker of the former UID.
    TakeOver,
    /// Create the database, closed to connections.
    CreateDatabase,
    /// Open the database to its owner alone.
    Open,
    /// Store a next password beside the current one.
    BeginReset,
    /// Give the owner the next password, and store it as the current one.
    FinishReset,
    /// Verify the credential.
    LogIn,
    /// Verify the credential, and then take the steps of a rotation with overlap that are due.
    RotateLogin,
}

/// The names of earlier releases.
#[doc(hidden)]
#[expect(non_upper_case_globals, reason = "they were variants")]
impl Action {
    pub const StoreNext: Self = Self::BeginReset;
    pub const Rotate: Self = Self::FinishReset;
}

/// Why no step can be taken.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Blocker {
    /// A role or database of that name was not created for this Database.
    Foreign(String),
    /// The database or its role is gone, or the database has another owner now. Covenant never undoes that.
    Lost(String),
    /// The password is lost. A new one is set only on request.
    CredentialLost,
}

impl Wanted<'_> {
    /// Whether the database belongs to the role that was found.
    fn owns(&self, role: &FoundRole, database: &FoundDatabase) -> bool {
        database.owner == self.role && database.owner_comment == role.comment
    }

    /// Decides the next thing to do. The order of the steps is that of the statements: after a crash, the server
    /// and the stored credential show which steps are done.
    pub fn next(&self, stored: &StoredState<'_>, found: &Found) -> Result<Action, Blocker> {
        let (role, database) = match (&found.role, &found.database) {
            (None, _) if stored.evidence.is_some() => return Err(lost("role", self.role)),
            (_, None) if stored.evidence.is_some() => return Err(lost("database", self.database)),
            (None, None) if stored.has_credential => return Ok(Action::CreateRole),
            (None, None) => return Ok(Action::StoreCredential),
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
        let wants_reset = stored.reset == Reset::Requested;
        match database {
            _ if !is_marked(self.uid) => Ok(Action::TakeOver),
            _ if stored.reset == Reset::Begun => Ok(Action::FinishReset),
            _ if !stored.has_credential && wants_reset => Ok(Action::BeginReset),
            _ if !stored.has_credential => Err(Blocker::CredentialLost),
            None => Ok(Action::CreateDatabase),
            Some(database) if stored.is_new(database) && !database.is_open_to_its_owner() => Ok(Action::Open),
            Some(_) if wants_reset => Ok(Action::BeginReset),
            Some(_) if stored.is_rotating => Ok(Action::RotateLogin),
            Some(_) => Ok(Action::LogIn),
        }
    }

    fn foreign_role(&self, role: &FoundRole, evidence: Option<&ServerIdentity>) -> Blocker {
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

    fn foreign_database(&self, database: &FoundDatabase) -> Blocker {
        let (name, owner) = (self.database, &database.owner);
        Blocker::Foreign(format!(
            "a database {name:?} exists on the server, belongs to the role {owner:?}, and was not made for this \
             PostgreSQLDatabase: {OTHER_NAMES}, or import it"
        ))
    }
}

/// The statement that gives a role to the Database with this UID.
pub(super) fn adoption(role: &str, uid: &str) -> String {
    format!("COMMENT ON ROLE {role:?} IS '{}'", marker(uid))
}

/// The message for a verified database that has passed to another owner.
pub fn reassigned(name: &str, role: &str, database: &FoundDatabase) -> String {
    format!(
        "the database {name:?} now belongs to the role {}. REASSIGN OWNED does that, even if it is run in another database. If it \
         has the data of this PostgreSQLDatabase, an administrator of the server runs: ALTER DATABASE {name:?} OWNER TO {role:?};",
        identifier(&database.owner)
    )
}

/// A Tenant's names are frozen once binding has begun.
const OTHER_NAMES: &str = "choose other names (a PostgreSQLTenant must be recreated for that)";

impl FoundDatabase {
    const fn is_open_to_its_owner(&self) -> bool {
        self.allows_connections && !self.is_public
    }
}

fn lost(what: &str, name: &str) -> Blocker {
    Blocker::Lost(format!(
        "the {what} {name:?} that was made for this PostgreSQLDatabase is not there any more: it was dropped, or the server was \
         restored from an older backup. Covenant never puts an empty database in its place. An administrator of the server \
         restores it under the same name and owner; if the data is not needed, set spec.reclaimPolicy of the PostgreSQLDatabase to Delete, delete the PostgreSQLTenant, \
         and create it again"
    ))
}

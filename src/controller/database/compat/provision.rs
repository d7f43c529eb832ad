//! The former module `provision`. Its items are now in `duties`, `ownership`, `rotation` and `server`.

pub use super::overlap::OverlapStep;
use super::ownership::ownership;
pub use super::ownership::{is_still_imported, lost_marker, next_drop_action};
pub use super::reset::Reset;
use crate::api::postgresql_database::ServerIdentity;
pub use crate::controller::database::duties::{
    Blocker, DropAction, DropBlocker, DropBlockers, DropCause, Remains,
};
use crate::controller::database::duties::{Creation, next_creation};
use crate::controller::database::ownership::Claimant;
pub use crate::controller::database::ownership::{reassigned, server_notes};
use crate::controller::database::rotation::username_blocker;
pub use crate::controller::database::rotation::{
    Consumer, Method, Overlap, Retirement, Rotation, RotationPlanner, Waiting, name_blocker,
};
pub use crate::controller::database::server::{
    Catalog as Found, CatalogDatabase as FoundDatabase, CatalogRole as FoundRole, Endpoint, Locale,
    MarkedRole, ServerInfo, drop_name, import_faults, import_note, marked_uid, marker,
    needs_connection_limit, roles_without_admin_option, server_faults, setup_notes, twin_name,
};

/// The state that Covenant has stored about a database outside the PostgreSQL server.
#[derive(Clone, Copy, Debug, Default)]
pub struct StoredState<'a> {
    /// Whether a credential is stored.
    pub has_credential: bool,
    /// The progress of a reset, which replaces the owner's password immediately.
    #[doc(hidden)]
    pub reset: Reset,
    /// Whether the database rotates passwords by alternating between two login roles.
    #[doc(hidden)]
    pub is_rotating: bool,
    /// The OIDs and system identifier recorded after a successful login. `None` before the first login.
    pub evidence: Option<&'a ServerIdentity>,
}

/// The next step of provisioning. Each is idempotent.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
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
    /// Generate a new password and store it next to the current one.
    BeginReset,
    /// Set the new password on the owner role, then store it as the current password.
    FinishReset,
    /// Verify the credential by logging in.
    LogIn,
    /// Verify the credential, then run any steps that are due in a rotation between the two login roles.
    RotateLogin,
}

/// Former variant names, kept for compatibility with earlier versions of this crate.
#[doc(hidden)]
#[expect(non_upper_case_globals, reason = "they were variants")]
impl Action {
    pub const StoreNext: Self = Self::BeginReset;
    pub const Rotate: Self = Self::FinishReset;
}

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

impl Wanted<'_> {
    /// Decides the next provisioning step. The owner role comes first. A password reset that has begun is finished next,
    /// but a new reset or a rotation waits until the database is complete. A reset also repairs a lost credential.
    #[doc(hidden)]
    #[deprecated(note = "the controller lists a Database's duties instead")]
    pub fn next(&self, stored: &StoredState<'_>, found: &Found) -> Result<Action, Blocker> {
        let Self { uid, former_uid, database, role: owner } = *self;
        let StoredState { has_credential, evidence: recorded, .. } = *stored;
        let claimant =
            Claimant { uid, database, owner, has_credential, recorded, former_uid, ..Claimant::default() };

        Ok(match (next_creation(&claimant, &ownership(claimant, found)), stored.reset) {
            (Ok(Some(Creation::StoreCredential)), _) => Action::StoreCredential,
            (Ok(Some(Creation::CreateRole)), _) => Action::CreateRole,
            (Ok(Some(Creation::TakeOver)), _) => Action::TakeOver,
            (Ok(_) | Err(Blocker::CredentialLost), Reset::Begun) => Action::FinishReset,
            (Ok(None) | Err(Blocker::CredentialLost), Reset::Requested) => Action::BeginReset,
            (Ok(Some(Creation::CreateDatabase)), _) => Action::CreateDatabase,
            (Ok(Some(Creation::Open)), _) => Action::Open,
            (Ok(None), _) if stored.is_rotating => Action::RotateLogin,
            (Ok(None), _) => Action::LogIn,
            (Err(blocker), _) => return Err(blocker),
        })
    }
}

/// A former variant name, kept for compatibility with earlier versions of this crate.
#[doc(hidden)]
#[expect(non_upper_case_globals, reason = "it was a variant")]
impl DropAction {
    pub const CloseTwin: Self = Self::CloseLogins;
}

/// Returns a message for each problem that blocks a switch to the other role. `differences` are the names of the settings
/// in which the two roles differ.
#[deprecated(note = "use `rotation::switch_blockers`, which also gives the statements that fix a difference")]
pub fn switch_blockers(
    owner: &str,
    _database: &str,
    differences: &[String],
    pods: &[Consumer],
) -> Vec<String> {
    let twin = twin_name(owner);
    let names = differences.join(", ");
    let mut blockers = Vec::from_iter(username_blocker(pods));
    if !names.is_empty() {
        blockers.push(format!("The roles {owner:?} and {twin:?} differ in {names}."));
    }
    blockers
}

//! Items that Covenant no longer uses, kept for code written against earlier versions of this crate.

use super::{Blocker, Creation, Found, StoredState, Wanted};
use crate::controller::database::rotation::Reset;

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

impl Wanted<'_> {
    /// Decides the next provisioning step.
    #[doc(hidden)]
    #[deprecated(note = "the controller lists a Database's duties instead")]
    pub fn next(&self, stored: &StoredState<'_>, found: &Found) -> Result<Action, Blocker> {
        Ok(match (self.next_creation(stored, found), stored.reset) {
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

//! The error type for work on one database, and its conversions from PostgreSQL and credential store errors.

use crate::api::conditions::DatabaseReason;
use crate::api::names;
use crate::api::postgresql_tenant::requests::Request;
use crate::controller::database::binding::Database;
use crate::controller::database::credentials::{CLUSTER_MOUNT, StoreError};
use crate::controller::database::postgres::{PgError, PgErrorKind};
use crate::controller::database::provision::Blocker;

/// The error that ends an attempt to provision, verify or drop a database.
#[derive(Debug)]
pub(crate) enum Stop {
    /// The server cannot be used right now. This says nothing about the database, so its last known state is kept.
    Unreachable(String),
    /// The database has a problem, or a change to it failed.
    Failed(DatabaseReason, String),
}

impl From<PgError> for Stop {
    /// Classifies an error from the administrator's session. For a failed login as the database's role, use [`Stop::login`].
    fn from(error: PgError) -> Self {
        match error.kind {
            PgErrorKind::NotPermitted
            | PgErrorKind::Exists
            | PgErrorKind::Missing
            | PgErrorKind::InUse
            | PgErrorKind::Locked
            | PgErrorKind::DependedOn
            | PgErrorKind::NotAvailable
            | PgErrorKind::Other => Self::Failed(DatabaseReason::Provisioning, error.message),
            _ => Self::Unreachable(error.message),
        }
    }
}

impl From<StoreError> for Stop {
    fn from(error: StoreError) -> Self {
        match error {
            StoreError::Conflict => Self::Failed(DatabaseReason::Provisioning, error.to_string()),
            StoreError::Refused(text) | StoreError::Unavailable(text) => {
                Self::Failed(DatabaseReason::CredentialStoreFailed, text)
            }
        }
    }
}

impl Stop {
    /// Converts the planner's reason for not provisioning into a reason and message for the Database's Ready condition.
    pub(super) fn blocker(blocker: Blocker, database: &Database) -> Self {
        match blocker {
            Blocker::Foreign(text) => Self::Failed(DatabaseReason::Conflict, text),
            Blocker::Lost(text) => Self::Failed(DatabaseReason::DatabaseLost, text),
            Blocker::CredentialLost => {
                let last_seen = database.status.credential_url.as_ref().map(|url| {
                    format!(" It was at {url}: undelete it there, or give the controller the --openbao flags that point there.")
                });
                let (last_seen, remedy) =
                    (last_seen.unwrap_or_default(), set_a_new_one(&database.metadata.name));
                let text = format!("The stored password of the role is gone.{last_seen} {remedy}");
                Self::Failed(DatabaseReason::CredentialLost, text)
            }
        }
    }

    /// Converts the error of a login with the stored credential into a reason and a message, with a remedy where one is
    /// known.
    pub(super) fn login(error: PgError, database: &Database) -> Self {
        let text = error.message;
        match error.kind {
            PgErrorKind::PasswordRefused => {
                let remedy = match &database.credential {
                    // For an imported database, tell the user to correct the stored password: Covenant never changes it.
                    Some(location) if location.mount != CLUSTER_MOUNT => format!(
                        "Put the right one into {}/{} in OpenBao; it is retried automatically",
                        location.mount, location.path
                    ),
                    Some(location) => format!(
                        "Put the right one into Secret {}/{}; it is retried automatically",
                        names::CREDENTIALS_NAMESPACE,
                        location.path
                    ),
                    None => set_a_new_one(&database.metadata.name),
                };
                let text = format!("{text}. The role's password was changed, or has expired. {remedy}");
                Self::Failed(DatabaseReason::CredentialRefused, text)
            }
            PgErrorKind::LoginNotAllowed => Self::Failed(
                DatabaseReason::CredentialRefused,
                format!(
                    "{text}. A new password does not help. Unless this is intended, an administrator of the server gives the \
                     role LOGIN (ALTER ROLE … LOGIN), or admits it in pg_hba.conf"
                ),
            ),
            PgErrorKind::NotPermitted | PgErrorKind::DatabaseClosed => {
                Self::Failed(DatabaseReason::CredentialRefused, text)
            }
            PgErrorKind::Missing => Self::Failed(DatabaseReason::DatabaseLost, text),
            _ => Self::Unreachable(text),
        }
    }
}

fn set_a_new_one(name: &str) -> String {
    format!("To set a new one: {}", Request::Rotate.on_database(name))
}

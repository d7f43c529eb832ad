//! The error type for work on one database, and its conversions from PostgreSQL and credential store errors.

use crate::api::conditions::DatabaseReason;
use crate::api::names;
use crate::controller::database::binding::Observation;
use crate::controller::database::credentials::{CLUSTER_MOUNT, StoreError};
use crate::controller::database::postgres::{PgError, PgErrorKind};
use crate::format::sql::identifier;
use crate::objects::Database;

/// The error that ends an attempt to provision, verify or drop a database.
#[derive(Debug)]
pub(in super::super) enum Stop {
    /// The server cannot be used right now. This says nothing about the database, so its last known state is kept.
    Unreachable(String),
    /// The database has a problem, or a change to it failed.
    Failed(DatabaseReason, String),
    /// Roles are closed, and the logins that began before are not over yet. A later call goes on.
    AwaitsLogins(DatabaseReason, String),
    /// The stored credential or an object has changed since the action was decided, so it must be decided again.
    Outdated,
    /// The rest is left to the next call, which follows at once.
    Postponed,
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
            StoreError::Conflict => Self::Outdated,
            StoreError::Refused(text) | StoreError::Unavailable(text) => {
                Self::Failed(DatabaseReason::CredentialStoreFailed, text)
            }
        }
    }
}

impl From<Stop> for Observation {
    fn from(stop: Stop) -> Self {
        match stop {
            Stop::Failed(reason, message) | Stop::AwaitsLogins(reason, message) => {
                Self::Failed { reason, message }
            }
            Stop::Unreachable(message) => Self::Unreachable { message },
            Stop::Postponed => Self::Due,
            Stop::Outdated => {
                Self::Failed { reason: DatabaseReason::Provisioning, message: stop.message().to_owned() }
            }
        }
    }
}

impl Stop {
    pub(in super::super) fn message(&self) -> &str {
        match self {
            Self::Unreachable(message) | Self::Failed(_, message) | Self::AwaitsLogins(_, message) => message,
            Self::Outdated | Self::Postponed => {
                "The database or its credential kept changing during this attempt. Covenant retries."
            }
        }
    }

    /// Converts the error of a login with the stored credential into a reason and a message, with a remedy where one is
    /// known.
    pub(in super::super) fn login(error: PgError, database: &Database) -> Self {
        let text = error.message;
        match error.kind {
            PgErrorKind::PasswordRefused => {
                let remedy = match &database.credential {
                    // For an imported database, tell the user to correct the stored password: Covenant never changes it.
                    Some(location) if location.mount != CLUSTER_MOUNT => {
                        format!("Put the right password into {}/{} in OpenBao", location.mount, location.path)
                    }
                    Some(location) => format!(
                        "Put the right password into Secret {}/{}",
                        names::CREDENTIALS_NAMESPACE,
                        location.path
                    ),
                    None => {
                        return Self::Failed(DatabaseReason::CredentialRefused, text);
                    }
                };
                let text = format!(
                    "{text}. The stored password is wrong, or the role's password was changed, or has expired. {remedy}; look for a \
                     trailing line break. Covenant retries the login"
                );
                Self::Failed(DatabaseReason::CredentialRefused, text)
            }
            PgErrorKind::LoginNotAllowed => Self::Failed(
                DatabaseReason::CredentialRefused,
                format!(
                    "{text}. A new password does not help. If the refusal is unintended, ask an administrator of the \
                     PostgreSQL server to give the role LOGIN (ALTER ROLE … LOGIN), or allow it in pg_hba.conf"
                ),
            ),
            PgErrorKind::DatabaseClosed => Self::Failed(
                DatabaseReason::CredentialRefused,
                format!(
                    "{text}. If unintended, ask an administrator of the PostgreSQL server to run: ALTER DATABASE {} \
                     ALLOW_CONNECTIONS true;",
                    identifier(&database.database)
                ),
            ),
            PgErrorKind::NotAvailable => Self::Failed(
                DatabaseReason::CredentialRefused,
                format!(
                    "{text}. A new password does not help. Ask an administrator of the PostgreSQL server to install that file, \
                     or to remove the setting of the database or role that loads it, such as session_preload_libraries"
                ),
            ),
            PgErrorKind::NotPermitted => Self::Failed(DatabaseReason::CredentialRefused, text),
            PgErrorKind::Missing => Self::Failed(DatabaseReason::DatabaseLost, text),
            _ => Self::Unreachable(text),
        }
    }
}

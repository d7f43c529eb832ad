//! Tries what the Tenant's Secret will hold: its endpoint, CA, database, user and password.
//!
//! For most Tenants, that is the login to their own database. The Secret of a *reader* names a *shared database* instead, the
//! one in `spec.delivery.database`, so its login is tried there too. That login only connects, and runs no statement.

use super::job::Worker;
use super::pool::Connection;
use super::stop::Stop;
use crate::api::conditions::DatabaseReason;
use crate::controller::database::binding::SharedDatabase;
use crate::controller::database::credentials::{Credential, Password};
use crate::controller::database::postgres::{Login, PgError, PgErrorKind};
use crate::format::sql::identifier;

/// The server's answer to a login to the delivered database. The texts are for the status.
pub(super) enum Trial {
    Accepted,
    Refused(String),
    /// The attempt says nothing about access to the database.
    Inconclusive(String),
}

impl Trial {
    fn failure(&self) -> Option<&str> {
        match self {
            Self::Accepted => None,
            Self::Refused(text) | Self::Inconclusive(text) => Some(text),
        }
    }
}

impl Worker<'_> {
    pub(super) fn shared_database(&self) -> Option<&str> {
        self.tenant?.shared_database(self.database)
    }

    /// Completes the test of a login that the Tenant's own database has just accepted. Only a success lets the connection's
    /// endpoint into the Secret.
    pub(super) async fn try_as_delivered(
        &self,
        connection: &mut Connection<'_>,
        user: &str,
        password: &Password,
    ) -> Trial {
        if let Some(database) = self.shared_database() {
            let result =
                connection.log_in(&Login { user, password: password.expose(), database }).await.map(drop);
            connection.log_out().await;
            // The server checks the privilege to connect before a database's connection limit.
            if let Some(error) = result.err().filter(|error| !error.is_connection_limit()) {
                return refusal(&error, database, &self.database.login_role)
                    .map_or(Trial::Inconclusive(error.message), Trial::Refused);
            }
        }
        let endpoint = connection.access.endpoint.clone();
        self.backend.tested.lock().entry(self.uid().to_owned()).or_default().endpoint = Some(endpoint);
        Trial::Accepted
    }

    /// Fails if a switch from `current` to the next login could cost the application its access. Returns true if neither login
    /// has access, so that a reader still rotates while it waits for a grant.
    pub(super) async fn check_next_login(
        &self,
        connection: &mut Connection<'_>,
        current: &Credential,
        user: &str,
        password: &Password,
    ) -> Result<bool, Stop> {
        let next = self.try_as_delivered(connection, user, password).await;
        let Some(cause) = next.failure() else { return Ok(false) };
        match self.try_as_delivered(connection, &current.username, &current.password).await {
            Trial::Refused(_) => Ok(true),
            Trial::Accepted | Trial::Inconclusive(_) => Err(Stop::Failed(
                DatabaseReason::Provisioning,
                format!("The next login, {user:?}, was tried. {cause}"),
            )),
        }
    }

    /// Why the previous login of a reader must stay open: the shared database has not accepted the current one in `trial`, but
    /// may still accept the previous one. `None` if closing that login takes nothing from the application.
    pub(super) async fn handover_blocker(
        &self,
        connection: &mut Connection<'_>,
        credential: &Credential,
        trial: &Trial,
    ) -> Result<Option<String>, Stop> {
        let Some(cause) = trial.failure() else { return Ok(None) };
        // Only a trial in a shared database can fail.
        let Some(database) = self.shared_database() else { return Ok(None) };
        // Outside an overlap, there is no previous login.
        let Some(overlap) = &credential.rotation.overlap else { return Ok(None) };
        if credential.rotation.is_previous_unused {
            return Ok(None);
        }
        // The previous password is not kept, so that login cannot be tried. The catalog has to answer for it.
        if connection.administrator().await?.may_connect(&overlap.previous, database).await? {
            return Ok(Some(cause.to_owned()));
        }
        Ok(None)
    }

    /// What `trial` says about the shared database, if anything.
    pub(super) fn shared_access(&self, trial: Trial) -> Option<SharedDatabase> {
        let refusal = match trial {
            Trial::Accepted => None,
            Trial::Refused(text) => Some(text),
            Trial::Inconclusive(_) => return None,
        };
        Some(SharedDatabase { name: self.shared_database()?.to_owned(), refusal })
    }
}

/// The message for a login that the database `name` has refused, or `None` if the error is not about that database. The message
/// has nothing but what the server told this login.
fn refusal(error: &PgError, name: &str, owner: &str) -> Option<String> {
    let database = identifier(name);
    Some(match error.kind {
        PgErrorKind::NotPermitted => format!(
            "The login may not connect to the database {database} of spec.delivery.database. Its owner adds this Tenant to \
             spec.grants of its own Tenant. Where grants are not possible, as for an import, it gives the access by hand, \
             starting with: GRANT CONNECT ON DATABASE {database} TO {};",
            identifier(owner)
        ),
        PgErrorKind::Missing => format!(
            "The database {database} of spec.delivery.database does not exist on this server. Use its name in PostgreSQL, which \
             is the key database of its owner's Secret, or wait until it is created."
        ),
        PgErrorKind::LoginNotAllowed => format!(
            "The database {database} of spec.delivery.database refuses the login ({}). An administrator of the server admits \
             it in pg_hba.conf, with the user +{owner} in a line for that database.",
            error.message
        ),
        PgErrorKind::DatabaseClosed | PgErrorKind::NotAvailable => format!(
            "The database {database} of spec.delivery.database refuses the login. Ask an administrator of the server: {}",
            error.message
        ),
        _ => return None,
    })
}

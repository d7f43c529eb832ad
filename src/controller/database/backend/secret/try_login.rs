//! Tries what the Tenant's Secret will hold: its endpoint, CA, database, user and password.
//!
//! For most Tenants, that is the login to their own database. The Secret of a *reader* names a *shared database* instead, the
//! one in `spec.delivery.database`, so its login is tried there too. That login only connects, and runs no statement.

use crate::api::conditions::DatabaseReason;
use crate::controller::database::backend::pool::Connection;
use crate::controller::database::backend::worker::Worker;
use crate::controller::database::backend::worker::stop::Stop;
use crate::controller::database::binding::SharedDatabase;
use crate::controller::database::credentials::{Credential, Password};
use crate::controller::database::postgres::{Login, PgError, PgErrorKind};
use crate::format::sql::identifier;

/// The server's answer to a login to the delivered database. The texts are for the status.
pub(in super::super) enum LoginTest {
    Accepted,
    Refused(String),
    /// The attempt says nothing about access to the database.
    Inconclusive(String),
}

impl LoginTest {
    fn failure(&self) -> Option<&str> {
        match self {
            Self::Accepted => None,
            Self::Refused(text) | Self::Inconclusive(text) => Some(text),
        }
    }
}

impl Worker<'_> {
    /// The database that the Tenant's Secret names instead of its own, if `spec.delivery.database` asks for that.
    pub(in super::super) fn shared_database(&self) -> Option<&str> {
        self.tenant?.shared_database(self.database)
    }

    /// Tests credentials in the shared database, if the Tenant's Secret names one. The caller has already tested them in the
    /// Tenant's own database. On success, records the endpoint as tested, which allows writing it to the Secret.
    pub(in super::super) async fn test_delivered_database(
        &self,
        connection: &mut Connection<'_>,
        user: &str,
        password: &Password,
    ) -> LoginTest {
        if let Some(database) = self.shared_database() {
            let result =
                connection.log_in(&Login { user, password: password.expose(), database }).await.map(drop);
            connection.log_out().await;
            // Hitting a connection limit counts as success, because the server checks CONNECT before the database's limit.
            if let Some(error) = result.err().filter(|error| !error.is_connection_limit()) {
                return refusal_message(&error, database, &self.database.login_role)
                    .map_or(LoginTest::Inconclusive(error.message), LoginTest::Refused);
            }
        }
        let endpoint = connection.access.endpoint.clone();
        self.memory().tested.endpoint = Some(endpoint);
        LoginTest::Accepted
    }

    /// Fails if a rotation from the `current` role to `user` could lock the application out of another Tenant's database,
    /// which its Secret names. Returns whether the test has shown that the application cannot be using the `current` role.
    pub(in super::super) async fn check_next_login(
        &self,
        connection: &mut Connection<'_>,
        current: &Credential,
        user: &str,
        password: &Password,
    ) -> Result<bool, Stop> {
        let next = self.test_delivered_database(connection, user, password).await;
        let Some(cause) = next.failure() else {
            // The new role works, so the current one needs no test, and is assumed to be in use.
            return Ok(false);
        };
        match self.test_delivered_database(connection, &current.username, &current.password).await {
            // The database refuses the current role too, so the application has no access to lose.
            LoginTest::Refused(_) => Ok(true),
            LoginTest::Accepted | LoginTest::Inconclusive(_) => Err(Stop::Failed(
                DatabaseReason::Provisioning,
                format!("The new role {user:?} failed its test. {cause}"),
            )),
        }
    }

    /// Returns why a rotation must keep the previous role enabled: the new role has failed its `test` in the shared database,
    /// while the previous role may still connect there. `None` if disabling the previous role costs the application no
    /// access.
    pub(in super::super) async fn handover_blocker(
        &self,
        connection: &mut Connection<'_>,
        credential: &Credential,
        test: &LoginTest,
    ) -> Result<Option<String>, Stop> {
        let Some(cause) = test.failure() else { return Ok(None) };
        // Only a test in a shared database can fail.
        let Some(database) = self.shared_database() else { return Ok(None) };
        // Outside an overlap, there is no previous login.
        let Some(overlap) = &credential.rotation.overlap else { return Ok(None) };
        // The previous login was never delivered, or the shared database refused it too.
        if credential.rotation.is_previous_unused {
            return Ok(None);
        }

        // The previous password is not kept, so that login cannot be tried. Check its CONNECT privilege instead.
        if connection.admin_session().await?.may_connect(&overlap.previous, database).await? {
            return Ok(Some(cause.to_owned()));
        }
        Ok(None)
    }

    /// Converts a test login to the shared database into a result for the status. `None` if the test was inconclusive, or the
    /// Tenant uses no shared database.
    pub(in super::super) fn shared_access(&self, test: LoginTest) -> Option<SharedDatabase> {
        let refusal = match test {
            LoginTest::Accepted => None,
            LoginTest::Refused(message) => Some(message),
            LoginTest::Inconclusive(_) => return None,
        };
        Some(SharedDatabase { name: self.shared_database()?.to_owned(), refusal })
    }
}

/// The message for a login that the database `name` has refused, or `None` if the error is not about that database. The message
/// has nothing but what the server told this login.
fn refusal_message(error: &PgError, name: &str, owner: &str) -> Option<String> {
    let database = identifier(name);
    Some(match error.kind {
        PgErrorKind::NotPermitted => format!(
            "The Tenant's role is not allowed to connect to the database {database} of spec.delivery.database. Ask the \
             team that owns the database to add this Tenant to spec.grants of their Tenant, or the platform team if that \
             Tenant is gone. Where a grant is not possible, as for an imported database, ask them to give access by hand, starting with: GRANT CONNECT ON DATABASE \
             {database} TO {};",
            identifier(owner)
        ),
        PgErrorKind::Missing => format!(
            "The database {database} of spec.delivery.database does not exist on this server. If the database is still to \
             be created, wait. Otherwise, set that field to the name under the key \"database\" in the owning team's Secret."
        ),
        PgErrorKind::LoginNotAllowed => format!(
            "The database {database} of spec.delivery.database refuses the login ({}). Ask an administrator of the PostgreSQL \
             server to add a pg_hba.conf line for that database with the user +{owner} (that role and its members).",
            error.message
        ),
        PgErrorKind::DatabaseClosed | PgErrorKind::NotAvailable => format!(
            "The database {database} of spec.delivery.database refuses the login. Ask an administrator of the PostgreSQL \
             server about this error: {}",
            error.message
        ),
        _ => return None,
    })
}

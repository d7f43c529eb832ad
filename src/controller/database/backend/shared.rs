//! Tests whether a Tenant's login can connect to the *shared database*: the other database that `spec.delivery.database` names.
//! Covenant only connects there. It runs no statement, and grants nothing.

use super::job::Worker;
use crate::controller::database::binding::SharedDatabase;
use crate::controller::database::credentials::Stored;
use crate::controller::database::postgres::{Login, PgError, PgErrorKind};
use crate::format::sql::identifier;

impl Worker<'_> {
    /// Logs in to the shared database. Returns `None` if the Tenant has none, or if the attempt says nothing about access to it.
    ///
    /// This never fails, so that a refusal cannot hold up any work on the Tenant's own database.
    pub(super) async fn check_shared_database(&self) -> Option<SharedDatabase> {
        let name = self.tenant?.shared_database(self.database)?;
        let credential = self.current_credential().await?.credential;
        let (mut connection, _) = self.inspect().await.ok()?;
        let login =
            Login { user: &credential.username, password: credential.password.expose(), database: name };
        let refusal = match connection.log_in(&login).await {
            Ok(_) => None,
            // The server checks the privilege to connect before any connection limit.
            Err(error) if error.is_connection_limit() => None,
            Err(error) => Some(refusal(&error, name, &self.database.login_role)?),
        };
        connection.close().await;
        Some(SharedDatabase { name: name.to_owned(), refusal })
    }

    async fn current_credential(&self) -> Option<Stored> {
        let store = &self.backend.credentials;
        match &self.database.credential {
            Some(location) => store.imported(&location.mount, &location.path).await.ok(),
            None => store.read(self.uid()).await.ok()?,
        }
    }
}

/// The message for a login that the database `name` has refused, or `None` if the error is not about that database. The message
/// has nothing but what the server told this login.
fn refusal(error: &PgError, name: &str, owner: &str) -> Option<String> {
    let database = identifier(name);
    Some(match error.kind {
        PgErrorKind::NotPermitted => format!(
            "The login may not connect to the database {database} of spec.delivery.database. The owner of that database grants \
             access to it and to its tables, as in the manual's recipe for a reader, starting with: GRANT CONNECT ON DATABASE {database} TO {};",
            identifier(owner)
        ),
        PgErrorKind::Missing => format!(
            "The database {database} of spec.delivery.database does not exist on this server. Use its name in PostgreSQL, which \
             is the key database of its owner's Secret, or wait until it is created."
        ),
        PgErrorKind::DatabaseClosed | PgErrorKind::LoginNotAllowed => format!(
            "The database {database} of spec.delivery.database refuses the login. Ask an administrator of the server: {}",
            error.message
        ),
        _ => return None,
    })
}

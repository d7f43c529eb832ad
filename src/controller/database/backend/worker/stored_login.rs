//! Keeps the `username` of a stored credential out of messages and Secrets, unless it is a role of its Database. With mixed-up
//! keys it is a password, or a URI that contains one.

use super::Worker;
use crate::controller::database::backend::pool::Connection;
use crate::controller::database::credentials::Credential;
use crate::controller::database::postgres::{Login, PgError, Session};
use crate::controller::database::server::twin_name;
use crate::objects::Database;

/// Whether `credential` names the owner role of `database`, or its twin, the second login role for rotations.
pub(in super::super) fn is_login_of(database: &Database, credential: &Credential) -> bool {
    let is_twin = !database.is_import() && credential.username == twin_name(&database.login_role);
    is_twin || credential.username == database.login_role
}

impl Worker<'_> {
    /// Opens a session in `database` with a stored credential. If its user is not a role of this Database, the user is
    /// removed from the error, because with swapped keys it could be a password.
    pub(in super::super) async fn log_in_with<'c>(
        &self,
        connection: &'c mut Connection<'_>,
        credential: &Credential,
        database: &str,
    ) -> Result<&'c Session, PgError> {
        let endpoint = connection.access.endpoint.clone();
        let login = Login { user: &credential.username, password: credential.password.expose(), database };
        let opened = connection.log_in(&login).await;
        if is_login_of(self.database, credential) {
            return opened;
        }
        opened.map_err(|error| error.without_user(login.user, &endpoint))
    }
}

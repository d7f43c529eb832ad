//! Names the prepared or open transaction that blocks a change of a login. Nothing is ended here, because the locks show
//! only which transaction is the likeliest.

use super::Worker;
use crate::controller::database::backend::pool::Connection;
use crate::controller::database::postgres::{PgError, PgErrorKind};
use crate::controller::database::server::twin_name;
use crate::format::sql::{identifier, literal};

impl Worker<'_> {
    /// If `error` is a lock timeout, adds the prepared or open transaction that has most likely caused it.
    pub(in super::super) async fn with_blocking_transaction(
        &self,
        connection: &Connection<'_>,
        error: PgError,
    ) -> PgError {
        match self.with_prepared_transaction(connection, &error).await {
            Some(error) => error,
            None => self.with_open_transaction(connection, error).await,
        }
    }

    /// If `error` is a lock timeout and an open transaction has changed a role, adds that transaction's session.
    pub(in super::super) async fn with_open_transaction(
        &self,
        connection: &Connection<'_>,
        error: PgError,
    ) -> PgError {
        if error.kind != PgErrorKind::Locked {
            return error;
        }
        let owner = self.database.login_role.as_str();
        let twin = twin_name(owner);
        let Some(session) = connection.session() else { return error };
        let Ok(Some(found)) = session.open_role_change(&[owner, &twin]).await else { return error };
        let user = match &found.user {
            Some(name) => format!("role {}", identifier(name)),
            None if found.is_admin_role => "the admin role".to_owned(),
            None => "another role".to_owned(),
        };
        PgError { kind: error.kind, message: format!("{error} (probably PID {} of {user})", found.pid) }
    }

    /// If `error` is a lock timeout and a prepared transaction has changed a role, returns the error with advice on rolling
    /// that transaction back. Otherwise returns `None`.
    pub(in super::super) async fn with_prepared_transaction(
        &self,
        connection: &Connection<'_>,
        error: &PgError,
    ) -> Option<PgError> {
        if error.kind != PgErrorKind::Locked {
            return None;
        }

        let owner = self.database.login_role.as_str();
        let twin = twin_name(owner);
        let session = connection.session()?;
        let found = session.prepared_role_change(&self.database.database, &[owner, &twin]).await.ok()??;

        let message = format!(
            "{error}. A prepared transaction changed a role, probably this one. Unless it must be committed, ask a superuser \
             to run in database {}: ROLLBACK PREPARED {};",
            identifier(&found.database),
            literal(&found.gid)
        );
        Some(PgError { kind: error.kind, message })
    }
}

//! Names the prepared transaction that blocks a change of a login. It has no session that Covenant could end.

use super::job::Worker;
use super::pool::Connection;
use crate::controller::database::postgres::{PgError, PgErrorKind};
use crate::controller::database::server::twin_name;
use crate::format::sql::{identifier, literal};

impl Worker<'_> {
    /// If `error` is a lock timeout and a prepared transaction has changed a role, returns the error with advice on rolling
    /// that transaction back. Otherwise returns `None`.
    pub(super) async fn with_prepared_transaction(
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

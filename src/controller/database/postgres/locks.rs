//! Finds the locks that keep a login or a change of a role waiting.

use tokio_postgres::types::{ToSql, Type};

use super::inspect::Lossy;
use super::session::{SHORT, Session};
use super::{PgError, statements};

/// A transaction that keeps its locks without a session, until somebody commits it or rolls it back.
pub(crate) struct PreparedTransaction {
    pub(crate) database: String,
    pub(crate) gid: String,
}

/// A session with a transaction that is neither committed nor rolled back.
pub(crate) struct OpenTransaction {
    pub(crate) pid: i32,
    /// `None` if no team may see this name.
    pub(crate) user: Option<String>,
    pub(crate) is_admin_role: bool,
}

impl Session {
    /// Whether a login waits for the lock on `database`.
    pub(crate) async fn has_lock_waiters(&self, database: &str) -> Result<bool, PgError> {
        let client = self.client.lock().await;
        let work = async {
            let row =
                client.query_typed_one(statements::HAS_LOCK_WAITERS, &[(&database, Type::TEXT)]).await?;
            Ok(row.try_get(0)?)
        };
        self.within(SHORT, &format!("cannot read the locks on database \"{database}\""), work).await
    }

    /// The prepared transaction that has most likely changed one of the `roles` of `database`.
    pub(crate) async fn prepared_role_change(
        &self,
        database: &str,
        roles: &[&str],
    ) -> Result<Option<PreparedTransaction>, PgError> {
        let client = self.client.lock().await;
        let parameters: [(&(dyn ToSql + Sync), Type); 2] =
            [(&database, Type::TEXT), (&roles, Type::TEXT_ARRAY)];
        let work = async {
            let rows = client.query_typed(statements::PREPARED_ROLE_CHANGE, &parameters).await?;
            let Some(row) = rows.first() else { return Ok(None) };
            Ok(Some(PreparedTransaction { database: row.try_get("database")?, gid: row.try_get("gid")? }))
        };
        self.within(SHORT, "cannot read the prepared transactions", work).await
    }

    /// The open transaction that has most likely changed one of `roles`.
    pub(crate) async fn open_role_change(&self, roles: &[&str]) -> Result<Option<OpenTransaction>, PgError> {
        let client = self.client.lock().await;
        let work = async {
            let rows =
                client.query_typed(statements::OPEN_ROLE_CHANGE, &[(&roles, Type::TEXT_ARRAY)]).await?;
            let Some(row) = rows.first() else { return Ok(None) };
            Ok(Some(OpenTransaction {
                pid: row.try_get("pid")?,
                user: Lossy::optional(row, "visible_user")?,
                is_admin_role: row.try_get("is_admin")?,
            }))
        };
        self.within(SHORT, "cannot read the open transactions", work).await
    }
}

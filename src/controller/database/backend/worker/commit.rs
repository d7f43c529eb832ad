//! Decides whether a step may go on after its COMMIT was cancelled, and records the changes that no standby has confirmed.

use super::Worker;
use crate::controller::database::backend::pool::Connection;
use crate::controller::database::postgres::{
    Commit, Durability, PgError, PgErrorKind, STANDBY_WAIT, Session,
};

/// What a person can do about a commit that no standby has confirmed.
const REMEDY: &str = "Ask an administrator of the PostgreSQL server to repair synchronous replication.";

impl Connection<'_> {
    /// Determines whether a COMMIT took effect, and whether a standby has confirmed it.
    ///
    /// Covenant cancels a COMMIT that waits too long for a synchronous standby. In that case, this reconnects and asks for
    /// the outcome, and fails if the endpoint now leads to another server. After a success, [`Self::session`] is open on the
    /// same server.
    pub(in super::super) async fn resolve_commit(
        &mut self,
        result: Result<Commit, PgError>,
    ) -> Result<Durability, PgError> {
        // The standby may be silent because a failover has promoted it. Open sessions would still lead to the old primary, so
        // discard them after a cancelled COMMIT or a lost connection.
        if matches!(result, Ok(Commit::Cancelled(_))) || self.session().is_some_and(Session::is_closed) {
            self.discard_sessions();
        }

        let cancelled = match result? {
            Commit::Confirmed => return Ok(Durability::Confirmed),
            Commit::Cancelled(cancelled) => cancelled,
            Commit::RolledBack => return Err(error(PgErrorKind::Other, "the change was rolled back")),
        };

        let session = self.admin_session().await?;
        if session.is_on_server_of(&cancelled).await? {
            return session.outcome_of(&cancelled).await;
        }
        self.close().await;
        Err(error(
            PgErrorKind::Unreachable,
            "the server was replaced or stopped accepting writes during a change; Covenant retries the change",
        ))
    }
}

impl Worker<'_> {
    /// Fails unless the COMMIT with this `result` took effect on the primary. Taking access away must not wait for a standby,
    /// so a missing confirmation only adds `change`, a short description, to a warning.
    pub(in super::super) async fn confirm_on_primary(
        &self,
        connection: &mut Connection<'_>,
        result: Result<Commit, PgError>,
        change: String,
    ) -> Result<(), PgError> {
        let answer = match &result {
            Ok(Commit::Cancelled(cancelled)) => cancelled.answer,
            _ => None,
        };
        let durability = connection.resolve_commit(result).await;
        // If the server has said that it committed without a standby, warn even if the later check has failed.
        if answer == Some(Durability::Unconfirmed) || durability == Ok(Durability::Unconfirmed) {
            self.journal.lock().unconfirmed.push(change);
        }
        durability.map(drop)
    }
}

/// The text of the Warning Event about `changes` that no standby has confirmed. `None` if there are none.
pub(in super::super) fn unconfirmed_warning(instance: &str, mut changes: Vec<String>) -> Option<String> {
    if changes.is_empty() {
        return None;
    }
    changes.dedup();
    Some(format!(
        "No standby of PostgreSQLInstance {instance:?} has confirmed a change within {} seconds, so a failover could undo it. \
         {REMEDY} Committed on the primary only: {}.",
        STANDBY_WAIT.as_secs(),
        changes.join("; ")
    ))
}

/// The message for a rotation that waits, because no standby has confirmed the next role's password.
pub(in super::super) fn unconfirmed_switch() -> String {
    format!(
        "No standby has confirmed the new password within {} seconds, so a failover could undo it. {REMEDY}",
        STANDBY_WAIT.as_secs()
    )
}

fn error(kind: PgErrorKind, message: &str) -> PgError {
    PgError { kind, message: message.to_owned() }
}

//! Keeps the test logins to a locked database from filling its server.
//!
//! A login that waits for a database's lock keeps its place on the server after Covenant has given it up, and even after the
//! controller has exited. So Covenant does not log in while another login waits for that lock.

use super::Connection;
use crate::controller::database::postgres::{PgError, PgErrorKind};

/// Fails if other logins are already waiting for a lock on `database`, because one more would hang and occupy a connection
/// too. The error is always a timeout, so that no caller mistakes it for a refusal of the credentials.
pub(super) async fn check_unlocked(connection: &mut Connection<'_>, database: &str) -> Result<(), PgError> {
    let session = connection.admin_session().await.map_err(|error| skipped(database, &error.message))?;
    let has_waiters = match session.has_lock_waiters(database).await {
        // If the query fails on a working session, assume that nobody waits. Otherwise Covenant could never test a login on
        // a server that hides pg_locks.
        Err(error) if error.kind != PgErrorKind::Closed && !session.is_closed() => false,
        result => result.map_err(|error| skipped(database, &error.message))?,
    };
    if has_waiters {
        let cause = "another transaction has locked the database, and must end first. Ask an administrator of the PostgreSQL \
            server to find that transaction in pg_locks";
        return Err(skipped(database, cause));
    }
    Ok(())
}

fn skipped(database: &str, cause: &str) -> PgError {
    let message = format!("the login to database {database:?} is postponed: {cause}");
    PgError { kind: PgErrorKind::TimedOut, message }
}

//! Keeps the test logins to a locked database from filling its server.
//!
//! A login that waits for a database's lock keeps its place on the server after Covenant has given it up. It has no user yet, so
//! Covenant cannot terminate it either. After a timeout, there is therefore no further login while anything waits for that lock.

use std::collections::HashSet;

use parking_lot::Mutex;

use super::pool::Connection;
use crate::controller::database::postgres::{PgError, PgErrorKind};

/// The names of a server's databases whose last test login has timed out.
#[derive(Default)]
pub(super) struct UnansweredLogins(Mutex<HashSet<String>>);

impl UnansweredLogins {
    /// Remembers `database` if the `error` of a login to it is a timeout.
    pub(super) fn record(&self, database: &str, error: &PgError) {
        if error.kind == PgErrorKind::TimedOut {
            self.0.lock().insert(database.to_owned());
        }
    }

    /// Fails if a login to `database` must be skipped. The error is always a timeout, so that no caller takes it for the
    /// server's answer to that login.
    pub(super) async fn check(&self, connection: &mut Connection<'_>, database: &str) -> Result<(), PgError> {
        if !self.0.lock().contains(database) {
            return Ok(());
        }
        let session = connection.administrator().await.map_err(|error| skipped(database, &error.message))?;
        let has_waiters = match session.has_lock_waiters(database).await {
            // On a server that hides pg_locks, one timeout would otherwise end all logins to the database.
            Err(error) if error.kind == PgErrorKind::NotPermitted => false,
            result => result.map_err(|error| skipped(database, &error.message))?,
        };
        if has_waiters {
            let cause = "another transaction has locked the database, and must end first. An administrator of the server \
                         finds it in pg_locks. Logins that wait for that lock outlive a revocation, so repeat any \
                         revocation afterwards";
            return Err(skipped(database, cause));
        }
        self.0.lock().remove(database);
        Ok(())
    }
}

fn skipped(database: &str, cause: &str) -> PgError {
    let message = format!("a login to database {database:?} got no answer, and is not repeated yet: {cause}");
    PgError { kind: PgErrorKind::TimedOut, message }
}

//! Lists and signals the logins that are under way. `backend::logins::await_attempts` decides when.

use std::time::Duration;

use tokio_postgres::types::{ToSql, Type};
use tokio_postgres::{Client, Transaction};

use super::lost_membership::begin_as_member;
use super::session::{ACCESS_CHANGE, SHORT, Session, commit_if};
use super::statements::closing;
use super::{PgError, PgErrorKind};

/// A login that does not show its user yet.
#[derive(Clone, Default)]
pub(crate) struct UnfinishedLogin {
    pub(crate) pid: i32,
    /// Tells the login from a later process with the same ID.
    virtual_transaction: String,
    /// Whether it has passed the checks of its password and of LOGIN. Only then can its role signal it.
    pub(crate) has_database: bool,
}

impl UnfinishedLogin {
    pub(crate) fn is_same_as(&self, other: &Self) -> bool {
        self.pid == other.pid && self.virtual_transaction == other.virtual_transaction
    }
}

/// The result of signalling a login.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Signal {
    /// The login has got the signal, or was over already.
    Sent,
    /// The login is another role's.
    Refused,
    /// The signal could not be tried, so the login may be anybody's.
    Impossible,
}

impl Session {
    /// Lists the login attempts in progress that may belong to `roles`. PostgreSQL does not show their user yet, so the
    /// list can include attempts of other roles. Returns `None` if the admin role may not read `pg_locks`.
    pub(crate) async fn unfinished_logins(
        &self,
        roles: &[&str],
    ) -> Result<Option<Vec<UnfinishedLogin>>, PgError> {
        let client = self.client.lock().await;
        let work = async {
            let mut logins = Vec::new();
            for row in client.query_typed(closing::UNFINISHED_LOGINS, &[(&roles, Type::TEXT_ARRAY)]).await? {
                logins.push(UnfinishedLogin {
                    pid: row.try_get("pid")?,
                    virtual_transaction: row.try_get("virtualtransaction")?,
                    has_database: row.try_get("has_database")?,
                });
            }
            Ok(logins)
        };
        match self.within(SHORT, "cannot list login attempts in progress", work).await {
            Err(error) if error.kind == PgErrorKind::NotPermitted => Ok(None),
            result => result.map(Some),
        }
    }

    pub(crate) async fn authentication_timeout(&self) -> Result<Duration, PgError> {
        let client = self.client.lock().await;
        let work = async {
            let seconds: i64 =
                client.query_typed_one(closing::AUTHENTICATION_TIMEOUT, &[]).await?.try_get(0)?;
            Ok(Duration::from_secs(seconds.unsigned_abs()))
        };
        self.within(SHORT, "cannot read authentication_timeout", work).await
    }

    /// Terminates a login attempt in progress, if it belongs to one of `roles`, which must have NOLOGIN.
    ///
    /// PostgreSQL does not show the user of such an attempt. So this calls `pg_terminate_backend` as each role in turn, and
    /// the server refuses the call if the process belongs to another role.
    ///
    /// Returns `Refused` if the server has refused every role, and `Impossible` if no signal was sent and a role could not
    /// be tried.
    pub(crate) async fn end_login(&self, login: &UnfinishedLogin, roles: &[&str]) -> Result<Signal, PgError> {
        let mut client = self.client.lock().await;
        let work = async {
            let mut result = Signal::Refused;
            for role in roles {
                match signal_as(&mut client, role, login).await {
                    Ok(Signal::Sent) => return Ok(Signal::Sent),
                    Ok(Signal::Refused) => {}
                    Err(error) if error.kind == PgErrorKind::Closed => return Err(error),
                    Ok(Signal::Impossible) | Err(_) => result = Signal::Impossible,
                }
            }
            Ok(result)
        };
        self.within(SHORT, "cannot end a login attempt in progress", work).await
    }

    /// Removes the passwords of `roles`. Changes nothing and returns false unless they all have NOLOGIN and
    /// `is_still_wanted` returns true. Both are checked while the roles are locked.
    pub(crate) async fn remove_passwords_of_closed(
        &self,
        roles: &[&str],
        is_still_wanted: impl FnOnce() -> bool,
    ) -> Result<bool, PgError> {
        let mut client = self.client.lock().await;
        let work = async {
            let transaction = client.transaction().await?;
            transaction.batch_execute(&closing::remove_passwords(roles)).await?;
            let row = transaction.query_typed_one(closing::ARE_CLOSED, &[(&roles, Type::TEXT_ARRAY)]).await?;
            let are_closed: bool = row.try_get(0)?;
            commit_if(transaction, are_closed && is_still_wanted()).await
        };
        self.within(ACCESS_CHANGE, "cannot change the login", work).await
    }
}

/// Tries to terminate a login attempt with only the privileges of `role`. `Refused` means that the attempt belongs to
/// another role.
async fn signal_as(client: &mut Client, role: &str, login: &UnfinishedLogin) -> Result<Signal, PgError> {
    let transaction = begin_as_member(client, &[role]).await?;
    transaction.batch_execute(&closing::act_as(role)).await?;
    // "Permission denied" can mean that the process is another role's, or that `role` may not run the statement at all. Rule
    // out the second cause with a trial run that matches no process.
    let no_process = UnfinishedLogin::default();
    signal(&transaction, &no_process).await?;
    let result = signal(&transaction, login).await;
    transaction.rollback().await?;
    match result {
        Err(error) if error.kind == PgErrorKind::NotPermitted => Ok(Signal::Refused),
        result => result,
    }
}

/// Calls `pg_terminate_backend` on a login attempt, as the transaction's current role. The query does nothing and returns
/// no row if that role could also terminate the sessions of a role that has LOGIN.
async fn signal(transaction: &Transaction<'_>, login: &UnfinishedLogin) -> Result<Signal, PgError> {
    let parameters: [(&(dyn ToSql + Sync), Type); 2] =
        [(&login.pid, Type::INT4), (&login.virtual_transaction, Type::TEXT)];
    let rows = transaction.query_typed(closing::END_OWN_LOGIN, &parameters).await?;
    Ok(if rows.is_empty() { Signal::Impossible } else { Signal::Sent })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_login_is_known_by_its_process_and_its_transaction() {
        let login = |pid, transaction: &str, has_database| UnfinishedLogin {
            pid,
            virtual_transaction: transaction.to_owned(),
            has_database,
        };
        let others = [login(7, "3/1", true), login(8, "3/1", false), login(7, "3/2", false)];
        assert_eq!(others.map(|other| other.is_same_as(&login(7, "3/1", false))), [true, false, false]);
    }
}

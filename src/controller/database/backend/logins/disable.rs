//! Changes login roles in a transaction that commits only if the facts behind the decision still hold.

use std::time::Duration;

use futures::future::BoxFuture;

use crate::api::postgresql_database::PostgreSQLDatabaseStatus;
use crate::controller::database::backend::pool::Connection;
use crate::controller::database::backend::worker::Worker;
use crate::controller::database::backend::worker::stop::Stop;
use crate::controller::database::credentials::{Credential, Stored};
use crate::controller::database::duties::login_advice;
use crate::controller::database::ownership::Ownership;
use crate::controller::database::postgres::{Commit, LoginChange, PgError, PgErrorKind, Session};
use crate::controller::database::rotation::Method;

/// How long a transaction waits for the credential store. The server ends a transaction that is idle for 30 s, and the roles
/// would then stay open.
const RECORD_TIMEOUT: Duration = Duration::from_secs(15);

/// What must be recorded before roles are closed. Only such a record lets Covenant open the owner again.
#[derive(Clone, Copy)]
pub(in super::super) enum Record {
    /// Login is disabled already, the record exists, a drop has started, or a rotation disables its previous role.
    Nothing,
    /// A revocation closes an open login.
    RevokedLogin,
    /// `maxOverlap` closes the only open login.
    LastLogin,
}

impl Worker<'_> {
    /// Fails if the credential has changed since `stored` was read, or the Database or its Tenant was edited or deleted.
    /// Also fails if this process is no longer the leader.
    pub(in super::super) async fn check_current(&self, stored: Option<&Stored>) -> Result<(), Stop> {
        if let Some(stored) = stored {
            let current = self.backend.credentials.read(self.uid()).await?;
            if current.is_none_or(|current| current.credential != stored.credential) {
                return Err(Stop::Outdated);
            }
        }
        self.check_objects().await?;
        Ok(self.check_leadership()?)
    }

    /// Applies `changes` on the server, if [`Self::check_current`] passes. Returns its error, or else the server's result.
    pub(in super::super) async fn change_logins(
        &self,
        connection: &mut Connection<'_>,
        stored: &Stored,
        changes: &[LoginChange<'_>],
    ) -> Result<Result<Commit, PgError>, Stop> {
        commit_if(connection.admin_session().await?, changes, Box::pin(self.check_current(Some(stored))))
            .await
    }

    /// Checks that the inputs are still current, and then persists that Covenant itself is disabling login, which allows it
    /// to enable login again later. Runs while the roles are locked, so that an attempt that never got the lock leaves no
    /// record.
    async fn check_and_record(&self, stored: Option<&Stored>, record: Record) -> Result<(), Stop> {
        self.check_current(stored).await?;
        match record {
            Record::Nothing => Ok(()),
            // A revocation disables a role that had LOGIN.
            Record::RevokedLogin => self.record_revoked_login(stored).await,
            // A rotation's `maxOverlap` has expired, and the role to disable is the only one with LOGIN.
            Record::LastLogin => {
                // This record is a field of the stored credential, so it cannot be written without one.
                let Some(stored) = stored else { return Ok(()) };
                self.record_last_login(stored).await
            }
        }
    }

    /// Records with the credential that Covenant is disabling the only role with LOGIN, so that it may enable the role again.
    ///
    /// A failure of the credential store is ignored, because the old password must stop working at `maxOverlap` regardless.
    /// The status then asks for LOGIN to be restored by hand.
    async fn record_last_login(&self, stored: &Stored) -> Result<(), Stop> {
        let mut credential = stored.credential.clone();
        credential.rotation.has_closed_last_login = true;
        self.try_record(stored, credential).await.map(drop)
    }

    /// Writes `credential` to the credential store. Returns false if the store fails or is too slow. A conflicting write is
    /// an error.
    async fn try_record(&self, stored: &Stored, credential: Credential) -> Result<bool, Stop> {
        match tokio::time::timeout(RECORD_TIMEOUT, self.update_credential(stored, credential)).await {
            Ok(Ok(_)) => Ok(true),
            Ok(Err(Stop::Failed(..))) | Err(_) => Ok(false),
            Ok(Err(stop)) => Err(stop),
        }
    }

    /// Records that login was enabled before this revocation, so that Covenant enables it again with the new password. The
    /// record is stored with the pending new password. If there is none, or the store fails, it goes into the Database's
    /// status.
    async fn record_revoked_login(&self, stored: Option<&Stored>) -> Result<(), Stop> {
        if let Some(stored) = stored.filter(|stored| is_revoking(&stored.credential)) {
            let mut credential = stored.credential.clone();
            // `opens_owner` is the record: the owner role gets LOGIN back together with the new password.
            credential.rotation.method = Method::Reset { ends_sessions: true, opens_owner: true };
            if self.try_record(stored, credential).await? {
                return Ok(());
            }
        }
        self.write_status(PostgreSQLDatabaseStatus { login_was_open: true, ..self.database.status.clone() })
            .await
    }

    /// Disables login for `roles`, and terminates their sessions. `record` says what to persist before the commit.
    /// [`Self::await_logins`] must finish before the roles are enabled again.
    pub(in super::super) async fn disable_roles(
        &self,
        connection: &mut Connection<'_>,
        roles: &[&str],
        stored: Option<&Stored>,
        ownership: &Ownership,
        record: Record,
    ) -> Result<(), Stop> {
        let changes: Vec<LoginChange<'_>> = roles.iter().copied().map(LoginChange::Close).collect();
        let session = connection.admin_session().await?;
        let mut closed =
            commit_if(session, &changes, Box::pin(self.check_and_record(stored, record))).await?;

        // If a role is locked, end the sessions of `roles` and try again. Otherwise a client could keep LOGIN forever, by
        // altering its own role in a transaction that it never ends.
        if closed.as_ref().is_err_and(|error| error.kind == PgErrorKind::Locked) {
            self.check_current(stored).await?;
            session.end_sessions(roles).await?;
            closed = commit_if(session, &changes, Box::pin(self.check_and_record(stored, record))).await?;
        }

        let change = format!("disabling login for {}", quoted(roles));
        if let Err(error) = self.confirm_on_primary(connection, closed, change).await {
            let error = self.with_blocking_transaction(connection, error).await;
            return Err(with_permission_advice(error, ownership).into());
        }
        Ok(end_sessions(connection.session().ok_or(Stop::Outdated)?, roles).await?)
    }
}

/// Terminates the sessions of `roles`, which already have NOLOGIN. An error says how to do that by hand.
pub(in super::super) async fn end_sessions(session: &Session, roles: &[&str]) -> Result<(), PgError> {
    session.end_sessions_of_closed(roles).await.map_err(|error| {
        let message = format!(
            "Login is disabled, but {}. Ask an administrator of the PostgreSQL server to find the sessions in \
             pg_stat_activity, and end them with pg_terminate_backend(pid)",
            error.message
        );
        PgError { message, ..error }
    })
}

/// Whether `credential` has a pending new password from a revocation, which is a reset that also terminates sessions.
const fn is_revoking(credential: &Credential) -> bool {
    credential.next.is_some()
        && matches!(credential.rotation.method, Method::Reset { ends_sessions: true, .. })
}

/// Applies `changes` in one transaction, and commits if `check` passes while the roles are locked. Returns the error of
/// `check`, or else the server's result.
async fn commit_if(
    session: &Session,
    changes: &[LoginChange<'_>],
    check: BoxFuture<'_, Result<(), Stop>>,
) -> Result<Result<Commit, PgError>, Stop> {
    let mut checked = Ok(());
    let is_wanted = async {
        checked = check.await;
        checked.is_ok()
    };
    let result = session.commit_logins(changes, is_wanted).await;
    checked.map(|()| result)
}

/// Appends advice to a permission error. If a role has privileges with which only a superuser can change it, the advice is
/// about those. Otherwise the admin role lacks a privilege.
pub(in super::super) fn with_permission_advice(mut error: PgError, ownership: &Ownership) -> PgError {
    if error.kind == PgErrorKind::NotPermitted {
        let advice = login_advice::privileges(ownership)
            .unwrap_or_else(|| "Check the PostgreSQLInstance's status for a missing privilege".to_owned());
        error.message = format!("{}. {advice}", error.message);
    }
    error
}

pub(in super::super) fn disabled_message(roles: &[&str]) -> String {
    let whose = if roles.len() == 1 { "its" } else { "their" };
    format!("Closed {} and ended {whose} sessions", quoted(roles))
}

fn quoted(roles: &[&str]) -> String {
    let roles: Vec<String> = roles.iter().map(|role| format!("{role:?}")).collect();
    roles.join(" and ")
}

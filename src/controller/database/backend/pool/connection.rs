//! One caller's use of a [`Pool`]: its permit, and the sessions that it opens and returns.

use std::sync::Arc;
use std::time::Duration;

use super::{Pool, PoolPermit, Priority};
use crate::controller::database::backend::pool::admin_login::Access;
use crate::controller::database::backend::pool::lock_waiters::check_unlocked;
use crate::controller::database::backend::pool::sessions::{IfRefused, PooledSession, Refusal};
use crate::controller::database::postgres::{Login, PgError, PgErrorKind, Session};

/// How long a connection is kept during a write to the credential store.
const SLOW_WRITE: Duration = Duration::from_secs(1);

/// A permit for one connection to the server, and the session that currently uses it.
pub(in super::super) struct Connection<'a> {
    pool: &'a Pool,
    pub(in super::super) access: Arc<Access>,
    administrator: Option<PooledSession>,
    other: Option<PooledSession>,
    /// The administrator's session must be from this epoch or a later one.
    min_epoch: Option<u64>,
    if_refused: IfRefused,
    // Keep this field last, so that the permit is released after the sessions are dropped.
    permit: Option<PoolPermit<'a>>,
}

impl<'a> Connection<'a> {
    pub(super) const fn new(pool: &'a Pool, permit: PoolPermit<'a>, access: Arc<Access>) -> Self {
        Self {
            pool,
            access,
            administrator: None,
            other: None,
            min_epoch: None,
            if_refused: IfRefused::Wait,
            permit: Some(permit),
        }
    }

    /// Returns the admin role's session. Reconnects if it is closed or discarded, or if the endpoint or credentials have
    /// changed.
    pub(in super::super) async fn admin_session(&mut self) -> Result<&Session, PgError> {
        Ok(self.admin_session_since(self.min_epoch.unwrap_or_default()).await?.0)
    }

    /// Replaces the admin role's session with a new one. If the server has no free connection, returns an old session
    /// instead. If that is Covenant's only session, also returns the server's error, which tells the caller that the server
    /// is full.
    pub(in super::super) async fn reconnect(&mut self) -> Result<(&Session, Option<PgError>), PgError> {
        let sessions = &self.pool.sessions;
        // No open session is as recent as `u64::MAX`, so this always tries a new login.
        let (session, refusal) = self.admin_session_since(u64::MAX).await?;

        let mut full = None;
        if let Some(refusal) = refusal {
            if refusal.error.is_connection_limit() && session.is_role_at_limit().await? {
                // Only the admin role's own CONNECTION LIMIT is in the way, so no application can take the slot that this frees.
                self.close().await;
                self.require_new_login();
            } else if sessions.had_only_one(&refusal).await {
                full = Some(refusal.error);
            }
        }
        Ok((self.admin_session().await?, full))
    }

    /// Takes a session from a new login of the administrator. Fails if the server refuses that login.
    pub(in super::super) async fn new_admin_session(&mut self) -> Result<&Session, PgError> {
        self.log_out().await;
        self.return_admin_session();
        let admin = self.pool.sessions.new_admin_session(&self.access).await?;
        Ok(&self.administrator.insert(admin).session)
    }

    /// Returns a session of the admin role, and logs in again if the available one is older than `min_epoch`, the pool's
    /// counter for invalidating sessions. If the server has no free connection, returns an older session together with the
    /// refusal.
    async fn admin_session_since(&mut self, min_epoch: u64) -> Result<(&Session, Option<Refusal>), PgError> {
        self.log_out().await;
        let own = self.administrator.take();
        let result =
            Box::pin(self.pool.sessions.admin_session(own, &self.access, min_epoch, self.if_refused)).await;
        // The caller has asked not to wait on a full server, so give its permit to the next caller.
        if self.if_refused == IfRefused::Fail && result.as_ref().is_err_and(PgError::is_too_many_connections)
        {
            self.permit = None;
        }
        let (admin, refusal) = result?;
        Ok((&self.administrator.insert(admin).session, refusal))
    }

    /// Keeps this connection from using the sessions that are open now, because the endpoint may lead to another server.
    pub(in super::super) fn require_new_login(&mut self) {
        self.min_epoch = Some(self.pool.sessions.new_epoch());
    }

    pub(in super::super) const fn requires_new_login(&self) -> bool {
        self.min_epoch.is_some()
    }

    /// Makes [`Self::admin_session`] fail and release the permit if the server has no free connection. By default, it waits
    /// for another caller's session.
    pub(in super::super) const fn release_if_refused(&mut self) {
        self.if_refused = IfRefused::Fail;
    }

    /// Makes every user of the pool reconnect at its next call of [`Self::admin_session`].
    pub(in super::super) fn discard_sessions(&self) {
        self.pool.sessions.discard();
    }

    /// Returns the current administrator session without reconnecting, because a new connection might reach a different
    /// server.
    pub(in super::super) fn session(&self) -> Option<&Session> {
        self.administrator.as_ref().map(|admin| &admin.session)
    }

    /// The session that [`Self::log_in`] opened, if it is still open.
    pub(in super::super) fn login_session(&self) -> Option<&Session> {
        self.other.as_ref().map(|other| &other.session)
    }

    /// Releases the connection while `work` runs, and then acquires one again. That wait has priority, because it cannot be
    /// interrupted if a revocation is requested meanwhile.
    pub(in super::super) async fn release_during<T>(
        &mut self,
        namespace: &str,
        work: impl Future<Output = T>,
    ) -> T {
        self.release().await;
        let output = work.await;
        self.permit = Some(self.pool.acquire_permit(namespace, Priority::Urgent).await);
        output
    }

    /// Awaits `write`, and releases the connection to other callers if that takes longer than `SLOW_WRITE`. During a quick
    /// write the connection is kept, to avoid queueing for it again.
    pub(in super::super) async fn release_if_slow<T>(&mut self, write: impl Future<Output = T>) -> T {
        let mut write = Box::pin(write);
        if let Ok(output) = tokio::time::timeout(SLOW_WRITE, &mut write).await {
            return output;
        }
        self.release().await;
        write.await
    }

    /// Gives the session and the permit back. The caller's next action needs another connection.
    pub(in super::super) async fn release(&mut self) {
        self.log_out().await;
        self.return_admin_session();
        self.permit = None;
    }

    pub(in super::super) const fn is_released(&self) -> bool {
        self.permit.is_none()
    }

    /// Whether this connection has the permit that is reserved for urgent work.
    pub(in super::super) fn is_reserve(&self) -> bool {
        self.permit.as_ref().is_some_and(|permit| permit.is_reserve)
    }

    /// Closes the current session.
    pub(in super::super) async fn close(&mut self) {
        self.log_out().await;
        if let Some(admin) = self.administrator.take() {
            admin.close().await;
        }
    }

    /// Closes the session that [`Self::log_in`] opened.
    pub(in super::super) async fn log_out(&mut self) {
        if let Some(other) = self.other.take() {
            other.close().await;
        }
    }

    /// Opens a session as `login`, and returns the admin role's session to the pool. Fails without trying if other logins
    /// already wait for a lock on that database.
    pub(in super::super) async fn log_in(&mut self, login: &Login<'_>) -> Result<&Session, PgError> {
        self.log_out().await;
        check_unlocked(self, login.database).await?;
        self.return_admin_session();
        let opened = self.pool.sessions.open_temporary(&self.access, login).await;
        if opened
            .as_ref()
            .is_err_and(|error| error.kind == PgErrorKind::TimedOut || error.is_too_many_connections())
        {
            // Covenant's timed-out attempts may still occupy connections on the server.
            self.end_abandoned_logins(login).await;
        }
        Ok(&self.other.insert(opened?).session)
    }

    /// Terminates the server processes that Covenant's own timed-out login attempts have left, so that retries do not fill
    /// the server. Errors are ignored, because the next attempt that times out or finds the server full tries again.
    async fn end_abandoned_logins(&mut self, failed: &Login<'_>) {
        if let Ok(session) = self.admin_session().await {
            let _ = session.end_abandoned_logins(failed).await;
        }
        self.return_admin_session();
    }

    fn return_admin_session(&mut self) {
        self.pool.sessions.return_to_pool(self.administrator.take());
    }
}

impl Drop for Connection<'_> {
    fn drop(&mut self) {
        self.return_admin_session();
    }
}

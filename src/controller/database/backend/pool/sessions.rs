//! How the sessions on one server are kept. On a full server, another client takes each slot that Covenant gives up, and a
//! revocation could not get it back. So:
//!
//! - A session of the administrator is replaced by logging in first, and closing it afterwards.
//! - If the server has no room for that login, the caller uses the old session, or waits for another caller's. That session
//!   must be connected to the address that has refused, because the endpoint may lead to another server by now.
//! - Idle sessions are closed to make room for a login, but the administrator's last one only if its own connection
//!   limit is in the way.

#[cfg(test)]
mod tests;

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::{Instant, timeout, timeout_at};

use super::admin_login::Access;
use super::slots::{Slot, Slots, Usage};
use crate::controller::database::postgres::{Login, LoginFailure, PgError, PgErrorKind, Session};

/// Idle sessions are closed to stay within this number.
const MAX_SESSIONS: usize = 3;
/// The same for a login of the administrator, and for any login on a server at its limit.
const FEW_SESSIONS: usize = 2;
/// How long a test login on a server at its limit waits for the slot of another caller. A new password may be waiting for it.
const TEST_WAIT: Duration = Duration::from_secs(2);
/// The same for the administrator's login to a team's database, where the other caller may be installing an extension too.
const EXTENSION_WAIT: Duration = Duration::from_secs(30);
/// How long to wait for the server to free the slot of a closed session. A server that was replaced may never answer.
const CLOSE_WAIT: Duration = Duration::from_secs(2);

#[derive(Default)]
pub(super) struct Sessions {
    state: Mutex<State>,
    slots: Arc<Slots>,
    /// The queue of the callers that the server has refused. While it is locked, the idle sessions are theirs.
    refused: tokio::sync::Mutex<()>,
}

#[derive(Default)]
struct State {
    /// The administrator's sessions that are not in use.
    idle: Vec<PooledSession>,
    /// Increases whenever a caller stops trusting the open sessions.
    epoch: u64,
    /// A session from before this epoch is replaced before its next use.
    discarded_at: u64,
    /// Whether a connection limit has refused a temporary session since the last inspection.
    has_reached_limit: bool,
    /// Whether the server had no room when it last answered a login of [`Sessions::admin_session`].
    was_full: bool,
}

pub(super) struct PooledSession {
    pub(super) session: Session,
    access: Arc<Access>,
    /// The epoch in which the endpoint last led to this session's server.
    epoch: u64,
    slot: Slot,
}

/// A login of the administrator for which the server had no room.
pub(super) struct Refusal {
    pub(super) error: PgError,
    peer: SocketAddr,
    /// The value of [`Slots::closed`] before the login.
    closed: u64,
}

/// What a refused caller does if it has no session of its own.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum IfRefused {
    Wait,
    Fail,
}

impl PooledSession {
    /// Closes the session, and waits briefly for the server to free its slot. Meanwhile the slot no longer counts as pooled.
    pub(super) async fn close(self) {
        self.slot.set(Usage::Temporary(self.session.peer()));
        let _ = timeout(CLOSE_WAIT, self.session.close()).await;
    }

    fn is_usable_for(&self, access: &Arc<Access>) -> bool {
        !self.session.is_closed() && self.access == *access
    }
}

impl Sessions {
    /// Increments and returns the epoch. Each session records the epoch of its login, so a caller that requires the returned
    /// epoch rules out all sessions that are open now.
    pub(super) fn new_epoch(&self) -> u64 {
        let mut state = self.state.lock();
        state.epoch += 1;
        state.epoch
    }

    /// Makes every caller replace its session before the next use.
    pub(super) fn discard(&self) {
        let mut state = self.state.lock();
        state.epoch += 1;
        state.discarded_at = state.epoch;
    }

    /// Forgets that a connection limit has refused a login, so that the usual number of sessions is tried again.
    pub(super) fn reset_limit_reached(&self) {
        self.state.lock().has_reached_limit = false;
    }

    /// Adds a session of the admin role to the idle ones, unless it is closed, and wakes the waiting callers.
    pub(super) fn return_to_pool(&self, admin: Option<PooledSession>) {
        self.state.lock().idle.extend(admin.filter(|admin| !admin.session.is_closed()));
        self.slots.changed.notify_waiters();
    }

    /// Returns a session of the admin role. Reuses the caller's `own` session or an idle one, if it is from `min_epoch` or
    /// later. The epoch is a counter that a caller increases when it stops trusting the open sessions, in case of a
    /// failover.
    ///
    /// Otherwise logs in, and closes the old session only afterwards. If the server has no free connection, falls back to an
    /// open session, and also returns the refusal.
    pub(super) async fn admin_session(
        &self,
        mut own: Option<PooledSession>,
        access: &Arc<Access>,
        min_epoch: u64,
        if_refused: IfRefused,
    ) -> Result<(PooledSession, Option<Refusal>), PgError> {
        loop {
            let mut old = self.take_usable(own.take(), access).await;
            let min_epoch = min_epoch.max(self.state.lock().discarded_at);
            if let Some(current) = old.take_if(|old| old.epoch >= min_epoch) {
                return Ok((current, None));
            }

            let slot = self.make_room(FEW_SESSIONS, Duration::ZERO).await;
            let epoch_of_attempt = self.state.lock().epoch;
            // Count the sessions closed so far, to tell later whether Covenant has freed a slot since this login.
            let closed = self.slots.closed();
            let refusal = match self.open_pooled(slot, access).await {
                Ok(new) => {
                    self.state.lock().was_full = false;
                    close(old).await;
                    return Ok((new, None));
                }
                Err(LoginFailure { error, peer: Some(peer) }) if error.is_too_many_connections() => {
                    self.state.lock().was_full = true;
                    Refusal { error, peer, closed }
                }
                Err(LoginFailure { error, .. }) => {
                    self.after_failed_login(old, &error).await;
                    return Err(error);
                }
            };

            if let Some(fallback) = self.fall_back_to_open_session(old, access, &refusal, if_refused).await {
                // The refusal shows that the endpoint still leads to this session's server, so it counts as recent again.
                return Ok((PooledSession { epoch: epoch_of_attempt, ..fallback }, Some(refusal)));
            }
            // Another login is worth trying only if Covenant has freed a slot.
            if !self.has_freed_slot_since(&refusal) {
                return Err(refusal.error);
            }
        }
    }

    /// Finds an open session on the full server that has refused a login: the caller's `old` one, or, with `IfRefused::Wait`,
    /// the next one that another caller returns to the pool.
    async fn fall_back_to_open_session(
        &self,
        mut old: Option<PooledSession>,
        access: &Arc<Access>,
        refusal: &Refusal,
        if_refused: IfRefused,
    ) -> Option<PooledSession> {
        // If the refusal came from another address, the endpoint now leads to another server. Mark all sessions for
        // replacement, and do not use this one.
        if let Some(elsewhere) = old.take_if(|old| old.session.peer() != refusal.peer) {
            self.discard();
            self.return_to_pool(Some(elsewhere));
        }

        if old.is_none() && if_refused == IfRefused::Wait {
            old = self.wait_for_session(refusal).await;
        }
        if old.as_ref().is_some_and(|old| old.is_usable_for(access)) {
            return old;
        }
        close(old).await;
        None
    }

    /// Logs in as the admin role, and never falls back to an open session. If that role's own connection limit refuses the
    /// login, closes an idle session and tries once more.
    pub(super) async fn new_admin_session(&self, access: &Arc<Access>) -> Result<PooledSession, PgError> {
        let slot = self.make_room(FEW_SESSIONS, Duration::ZERO).await;
        let refusal = match self.open_pooled(slot, access).await {
            Err(failure) if failure.error.is_connection_limit() => failure.error,
            opened => return Ok(opened?),
        };
        let Some(idle) = self.take_usable(None, access).await else { return Err(refusal) };
        if idle.session.is_role_at_limit().await != Ok(true) {
            self.return_to_pool(Some(idle));
            return Err(refusal);
        }
        // Only the admin role's own CONNECTION LIMIT is in the way, so no application can take the slot that this frees.
        idle.close().await;
        Ok(self.open_pooled(self.slots.take(), access).await?)
    }

    /// Opens a session for one use, such as testing a password. Covenant's own sessions may be what exhausts a connection
    /// limit. So if a limit refuses the login, closes idle sessions or waits for other callers, and tries once more.
    pub(super) async fn open_temporary(
        &self,
        access: &Arc<Access>,
        login: &Login<'_>,
    ) -> Result<PooledSession, PgError> {
        // The admin role logs in here for work such as installing extensions, which can wait longer than a password test.
        let (first_attempt_limit, retry_wait) = if login.user == access.user {
            (FEW_SESSIONS, EXTENSION_WAIT)
        } else {
            (MAX_SESSIONS, TEST_WAIT)
        };

        // Skip the first attempt if a limit was already hit since the server's last inspection.
        let has_reached_limit = self.state.lock().has_reached_limit;
        if !has_reached_limit {
            let slot = self.make_room(first_attempt_limit, Duration::ZERO).await;
            match self.open(slot, access, login).await {
                Err(failure) if failure.error.is_too_many_connections() => {
                    self.state.lock().has_reached_limit = true;
                }
                opened => return Ok(opened?),
            }
        }

        let slot = self.make_room(FEW_SESSIONS, retry_wait).await;
        Ok(self.open(slot, access, login).await?)
    }

    /// Whether Covenant has had exactly one session on the server since the refused login began. If it had more, its own
    /// sessions may have caused the refusal, so the server does not count as full.
    pub(super) async fn had_only_one(&self, refusal: &Refusal) -> bool {
        self.slots.wait_for_logins().await;
        self.slots.sessions_at(refusal.peer) == 1 && !self.has_freed_slot_since(refusal)
    }

    /// Whether Covenant has closed one of its sessions since the refused login began.
    fn has_freed_slot_since(&self, refusal: &Refusal) -> bool {
        self.slots.closed() != refusal.closed
    }

    /// Returns `own` or an idle session, and closes those with another endpoint or credential.
    async fn take_usable(
        &self,
        mut own: Option<PooledSession>,
        access: &Arc<Access>,
    ) -> Option<PooledSession> {
        loop {
            let admin = own.take().or_else(|| self.take_idle(&mut self.state.lock()))?;
            if admin.is_usable_for(access) {
                return Some(admin);
            }
            admin.close().await;
        }
    }

    /// Takes an idle session, unless a caller that the server has refused is waiting for one.
    fn take_idle(&self, state: &mut State) -> Option<PooledSession> {
        let _nobody_waits = self.refused.try_lock().ok()?;
        state.idle.pop()
    }

    /// Waits for another caller's session on the server that has refused. Returns `None` if there is none, or once a slot has
    /// become free.
    async fn wait_for_session(&self, refusal: &Refusal) -> Option<PooledSession> {
        // Refused callers wait in turn. While this lock is held, no other caller can take an idle session.
        let _queue_guard = self.refused.lock().await;
        loop {
            let changed = self.slots.changed.notified();
            {
                let idle = &mut self.state.lock().idle;
                if let Some(index) = idle.iter().position(|admin| admin.session.peer() == refusal.peer) {
                    return Some(idle.remove(index));
                }
            }
            let has_others = self.slots.logins() > 0 || self.slots.sessions_at(refusal.peer) > 0;
            if !has_others || self.has_freed_slot_since(refusal) {
                return None;
            }
            changed.await;
        }
    }

    /// After a failed login, marks all sessions for replacement, and decides whether to keep the `old` one.
    ///
    /// It is kept if the server may be full, because Covenant might not get another: after a timeout, or if an unreachable
    /// server was last seen full. Otherwise it is closed, because an open session would block a smart shutdown of the server.
    async fn after_failed_login(&self, old: Option<PooledSession>, error: &PgError) {
        self.discard();
        let was_full = self.state.lock().was_full;
        match error.kind {
            PgErrorKind::TimedOut => self.return_to_pool(old),
            PgErrorKind::Unreachable | PgErrorKind::Unresolved if was_full => self.return_to_pool(old),
            _ => close(old).await,
        }
    }

    /// Takes a slot, after closing as many idle sessions as `limit` requires. If that is not enough, waits up to `wait` for
    /// the other callers, and then exceeds the limit.
    async fn make_room(&self, limit: usize, wait: Duration) -> Slot {
        let deadline = Instant::now() + wait;
        loop {
            let changed = self.slots.changed.notified();
            let surplus = {
                let mut state = self.state.lock();
                state.idle.retain(|admin| !admin.session.is_closed());
                if self.slots.taken() < limit {
                    return self.slots.take();
                }
                self.take_surplus(&mut state)
            };
            if let Some(surplus) = surplus {
                surplus.close().await;
            } else if Instant::now() < deadline {
                let _ = timeout_at(deadline, changed).await;
            } else {
                return self.slots.take();
            }
        }
    }

    /// Takes an idle session for the caller to close, unless it is the admin role's last one.
    fn take_surplus(&self, state: &mut State) -> Option<PooledSession> {
        if self.slots.pooled() <= 1 {
            return None;
        }
        let surplus = self.take_idle(state)?;
        // Stop counting it as pooled while the lock is held. Otherwise two callers could close the last two sessions.
        surplus.slot.set(Usage::Temporary(surplus.session.peer()));
        Some(surplus)
    }

    async fn open_pooled(&self, slot: Slot, access: &Arc<Access>) -> Result<PooledSession, LoginFailure> {
        let admin = self.open(slot, access, &access.admin_login(&access.database)).await?;
        admin.slot.set(Usage::Pooled(admin.session.peer()));
        Ok(admin)
    }

    /// Logs in, using `slot`. Removes the admin role's name from an error, because with swapped Secret keys that name is a
    /// password.
    async fn open(
        &self,
        slot: Slot,
        access: &Arc<Access>,
        login: &Login<'_>,
    ) -> Result<PooledSession, LoginFailure> {
        let epoch = self.state.lock().epoch;
        let session = Box::pin(Session::log_in(&access.endpoint, login)).await.map_err(|mut failure| {
            if login.user == access.user {
                failure.error = failure.error.without_user(login.user, &access.endpoint);
            }
            failure
        })?;
        slot.set(Usage::Temporary(session.peer()));
        Ok(PooledSession { session, access: access.clone(), epoch, slot })
    }
}

async fn close(session: Option<PooledSession>) {
    if let Some(session) = session {
        session.close().await;
    }
}

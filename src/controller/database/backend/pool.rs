//! A connection pool for one PostgreSQL server. Two callers work at a time, each with one session.
//!
//! While a caller tests a login, its administrator's session is idle in the pool, where the other caller can use it. If there
//! is no room for a new session, an idle one is closed, so nobody waits for a third session.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;

use super::Unusable;
use super::access::Access;
use crate::cluster::fair::{FairSemaphore, Permit};
use crate::controller::database::objects::Instance;
use crate::controller::database::ownership;
use crate::controller::database::postgres::{Login, PgError, PgErrorKind, Session};
use crate::controller::database::server::ServerInfo;

/// The most [`Connection`]s to a server at once.
const MAX_CONNECTIONS: usize = 2;
/// The most sessions at once, including idle ones. The third is never opened as the administrator, or on a crowded server.
const MAX_SESSIONS: usize = 3;
/// The name of the queue in which server inspections wait for a connection. All other queues are named after namespaces. The
/// slash ensures that this name cannot collide with them.
const INSPECTIONS: &str = "/inspections";
/// How long a connection is kept during a write to the credential store.
const SLOW_WRITE: Duration = Duration::from_secs(1);

/// The connections to one server. They are handed out round-robin between the namespaces that are waiting.
pub(super) struct Pool {
    permits: FairSemaphore,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The administrator's sessions that are not in use.
    idle: Vec<PooledSession>,
    /// How often the sessions were discarded. One that was opened before the last time is not used again.
    epoch: u64,
    /// The original of every session's [`Slot`].
    slots: Slot,
    /// Whether a connection limit has refused a login since the last inspection.
    is_crowded: bool,
    /// The endpoint and administrator credentials that were last read for this server.
    access: Option<Arc<Access>>,
    /// The UID of the Instance that was last inspected.
    instance_uid: String,
    /// The error of the last inspection. Waiting callers fail with it at once, instead of timing out one by one.
    error: Option<String>,
    /// When the server started, as of the last inspection.
    started_at: String,
    /// The UIDs of the Databases whose retired owner has had its password removed since then. A restart may be a restore,
    /// which brings such a password back.
    cleared_owners: HashSet<String>,
    /// The UIDs in the roles' markers, as of the last inspection.
    marked_uids: HashSet<String>,
    /// The marked UIDs whose Databases are known to be gone.
    orphaned_uids: HashSet<String>,
}

/// Counts a session, from before its login until it is closed. Each session holds a clone, so an abandoned login stops
/// counting too.
#[derive(Clone, Default)]
struct Slot(Arc<()>);

impl Slot {
    fn taken(&self) -> usize {
        Arc::strong_count(&self.0) - 1
    }
}

struct PooledSession {
    session: Session,
    access: Arc<Access>,
    /// The pool's epoch when this session was opened.
    epoch: u64,
    slot: Slot,
}

impl PooledSession {
    async fn close(self) {
        self.session.close().await;
        drop(self.slot);
    }
}

/// A permit for one connection to the server, and the session that currently uses it.
pub(super) struct Connection<'a> {
    pool: &'a Pool,
    pub(super) access: Arc<Access>,
    administrator: Option<PooledSession>,
    other: Option<PooledSession>,
    // Keep this field last, so that the permit is released after the sessions are dropped.
    permit: Option<Permit<'a>>,
}

impl Default for Pool {
    fn default() -> Self {
        Self { permits: FairSemaphore::new(MAX_CONNECTIONS), state: Mutex::default() }
    }
}

impl Pool {
    /// Waits for a connection in the queue of `namespace`. Fails if the server was not inspected yet, or its last inspection
    /// failed.
    pub(super) async fn connection(
        &self,
        instance: &Instance,
        namespace: &str,
    ) -> Result<Connection<'_>, String> {
        let permit = self.permits.acquire(namespace).await;
        let access = match &*self.state.lock() {
            State { error: Some(error), .. } => return Err(error.clone()),
            State { access: Some(access), instance_uid, .. } if *instance_uid == instance.metadata.uid => {
                access.clone()
            }
            _ => return Err("it has not been inspected yet".to_owned()),
        };
        Ok(self.with_permit(permit, access))
    }

    /// Waits for a connection to inspect the server. Unlike [`Self::connection`], this works after a failed inspection.
    pub(super) async fn connection_to_inspect(&self, access: Arc<Access>) -> Connection<'_> {
        self.with_permit(self.permits.acquire(INSPECTIONS).await, access)
    }

    fn with_permit<'a>(&'a self, permit: Permit<'a>, access: Arc<Access>) -> Connection<'a> {
        let administrator = self.state.lock().idle.pop();
        Connection { pool: self, access, administrator, other: None, permit: Some(permit) }
    }

    /// Takes a slot for a new session, after closing as many idle ones as `limit` requires. There are always enough of those,
    /// because the caller has no session, and the other [`Connection`] has at most one.
    async fn make_room(&self, limit: usize) -> Slot {
        loop {
            let surplus = {
                let mut state = self.state.lock();
                let is_full = state.slots.taken() >= limit;
                let surplus = if is_full { state.idle.pop() } else { None };
                let Some(surplus) = surplus else { return state.slots.clone() };
                surplus
            };
            surplus.close().await;
        }
    }

    /// Records the result of an inspection.
    pub(super) fn inspected(
        &self,
        instance: &Instance,
        access: Option<Arc<Access>>,
        result: &Result<ServerInfo, Unusable>,
    ) {
        let mut state = self.state.lock();
        state.instance_uid.clone_from(&instance.metadata.uid);
        state.access = access.or(state.access.take());
        let silence = result.as_ref().err().filter(|unusable| !unusable.can_end_access());
        state.error = silence.map(|unusable| unusable.message.clone());
        let Ok(info) = result else { return };
        state.is_crowded = false;
        state.marked_uids = ownership::marked_uids(info);
        if info.started_at != state.started_at {
            state.started_at.clone_from(&info.started_at);
            state.cleared_owners.clear();
        }
    }

    pub(super) fn marked_uids(&self) -> HashSet<String> {
        self.state.lock().marked_uids.clone()
    }

    pub(super) fn is_orphaned(&self, uid: &str) -> bool {
        self.state.lock().orphaned_uids.contains(uid)
    }

    pub(super) fn record_orphaned(&self, uids: HashSet<String>) {
        self.state.lock().orphaned_uids = uids;
    }

    pub(super) fn has_cleared_owner(&self, uid: &str) -> bool {
        self.state.lock().cleared_owners.contains(uid)
    }

    pub(super) fn record_cleared_owner(&self, uid: &str) {
        self.state.lock().cleared_owners.insert(uid.to_owned());
    }

    /// The endpoint and administrator credentials that were last read for this server.
    pub(super) fn access(&self) -> Option<Arc<Access>> {
        self.state.lock().access.clone()
    }
}

impl Connection<'_> {
    /// Returns the administrator's session. Reconnects if it is closed or discarded, or if the endpoint or credentials have changed.
    pub(super) async fn administrator(&mut self) -> Result<&Session, PgError> {
        self.log_out().await;
        let epoch = self.pool.state.lock().epoch;
        let kept = self.administrator.take().or_else(|| self.pool.state.lock().idle.pop());
        match kept {
            Some(admin)
                if !admin.session.is_closed() && admin.access == self.access && admin.epoch == epoch =>
            {
                Ok(&self.administrator.insert(admin).session)
            }
            outdated => {
                self.administrator = outdated;
                self.reconnect().await
            }
        }
    }

    /// Replaces the current session with a new one of the administrator.
    pub(super) async fn reconnect(&mut self) -> Result<&Session, PgError> {
        self.close().await;
        let admin = self.open(&self.access.administrator(&self.access.database)).await?;
        Ok(&self.administrator.insert(admin).session)
    }

    /// Drops the sessions that nobody uses.
    pub(super) fn drop_idle_sessions(&self) {
        self.pool.state.lock().idle.clear();
    }

    /// Makes every user of the pool reconnect at its next call of [`Self::administrator`].
    pub(super) fn discard_sessions(&self) {
        let mut state = self.pool.state.lock();
        state.epoch += 1;
        state.idle.clear();
    }

    /// Returns the current administrator session without reconnecting, because a new connection might reach a different
    /// server.
    pub(super) fn session(&self) -> Option<&Session> {
        self.administrator.as_ref().map(|admin| &admin.session)
    }

    /// The session that [`Self::log_in`] opened, if it is still open.
    pub(super) fn login_session(&self) -> Option<&Session> {
        self.other.as_ref().map(|other| &other.session)
    }

    /// Lets others use this connection while `work` runs, and then waits for it again in the queue of `namespace`.
    pub(super) async fn lend_during<T>(&mut self, namespace: &str, work: impl Future<Output = T>) -> T {
        self.close().await;
        self.permit = None;
        let output = work.await;
        let pool = self.pool;
        *self = pool.with_permit(pool.permits.acquire(namespace).await, self.access.clone());
        output
    }

    /// Like [`Self::lend_during`], but only once `write` turns out to be slow. A quick one is not worth the place in the queue.
    pub(super) async fn lend_if_slow<T>(&mut self, namespace: &str, write: impl Future<Output = T>) -> T {
        let mut write = Box::pin(write);
        match tokio::time::timeout(SLOW_WRITE, &mut write).await {
            Ok(output) => output,
            Err(_) => self.lend_during(namespace, write).await,
        }
    }

    /// Closes the current session.
    pub(super) async fn close(&mut self) {
        self.log_out().await;
        if let Some(admin) = self.administrator.take() {
            admin.close().await;
        }
    }

    /// Closes the session that [`Self::log_in`] opened.
    pub(super) async fn log_out(&mut self) {
        if let Some(other) = self.other.take() {
            other.close().await;
        }
    }

    /// Opens a session of `login`. The administrator's session goes back to the pool.
    pub(super) async fn log_in(&mut self, login: &Login<'_>) -> Result<&Session, PgError> {
        self.log_out().await;
        self.return_administrator();
        let opened = self.open(login).await;
        if opened.as_ref().is_err_and(|error| error.kind == PgErrorKind::TimedOut || is_too_many(error)) {
            self.end_abandoned_logins(login).await;
        }
        Ok(&self.other.insert(opened?).session)
    }

    /// Keeps the retries of a hanging login from filling the server. Errors are ignored, because the next login that hangs or
    /// finds the server full tries again.
    async fn end_abandoned_logins(&mut self, failed: &Login<'_>) {
        if let Ok(session) = self.administrator().await {
            let _ = session.end_abandoned_logins(failed).await;
        }
        self.return_administrator();
    }

    fn return_administrator(&mut self) {
        let admin = self.administrator.take().filter(|admin| !admin.session.is_closed());
        self.pool.state.lock().idle.extend(admin);
    }

    /// Logs in. A third session, even the other caller's, may be the one too many for the server. So a connection limit
    /// counts only if it also refuses a login without a third.
    ///
    /// A second session is not given up for that. On a full server another client would take its place, and a revocation
    /// could not get it back.
    async fn open(&self, login: &Login<'_>) -> Result<PooledSession, PgError> {
        let is_crowded = self.pool.state.lock().is_crowded;
        if !is_crowded {
            let limit = if login.user == self.access.user { MAX_CONNECTIONS } else { MAX_SESSIONS };
            match self.open_within(limit, login).await {
                Err(error) if is_too_many(&error) => self.pool.state.lock().is_crowded = true,
                opened => return opened,
            }
        }
        self.open_within(MAX_CONNECTIONS, login).await
    }

    async fn open_within(&self, limit: usize, login: &Login<'_>) -> Result<PooledSession, PgError> {
        let slot = self.pool.make_room(limit).await;
        let epoch = self.pool.state.lock().epoch;
        let session = Session::open(&self.access.endpoint, login).await?;
        Ok(PooledSession { session, access: self.access.clone(), epoch, slot })
    }
}

/// Whether the server has answered with SQLSTATE 53300.
fn is_too_many(error: &PgError) -> bool {
    matches!(error.kind, PgErrorKind::Full | PgErrorKind::ConnectionLimit)
}

impl Drop for Connection<'_> {
    fn drop(&mut self) {
        self.return_administrator();
    }
}

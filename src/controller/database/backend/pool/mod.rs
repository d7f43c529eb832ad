//! A connection pool for one PostgreSQL server. It has two ordinary permits, and a *reserve* for short and urgent work.
//!
//! `run::queue` says who gets which permit, and [`sessions`] how the sessions are kept. A caller uses one
//! session at a time. While it tests a login, its administrator's session is idle in the pool, where the others can use it.

pub(super) mod admin_login;
mod connection;
mod lock_waiters;
mod sessions;
mod slots;

use std::collections::HashSet;
use std::sync::Arc;

use parking_lot::Mutex;

use self::admin_login::Access;
pub(super) use self::connection::Connection;
use self::sessions::Sessions;
use super::Unusable;
use crate::api::conditions::InstanceReason;
use crate::cluster::fair::{FairSemaphore, Permit};
use crate::controller::database::ownership;
use crate::controller::database::server::{ServerInfo, ServerStart};
use crate::objects::Instance;

const ORDINARY_PERMITS: usize = 2;
/// The name of the queue in which server inspections wait for a connection. Most queues are named after namespaces. The
/// slash ensures that this name cannot collide with them.
const INSPECTIONS: &str = "/inspections";
/// The queue for the tests of delivered logins. They share one, so that they cannot crowd the reserve.
pub(super) const LOGIN_TESTS: &str = "/login-tests";

/// Which permits a caller may take.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Priority {
    Ordinary,
    /// An ordinary permit or the reserve, whichever is free first.
    Urgent,
}

struct PoolPermit<'a> {
    _permit: Permit<'a>,
    is_reserve: bool,
}

/// The connections to one server. They are handed out round-robin between the namespaces that are waiting.
pub(super) struct Pool {
    ordinary: FairSemaphore,
    reserve: FairSemaphore,
    sessions: Sessions,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The endpoint and administrator credentials that were last read for this server.
    access: Option<Arc<Access>>,
    /// The UID of the Instance that was last inspected.
    instance_uid: String,
    /// The error of the last inspection. Waiting callers fail with it at once, instead of timing out one by one.
    error: Option<String>,
    /// Whether the last inspection has failed with `ServerUnreachable`.
    is_unreachable: bool,
    /// The message of the last inspection, if it has found the server full and only one session left.
    full_server: Option<String>,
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

impl Default for Pool {
    fn default() -> Self {
        Self {
            ordinary: FairSemaphore::new(ORDINARY_PERMITS),
            reserve: FairSemaphore::new(1),
            sessions: Sessions::default(),
            state: Mutex::default(),
        }
    }
}

impl Pool {
    /// Waits for a connection in the queue of `namespace`. Fails if the server was not inspected yet, or its last inspection
    /// failed.
    pub(super) async fn connection(
        &self,
        instance: &Instance,
        namespace: &str,
        priority: Priority,
    ) -> Result<Connection<'_>, String> {
        let permit = self.acquire_permit(namespace, priority).await;
        let access = match &*self.state.lock() {
            State { error: Some(error), .. } => return Err(error.clone()),
            State { access: Some(access), instance_uid, .. } if *instance_uid == instance.metadata.uid => {
                access.clone()
            }
            _ => return Err("the server has not been inspected yet".to_owned()),
        };
        Ok(Connection::new(self, permit, access))
    }

    /// Waits for a connection to inspect the server. Unlike [`Self::connection`], this works after a failed inspection.
    pub(super) async fn connection_to_inspect(&self, access: Arc<Access>) -> Connection<'_> {
        Connection::new(self, self.acquire_permit(INSPECTIONS, Priority::Urgent).await, access)
    }

    /// Like [`Self::connection`], but also tries a server that the last inspection could not reach. After any other failure, the
    /// credential may have been refused or withdrawn, and is not used.
    pub(super) async fn connection_after_outage(
        &self,
        instance: &Instance,
        queue: &str,
    ) -> Option<Connection<'_>> {
        let permit = self.acquire_permit(queue, Priority::Ordinary).await;
        let state = self.state.lock();
        if state.instance_uid != instance.metadata.uid || (state.error.is_some() && !state.is_unreachable) {
            return None;
        }
        Some(Connection::new(self, permit, state.access.clone()?))
    }

    /// Waits in `queue` for a permit to use a connection. An urgent caller takes the reserved permit if no ordinary one is
    /// free first.
    async fn acquire_permit(&self, queue: &str, priority: Priority) -> PoolPermit<'_> {
        let (permit, is_reserve) = tokio::select! {
            biased;
            permit = self.ordinary.acquire(queue) => (permit, false),
            permit = self.reserve.acquire(queue), if priority == Priority::Urgent => (permit, true),
        };
        PoolPermit { _permit: permit, is_reserve }
    }

    /// Records the result of a server inspection. After a failed one, the pool refuses connections, unless access can still
    /// be revoked: when the server `is_full`, or the admin role only lacks a privilege.
    pub(super) fn record_inspection(
        &self,
        instance: &Instance,
        access: Option<Arc<Access>>,
        result: &Result<ServerInfo, Unusable>,
        is_full: bool,
    ) {
        let mut state = self.state.lock();
        state.instance_uid.clone_from(&instance.metadata.uid);
        state.access = access.or(state.access.take());

        state.error = None;
        state.is_unreachable =
            result.as_ref().is_err_and(|unusable| unusable.reason == InstanceReason::ServerUnreachable);
        state.full_server = None;
        if let Err(unusable) = result {
            if is_full {
                state.full_server = Some(unusable.message.clone());
            } else if !unusable.can_end_access() {
                state.error = Some(unusable.message.clone());
            }
        }

        let Ok(info) = result else { return };
        self.sessions.reset_limit_reached();
        state.marked_uids = ownership::marked_uids(info);
        if info.started_at != state.started_at {
            state.started_at.clone_from(&info.started_at);
            // A restart may be a restore, which brings back the owner passwords that rotations have removed. Forget those
            // removals, so that they are repeated.
            state.cleared_owners.clear();
        }
    }

    /// When the server started, as of the last successful inspection. An equal time proves that a server is this one. Another
    /// time proves nothing, as for a standby, because this server may have restarted since.
    pub(super) fn last_start(&self) -> Option<ServerStart> {
        let started_at = self.state.lock().started_at.clone();
        (!started_at.is_empty()).then_some(ServerStart { started_at, is_writable: false })
    }

    /// Whether the last inspection has failed with `ServerUnreachable`.
    pub(super) fn is_unreachable(&self) -> bool {
        self.state.lock().is_unreachable
    }

    /// The message of the last inspection, if it has found the server full and only one session left.
    pub(super) fn full_server(&self) -> Option<String> {
        self.state.lock().full_server.clone()
    }

    /// The UIDs of Databases that the last inspection found in the comments of the server's roles.
    pub(super) fn marked_uids(&self) -> HashSet<String> {
        self.state.lock().marked_uids.clone()
    }

    /// Whether the Database `uid`, which a role's comment names, is known to be deleted.
    pub(super) fn is_orphaned(&self, uid: &str) -> bool {
        self.state.lock().orphaned_uids.contains(uid)
    }

    /// Caches the UIDs that roles' comments name, but whose Databases are deleted.
    pub(super) fn record_orphaned(&self, uids: HashSet<String>) {
        self.state.lock().orphaned_uids = uids;
    }

    /// Whether Covenant has removed the password of this Database's unused owner role since the server last started.
    pub(super) fn has_cleared_owner(&self, uid: &str) -> bool {
        self.state.lock().cleared_owners.contains(uid)
    }

    /// Remembers that the password of this Database's unused owner role was removed, so that later checks need not repeat
    /// that.
    pub(super) fn record_cleared_owner(&self, uid: &str) {
        self.state.lock().cleared_owners.insert(uid.to_owned());
    }

    /// The endpoint and administrator credentials that were last read for this server.
    pub(super) fn access(&self) -> Option<Arc<Access>> {
        self.state.lock().access.clone()
    }
}

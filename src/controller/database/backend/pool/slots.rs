//! Counts the connection slots that Covenant takes on one server, from before a login until its session is closed.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::Notify;

/// What a slot is used for. The address is that of the server.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Usage {
    /// A login that may still be refused.
    LoggingIn,
    /// A session of the administrator that goes back to the pool.
    Pooled(SocketAddr),
    /// A session that is closed after one use, or is being closed.
    Temporary(SocketAddr),
}

#[derive(Default)]
pub(super) struct Slots {
    state: Mutex<State>,
    /// Signals that a slot has changed, or that its session has become idle.
    pub(super) changed: Notify,
}

#[derive(Default)]
struct State {
    taken: BTreeMap<u64, Usage>,
    last_id: u64,
    closed: u64,
}

/// Dropping a slot frees it, so an abandoned login stops counting too.
pub(super) struct Slot {
    slots: Arc<Slots>,
    id: u64,
}

impl Slots {
    /// Counts one more connection to the server, for a login that is about to begin. Dropping the returned slot ends that.
    pub(super) fn take(self: &Arc<Self>) -> Slot {
        let mut state = self.state.lock();
        state.last_id += 1;
        let id = state.last_id;
        state.taken.insert(id, Usage::LoggingIn);
        Slot { slots: self.clone(), id }
    }

    pub(super) fn taken(&self) -> usize {
        self.state.lock().taken.len()
    }

    pub(super) fn pooled(&self) -> usize {
        self.count(|usage| matches!(usage, Usage::Pooled(_)))
    }

    pub(super) fn logins(&self) -> usize {
        self.count(|usage| usage == Usage::LoggingIn)
    }

    pub(super) fn sessions_at(&self, peer: SocketAddr) -> usize {
        self.count(|usage| usage == Usage::Pooled(peer) || usage == Usage::Temporary(peer))
    }

    /// How many sessions have been closed so far. Refused logins do not count.
    pub(super) fn closed(&self) -> u64 {
        self.state.lock().closed
    }

    /// Waits until the logins that are running now have their answer.
    pub(super) async fn wait_for_logins(&self) {
        let last_id = self.state.lock().last_id;
        loop {
            let changed = self.changed.notified();
            if self.state.lock().taken.range(..=last_id).all(|(_, usage)| *usage != Usage::LoggingIn) {
                return;
            }
            changed.await;
        }
    }

    fn count(&self, is_counted: impl Fn(Usage) -> bool) -> usize {
        self.state.lock().taken.values().filter(|usage| is_counted(**usage)).count()
    }
}

impl Slot {
    pub(super) fn set(&self, usage: Usage) {
        self.slots.state.lock().taken.insert(self.id, usage);
        self.slots.changed.notify_waiters();
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        let mut state = self.slots.state.lock();
        if state.taken.remove(&self.id) != Some(Usage::LoggingIn) {
            state.closed += 1;
        }
        self.slots.changed.notify_waiters();
    }
}

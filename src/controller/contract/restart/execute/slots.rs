//! Limits how many contracts restart a workload at a time. A contract needs a *slot* to restart one. Waiting contracts get
//! slots in FIFO order, and are then enqueued.
//!
//! A contract's status shows whether it holds a slot. So after startup, no slot is granted until every contract has been
//! read.

use std::collections::{HashSet, VecDeque};

use futures::channel::mpsc::UnboundedSender;
use parking_lot::Mutex;

use crate::controller::ObjectName;

/// A channel that adds a contract to the work queue.
pub(crate) type Waker = UnboundedSender<ObjectName>;

pub(crate) struct Slots {
    limit: usize,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// How many SecretContract watches have not finished their initial list yet.
    unlisted: usize,
    unread: HashSet<ObjectName>,
    holders: HashSet<ObjectName>,
    waiting: VecDeque<(ObjectName, Waker)>,
}

impl Slots {
    /// `lists` is the number of SecretContract watches: one for each watched namespace, or one for the whole cluster.
    pub(crate) fn new(limit: usize, lists: usize) -> Self {
        Self { limit, state: Mutex::new(State { unlisted: lists, ..State::default() }) }
    }

    /// Registers a contract that was found at startup. All restarts wait until [`Self::read`] is called for it, because its
    /// status may show a running restart that counts against the limit.
    pub(crate) fn expect(&self, contract: &ObjectName) {
        self.change(|state| {
            state.unread.insert(contract.clone());
        });
    }

    /// Records that one SecretContract watch has finished its initial list.
    pub(crate) fn listed(&self) {
        self.change(|state| state.unlisted = state.unlisted.saturating_sub(1));
    }

    /// Records that the contract was read. `has_slot` says whether its status shows a restart that counts against the limit
    /// on concurrent restarts.
    pub(crate) fn read(&self, contract: &ObjectName, has_slot: bool) {
        self.change(|state| {
            state.unread.remove(contract);
            if has_slot {
                state.holders.insert(contract.clone());
            }
        });
    }

    /// Requests a slot (permission to restart a workload) for the contract, and returns whether it has one now. If not,
    /// `waker` enqueues the contract when its turn comes.
    pub(crate) fn acquire(&self, contract: &ObjectName, waker: &Waker) -> bool {
        self.change(|state| {
            if !state.holders.contains(contract)
                && state.waiting.iter().all(|(waiting, _)| waiting != contract)
            {
                state.waiting.push_back((contract.clone(), waker.clone()));
            }
        });
        self.state.lock().holders.contains(contract)
    }

    /// Gives up the contract's slot (its permission to restart a workload), or its place in the queue for one.
    pub(crate) fn release(&self, contract: &ObjectName) {
        self.change(|state| {
            state.unread.remove(contract);
            state.holders.remove(contract);
            state.waiting.retain(|(waiting, _)| waiting != contract);
        });
    }

    fn change(&self, change: impl FnOnce(&mut State)) {
        let mut state = self.state.lock();
        change(&mut state);
        while state.unlisted == 0
            && state.unread.is_empty()
            && state.holders.len() < self.limit
            && let Some((contract, waker)) = state.waiting.pop_front()
        {
            state.holders.insert(contract.clone());
            // Ignore a send error, which only happens during shutdown.
            let _ = waker.unbounded_send(contract);
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::{FutureExt as _, StreamExt as _};

    use super::*;

    #[test]
    fn slots_survive_a_restart_and_are_granted_in_order() {
        let [old, first, second, third] = ["old", "1", "2", "3"].map(|name| ObjectName::new("", name));
        let (waker, mut due) = futures::channel::mpsc::unbounded();
        let mut requeued = || due.next().now_or_never().flatten();
        let slots = Slots::new(2, 1);
        assert!(!slots.acquire(&first, &waker), "the list is not complete");
        slots.expect(&old);
        slots.listed();
        for contract in [&second, &third, &first] {
            assert!(!slots.acquire(contract, &waker), "one contract was not read");
        }
        slots.read(&old, true);
        assert_eq!((requeued(), requeued()), (Some(first.clone()), None));
        assert!(slots.acquire(&first, &waker) && !slots.acquire(&third, &waker));
        slots.release(&old);
        assert_eq!((requeued(), requeued()), (Some(second), None));
    }
}

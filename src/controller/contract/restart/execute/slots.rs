//! Limits how many contracts restart a workload at a time. A contract needs a *slot* to restart one. Waiting contracts get
//! slots in FIFO order, and are then enqueued.
//!
//! A stuck restart keeps its slot, which must not keep other Pods locked out. So a revocation goes before all who wait, and only
//! running restarts count against it. The *extra* slot that it gets in this way serves only revocations.
//!
//! A contract's status shows whether it holds a slot. So after startup, no slot is granted until every contract has been
//! read.

use std::collections::{HashMap, HashSet, VecDeque};

use futures::channel::mpsc::UnboundedSender;
use jiff::Timestamp;
use parking_lot::Mutex;

use crate::api::secret_contract::{Content, RestartState, SecretContractStatus, WorkloadStatus};
use crate::controller::contract::restart::progress;
use crate::objects::ObjectName;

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
    holders: HashMap<ObjectName, Slot>,
    waiting: VecDeque<Waiter>,
}

/// What a contract needs a slot for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    /// An ordinary restart.
    Change,
    /// An ordinary restart, while an unfinished one of the same contract counts against the limit already.
    Repair,
    /// The replacement of a revoked password.
    Revocation,
}

struct Waiter {
    contract: ObjectName,
    purpose: Purpose,
    waker: Waker,
}

#[derive(Clone, Copy, Default)]
pub(crate) struct Slot {
    is_extra: bool,
    /// Whether the contract's status shows a running restart.
    is_running: bool,
    /// Whether the contract may be about to begin one.
    is_starting: bool,
}

pub(super) fn is_running(workloads: &[WorkloadStatus]) -> bool {
    workloads.iter().filter_map(|workload| workload.restart).any(|it| it.state == RestartState::Running)
}

impl Slot {
    /// The slot that a stored status shows. It does not say how a revocation got its slot, so that counts as extra.
    pub(crate) fn of_status(status: &SecretContractStatus, now: Timestamp) -> Option<Self> {
        progress::slot_until(&status.workloads, now)?;
        let revocation = status.content.as_ref().and_then(Content::last_revocation);
        let restarts = status.workloads.iter().filter_map(|workload| workload.restart);
        let is_extra =
            restarts.filter(|it| it.state.is_unfinished()).all(|it| Some(it.for_change) == revocation);
        Some(Self { is_extra, is_running: is_running(&status.workloads), is_starting: false })
    }

    const fn is_active(self) -> bool {
        self.is_running || self.is_starting
    }
}

impl State {
    /// The place in the queue of the contract that can have a slot now.
    fn next(&self, limit: usize) -> Option<usize> {
        if self.unlisted > 0 || !self.unread.is_empty() || self.waiting.is_empty() {
            return None;
        }

        let first = |purpose| self.waiting.iter().position(|waiter| waiter.purpose == purpose);
        if self.holders.values().filter(|slot| slot.is_active()).count() < limit
            && let Some(place) = first(Purpose::Revocation)
        {
            return Some(place);
        }
        // Extra slots do not count here, or their holders would wait for each other.
        if self.holders.values().filter(|slot| !slot.is_extra).count() < limit
            && let Some(place) = first(Purpose::Repair)
        {
            return Some(place);
        }
        (self.holders.len() < limit).then_some(0)
    }

    fn leave_queue(&mut self, contract: &ObjectName) {
        self.waiting.retain(|waiter| waiter.contract != *contract);
    }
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

    /// Records that the contract was read, with the slot that its status shows.
    pub(crate) fn read(&self, contract: &ObjectName, stored: Option<Slot>) {
        self.change(|state| {
            state.unread.remove(contract);
            if let Some(slot) = stored {
                state.holders.entry(contract.clone()).or_insert(slot);
            }
        });
    }

    /// Requests a slot (permission to restart a workload) for the contract, and returns whether it has one now. If not,
    /// `waker` enqueues the contract when its turn comes.
    pub(super) fn acquire(&self, contract: &ObjectName, purpose: Purpose, waker: &Waker) -> bool {
        self.change(|state| {
            if let Some(slot) = state.holders.get_mut(contract) {
                slot.is_starting = !slot.is_extra || (purpose == Purpose::Revocation && slot.is_active());
                if slot.is_starting {
                    state.leave_queue(contract);
                    return;
                }
                if purpose == Purpose::Change {
                    state.holders.remove(contract);
                }
            }

            match state.waiting.iter_mut().find(|waiter| waiter.contract == *contract) {
                Some(waiter) => waiter.purpose = purpose,
                None => state.waiting.push_back(Waiter {
                    contract: contract.clone(),
                    purpose,
                    waker: waker.clone(),
                }),
            }
        });
        self.state.lock().holders.get(contract).is_some_and(|slot| slot.is_starting)
    }

    /// Records whether the contract's new status has a running restart, and whether one was due.
    pub(super) fn update(&self, contract: &ObjectName, is_running: bool, is_due: bool) {
        self.change(|state| {
            if let Some(slot) = state.holders.get_mut(contract) {
                slot.is_running = is_running;
                slot.is_starting &= is_due;
            }
            if !is_due {
                state.leave_queue(contract);
            }
        });
    }

    /// Gives up the contract's slot (its permission to restart a workload), or its place in the queue for one.
    pub(crate) fn release(&self, contract: &ObjectName) {
        self.change(|state| {
            state.unread.remove(contract);
            state.holders.remove(contract);
            state.leave_queue(contract);
        });
    }

    fn change(&self, change: impl FnOnce(&mut State)) {
        let mut state = self.state.lock();
        change(&mut state);
        while let Some(place) = state.next(self.limit)
            && let Some(Waiter { contract, purpose, waker }) = state.waiting.remove(place)
        {
            let is_extra = purpose == Purpose::Revocation && (place > 0 || state.holders.len() >= self.limit);
            let slot = state.holders.entry(contract.clone()).or_default();
            slot.is_extra = is_extra;
            slot.is_starting = true;
            // Ignore a send error, which only happens during shutdown.
            let _ = waker.unbounded_send(contract);
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::{FutureExt as _, StreamExt as _};

    use super::Purpose::{Change, Repair, Revocation};
    use super::*;
    use crate::api::secret_contract::Restart;

    #[test]
    fn slots_survive_a_restart_and_are_granted_in_order() {
        let [old, first, second, third] = ["old", "1", "2", "3"].map(|name| ObjectName::new("", name));
        let (waker, mut due) = futures::channel::mpsc::unbounded();
        let mut requeued = || due.next().now_or_never().flatten();
        let slots = Slots::new(2, 1);

        assert!(!slots.acquire(&first, Change, &waker), "the list is not complete");
        slots.expect(&old);
        slots.listed();
        for contract in [&second, &third, &first] {
            assert!(!slots.acquire(contract, Change, &waker), "one contract was not read");
        }

        slots.read(&old, Some(Slot::default()));
        assert_eq!((requeued(), requeued()), (Some(first.clone()), None));
        assert!(slots.acquire(&first, Change, &waker));
        assert!(!slots.acquire(&third, Change, &waker));

        slots.release(&old);
        assert_eq!((requeued(), requeued()), (Some(second), None));
    }

    #[test]
    fn a_revocation_goes_first_and_waits_only_for_running_restarts() {
        let [stuck, ordinary, first, second] =
            ["stuck", "ordinary", "1", "2"].map(|name| ObjectName::new("", name));
        let (waker, mut due) = futures::channel::mpsc::unbounded();
        let mut requeued = || -> Vec<String> {
            std::iter::from_fn(|| due.next().now_or_never().flatten()).map(|it: ObjectName| it.name).collect()
        };
        assert!(!Slots::new(0, 0).acquire(&first, Revocation, &waker), "zero pauses all");
        let slots = Slots::new(1, 0);
        slots.read(&stuck, Some(Slot { is_running: true, ..Slot::default() }));
        for (contract, purpose) in
            [(&ordinary, Change), (&first, Change), (&first, Revocation), (&second, Revocation)]
        {
            assert!(!slots.acquire(contract, purpose, &waker));
        }
        slots.update(&stuck, false, false);
        assert_eq!(requeued(), ["1"]);
        assert!(slots.acquire(&first, Revocation, &waker));
        slots.update(&first, true, true);
        assert!(!slots.acquire(&first, Repair, &waker), "the slot serves no ordinary restart");
        assert!(!slots.acquire(&second, Revocation, &waker), "the first is running");

        slots.update(&first, false, false);
        assert_eq!(requeued(), ["2"]);
        assert!(!slots.acquire(&first, Revocation, &waker), "the second is starting");
        assert!(slots.acquire(&stuck, Repair, &waker), "it has kept its slot");
        slots.release(&first);
        slots.release(&stuck);
        assert!(!slots.acquire(&second, Change, &waker), "it goes to the end of the queue");
        assert_eq!(requeued(), ["ordinary"]);
    }

    #[test]
    fn a_new_leader_tells_extra_slots_from_others_and_their_holders_do_not_wait_for_each_other() {
        let now = Timestamp::UNIX_EPOCH;
        let [ordinary, first, second] = ["ordinary", "1", "2"].map(|name| ObjectName::new("", name));
        let (waker, _due) = futures::channel::mpsc::unbounded();
        let slots = Slots::new(1, 0);

        for (contract, replaced_revoked_time) in
            [(&ordinary, None), (&first, Some(now)), (&second, Some(now))]
        {
            let restart = Some(Restart { state: RestartState::Stuck, for_change: now, ..Restart::default() });
            let status = SecretContractStatus {
                content: Some(Content { replaced_revoked_time, ..Content::default() }),
                workloads: vec![WorkloadStatus { restart, ..WorkloadStatus::default() }],
                ..SecretContractStatus::default()
            };
            slots.read(contract, Slot::of_status(&status, now));
        }

        assert_eq!([&first, &ordinary].map(|it| slots.acquire(it, Repair, &waker)), [false, true]);
        slots.release(&ordinary);
        assert_eq!([&first, &second].map(|it| slots.acquire(it, Repair, &waker)), [true, false]);
    }
}

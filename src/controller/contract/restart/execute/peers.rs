//! Shares the blocks and unfinished restarts of contracts with their *peers*: the other contracts that list the same workload.
//!
//! A peer's last result can be stale, or missing after startup. So a contract whose restart is due first has its peers
//! evaluated again. A peer answers whatever its own state is, which is why contracts cannot wait for each other forever.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Instant;

use parking_lot::Mutex;

use super::Waker;
use crate::api::secret_contract::{Block, WorkloadStatus};
use crate::controller::contract::references::{References, Referent};
use crate::objects::ObjectName;

/// The blocks of the contracts of one watch. A contract that neither blocks nor restarts anything takes no memory here.
pub(crate) struct Peers {
    pub(super) references: Arc<References>,
    pub(super) waker: Waker,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    is_listed: bool,
    /// The contracts that are new or edited. Until they are read, they may list any workload of their namespace.
    unread: BTreeSet<ObjectName>,
    blocks: BTreeMap<ObjectName, Vec<(Referent, Block)>>,
    /// The workloads whose restart is running or stuck.
    restarts: BTreeMap<ObjectName, Vec<Referent>>,
    /// The workloads for which a read has failed for now, so that the contract may lack a block.
    unchecked: BTreeMap<ObjectName, Vec<Referent>>,
    /// The contracts whose restart is due, and waits for their peers.
    requests: BTreeMap<ObjectName, Request>,
}

struct Request {
    workload: Referent,
    /// When the peers were enqueued. Only a reconcile that began later counts as an answer.
    time: Instant,
    unanswered: BTreeSet<ObjectName>,
    last_answer: Instant,
}

impl Peers {
    pub(crate) fn new(references: Arc<References>, waker: Waker) -> Self {
        Self { references, waker, state: Mutex::default() }
    }

    /// Records that the watch has finished its initial list of contracts.
    pub(crate) fn listed(&self) {
        self.state.lock().is_listed = true;
    }

    pub(super) fn is_listed(&self) -> bool {
        self.state.lock().is_listed
    }

    /// Registers a contract that is new or edited.
    pub(crate) fn expect(&self, contract: &ObjectName) {
        self.state.lock().unread.insert(contract.clone());
    }

    /// Records that the index of references has the contract's workloads.
    pub(crate) fn read(&self, contract: &ObjectName) {
        self.state.lock().unread.remove(contract);
    }

    /// The blocks of the peers of `contract` for one workload, each with the peer's name.
    pub(super) fn blocks(&self, contract: &ObjectName, workload: &Referent) -> Vec<(String, Block)> {
        let peers = self.of(contract, workload);
        let state = self.state.lock();
        let block = |peer: ObjectName| {
            let (_, block) = state.blocks.get(&peer)?.iter().find(|(blocked, _)| blocked == workload)?;
            Some((peer.name, block.clone()))
        };
        peers.into_iter().filter_map(block).collect()
    }

    /// Whether a peer of `contract` has an unfinished restart of the workload.
    pub(super) fn are_restarting(&self, contract: &ObjectName, workload: &Referent) -> bool {
        let peers = self.of(contract, workload);
        let state = self.state.lock();
        peers.iter().filter_map(|peer| state.restarts.get(peer)).any(|restarts| restarts.contains(workload))
    }

    /// The name of a peer of `contract` that could not check the workload, because a read has failed for now.
    pub(super) fn unchecked_by(&self, contract: &ObjectName, workload: &Referent) -> Option<String> {
        let peers = self.of(contract, workload);
        let state = self.state.lock();
        let has_failed =
            |peer: &ObjectName| state.unchecked.get(peer).is_some_and(|it| it.contains(workload));
        peers.into_iter().find(has_failed).map(|peer| peer.name)
    }

    /// Stores the workloads that a contract could not check, and enqueues the peers for which that is new.
    pub(crate) fn publish_unchecked(&self, contract: &ObjectName, workloads: Vec<Referent>) {
        let mut state = self.state.lock();
        let before = state.unchecked.remove(contract).unwrap_or_default();
        if before != workloads {
            for workload in before.iter().chain(&workloads) {
                self.of(contract, workload).into_iter().for_each(|peer| self.wake(peer));
            }
        }
        if !workloads.is_empty() {
            state.unchecked.insert(contract.clone(), workloads);
        }
    }

    /// Stores the unfinished restarts of a contract.
    pub(crate) fn publish_restarts(&self, contract: &ObjectName, workloads: &[WorkloadStatus]) {
        let unfinished = workloads.iter().filter(|it| it.restart.is_some_and(|it| it.state.is_unfinished()));
        let unfinished: Vec<_> = unfinished.map(|it| Referent::new(&it.kind, &it.name)).collect();

        let mut state = self.state.lock();
        for workload in state.restarts.remove(contract).unwrap_or_default() {
            if !unfinished.contains(&workload) {
                self.of(contract, &workload).into_iter().for_each(|peer| self.wake(peer));
            }
        }
        if !unfinished.is_empty() {
            state.restarts.insert(contract.clone(), unfinished);
        }
    }

    /// Stores the blocks and restarts from a reconcile that began at `begun`, and enqueues the peers that wait for them.
    pub(crate) fn publish(&self, contract: &ObjectName, workloads: &[WorkloadStatus], begun: Instant) {
        self.publish_restarts(contract, workloads);
        let mut blocks: Vec<(Referent, Block)> = workloads
            .iter()
            .filter_map(|workload| {
                let block = workload.block.clone()?;
                Some((Referent::new(&workload.kind, &workload.name), block))
            })
            .collect();

        let mut state = self.state.lock();
        let before = state.blocks.remove(contract).unwrap_or_default();
        if before != blocks {
            for (workload, _) in before.iter().chain(&blocks) {
                self.of(contract, workload).into_iter().for_each(|peer| self.wake(peer));
            }
        }
        if !blocks.is_empty() {
            // Release the spare capacity, because thousands of contracts can be broken at once.
            blocks.shrink_to_fit();
            state.blocks.insert(contract.clone(), blocks);
        }

        for (waiting, request) in &mut state.requests {
            if request.time <= begun && request.unanswered.remove(contract) {
                request.last_answer = Instant::now();
                self.wake(waiting.clone());
            }
        }
    }

    /// Removes a deleted contract.
    pub(crate) fn forget(&self, contract: &ObjectName) {
        self.read(contract);
        self.cancel(contract);
        self.publish_unchecked(contract, Vec::new());
        self.publish(contract, &[], Instant::now());
    }

    /// Whether the reconcile that began at `begun` has planned with fresh blocks of all peers for this workload. If not,
    /// the peers are enqueued, and their answers enqueue `contract`.
    pub(super) fn confirm(&self, contract: &ObjectName, workload: Referent, begun: Instant) -> bool {
        let mut state = self.state.lock();
        if let Some(request) = state.requests.get(contract).filter(|request| request.workload == workload) {
            let is_answered = request.unanswered.is_empty() && request.last_answer <= begun;
            if is_answered {
                state.requests.remove(contract);
            }
            return is_answered;
        }

        state.requests.remove(contract);
        let unread = state.unread.iter().filter(|it| it.namespace == contract.namespace && *it != contract);
        let unanswered: BTreeSet<ObjectName> = unread.cloned().chain(self.of(contract, &workload)).collect();
        if unanswered.is_empty() {
            return true;
        }

        let time = Instant::now();
        for peer in &unanswered {
            self.wake(peer.clone());
        }
        state.requests.insert(contract.clone(), Request { workload, time, unanswered, last_answer: time });
        false
    }

    /// Drops the answers for a contract whose restart is no longer due.
    pub(super) fn cancel(&self, contract: &ObjectName) {
        self.state.lock().requests.remove(contract);
    }

    fn of(&self, contract: &ObjectName, workload: &Referent) -> Vec<ObjectName> {
        let mut peers = self.references.contracts(&contract.namespace, workload.clone());
        peers.retain(|peer| peer != contract);
        peers
    }

    fn wake(&self, contract: ObjectName) {
        // Ignore a send error, which only happens during shutdown.
        let _ = self.waker.unbounded_send(contract);
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use futures::{FutureExt as _, StreamExt as _};

    use super::*;
    use crate::api::secret_contract::{Restart, RestartState};

    #[test]
    fn a_restart_waits_for_a_fresh_evaluation_of_each_peer() {
        let [db, mail, new] = ["db", "mail", "new"].map(|name| ObjectName::new("shop", name));
        let web = || Referent::new("Deployment", "web");
        let references = Arc::new(References::default());
        let (waker, mut due) = futures::channel::mpsc::unbounded();
        let mut enqueued = || -> Vec<String> {
            std::iter::from_fn(|| due.next().now_or_never().flatten()).map(|it: ObjectName| it.name).collect()
        };
        let peers = Peers::new(references.clone(), waker);
        let earlier = Instant::now().checked_sub(Duration::from_secs(1)).unwrap();
        references.set(&db, BTreeSet::from([web()]));
        peers.expect(&ObjectName::new("elsewhere", "new"));
        assert!(peers.confirm(&db, web(), Instant::now()), "it has no peers");

        references.set(&mail, BTreeSet::from([web()]));
        peers.expect(&new);
        assert!(!peers.confirm(&db, web(), Instant::now()));
        assert_eq!(enqueued(), ["mail", "new"]);
        peers.forget(&new);
        peers.publish(&mail, &[], earlier);
        assert!(!peers.confirm(&db, web(), Instant::now()), "mail was read before the request");
        assert_eq!(enqueued(), ["db"]);
        peers.publish(&mail, &[], Instant::now());
        assert!(!peers.confirm(&db, web(), earlier), "db has planned before the answer");
        assert_eq!(enqueued(), ["db"]);
        assert!(peers.confirm(&db, web(), Instant::now()));
        assert!(!peers.confirm(&db, web(), Instant::now()), "the next restart asks again");
    }

    /// A stuck restart counts too, or the peer would go on to restart its later workloads.
    #[test]
    fn a_peer_knows_of_a_restart_while_it_is_running_or_stuck() {
        let [db, mail] = ["db", "mail"].map(|name| ObjectName::new("shop", name));
        let web = Referent::new("Deployment", "web");
        let references = Arc::new(References::default());
        references.set(&db, BTreeSet::from([web.clone()]));
        references.set(&mail, BTreeSet::from([web.clone()]));
        let (waker, _due) = futures::channel::mpsc::unbounded();
        let peers = Peers::new(references, waker);

        for (state, is_unfinished) in [
            (RestartState::Running, true),
            (RestartState::Reverted, false),
            (RestartState::Stuck, true),
            (RestartState::Done, false),
        ] {
            let workload = WorkloadStatus {
                kind: web.kind.clone(),
                name: web.name.clone(),
                restart: Some(Restart { state, ..Restart::default() }),
                ..WorkloadStatus::default()
            };

            peers.publish(&db, &[workload], Instant::now());
            assert_eq!(peers.are_restarting(&mail, &web), is_unfinished, "{state:?}");
        }
    }
}

//! Replays the history, and checks each restart and each status against promises 1, 2, 4 and 5.
//!
//! A status says which contract has restarted a workload, when it decided that, and on which version of its Secret. Whether
//! the decision was right follows from the test's own writes, and from what the Pods have read.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use super::super::common::{Kind, Name, is_clearly_before};
use super::super::history::Event;
use super::super::scene::{Change, Restart, Rollout, Scene, Status};
use super::diary::{Certainty, Diary};
use super::readings::{FakeKubelet, Reading};
use super::world::{Contract, KEYS, Setting, Workload};

const NO_FAULT: &str = "promise 1 (no restart onto a fault that Covenant can see)";
const HELD_BACK: &str = "promise 2 (a restart holds back the workloads after it)";
const ONCE: &str = "promise 4 (one change restarts a workload at most once)";
const AT_ONCE: &str = "promise 4 (at most --restarts-at-once contracts restart workloads)";
const CURRENT: &str = "promise 5 (PodsCurrent is True only if no Pod is outdated)";

/// Returns the number of restarts, or the first broken promise.
pub fn check(events: &[Event], diary: &Diary, kubelet: &FakeKubelet) -> Result<usize, String> {
    let mut replay = Replay {
        diary,
        kubelet,
        scene: Scene::default(),
        decisions: BTreeMap::new(),
        delivered: BTreeMap::new(),
        unfinished: Vec::new(),
        stuck_until: None,
        extra: BTreeSet::new(),
        restarts: 0,
    };
    for event in events {
        replay.take(event).map_err(|broken| format!("{broken}, at {:.1}", event.time))?;
    }
    Ok(replay.restarts)
}

/// A contract's decision to restart a workload.
#[derive(Clone, Copy)]
struct Decision<'a> {
    contract: &'a Contract,
    workload: Name,
    restart: Restart,
    /// The first view with the version of the Secret that the contract had read.
    view: usize,
    /// When the test saw the patch.
    sent: Option<Timestamp>,
}

impl Decision<'_> {
    fn earliest_deadline(&self) -> Timestamp {
        self.restart.start_time + Kind::of(self.workload).deadline()
    }
}

struct Replay<'a> {
    diary: &'a Diary,
    kubelet: &'a FakeKubelet,
    scene: Scene,
    /// The last decision of each contract for each workload.
    decisions: BTreeMap<(Name, Name), Decision<'a>>,
    /// The view for which each contract has last restarted each workload.
    delivered: BTreeMap<(Name, Name), usize>,
    /// The restarts whose workload has not been complete since, oldest first.
    unfinished: Vec<Decision<'a>>,
    /// The last time at which a restart may have been stuck.
    stuck_until: Option<Timestamp>,
    /// The contracts whose last restart may be a revocation that has passed a stuck one.
    extra: BTreeSet<Name>,
    restarts: usize,
}

impl<'a> Replay<'a> {
    fn take(&mut self, event: &Event) -> Result<(), String> {
        if self.unfinished.iter().any(|decision| decision.earliest_deadline() <= event.time) {
            self.stuck_until = Some(event.time);
        }
        match &event.change {
            Change::Contract(name, status) => {
                self.record_decisions(name, status);
                self.check_status(name, status)?;
            }
            Change::Workload(name, rollout) => {
                let before = self.scene.rollouts.get(name).copied();
                if let Some(before) = before.filter(|before| before.restarted_for != rollout.restarted_for) {
                    self.check_restart(name, before, *rollout, event.time)?;
                }
                if rollout.is_complete {
                    self.unfinished.retain(|decision| decision.workload != *name);
                }
            }
            Change::Pod(_) | Change::PodGone(_) => {}
        }
        self.scene.apply(event.change.clone());
        Ok(())
    }

    fn record_decisions(&mut self, name: &str, status: &Status) {
        let name = self.diary.contract(0, name).name;
        for (&workload, &restart) in &status.running {
            if self.decisions.get(&(name, workload)).is_none_or(|known| known.restart != restart) {
                let (contract, view) = self.diary.described_by(name, status);
                self.decisions
                    .insert((name, workload), Decision { contract, workload, restart, view, sent: None });
            }
        }
    }

    fn check_status(&self, name: &str, status: &Status) -> Result<(), String> {
        if !status.are_pods_current {
            return Ok(());
        }
        let (contract, view) = self.diary.described_by(name, status);
        let secret = self.diary.secret(view, name);
        let pods = contract.workloads.iter().flat_map(|workload| self.scene.pods_of(workload));
        for reading in pods.filter_map(|pod| self.kubelet.reading(pod)) {
            if let Some(key) = KEYS.into_iter().find(|key| contract.counts(key) && reading.lacks(secret, key))
            {
                return Err(format!(
                    "{CURRENT}: it is True for {name}, but {} has an old {key}",
                    reading.pod
                ));
            }
        }
        Ok(())
    }

    fn check_restart(
        &mut self,
        workload: Name,
        before: Rollout,
        after: Rollout,
        time: Timestamp,
    ) -> Result<(), String> {
        self.restarts += 1;
        let has_sent_it = |decision: &Decision<'_>| {
            decision.workload == workload
                && Some(decision.restart.for_change) == after.restarted_for
                && decision.restart.generation == before.generation
        };
        let senders: Vec<Decision<'a>> = self.decisions.values().copied().filter(has_sent_it).collect();
        let mut result = Err(format!("{ONCE}: no status records the restart of {workload}"));
        // Two contracts can send the same patch at the same time. One good reason is enough then.
        for decision in &senders {
            if !self.may_replace_revoked(decision, before) {
                self.extra.remove(decision.contract.name);
            } else if self.stuck_until >= Some(decision.restart.for_change) {
                self.extra.insert(decision.contract.name);
            }
            result = result.or_else(|_| self.check_decision(decision, before, time));
        }
        if let [decision] = senders[..] {
            self.delivered.insert((decision.contract.name, workload), decision.view);
            self.unfinished.push(Decision { sent: Some(time), ..decision });
        }
        result
    }

    fn check_decision(
        &self,
        decision: &Decision<'a>,
        before: Rollout,
        time: Timestamp,
    ) -> Result<(), String> {
        let is_revoked = self.may_replace_revoked(decision, before);
        let objections = [
            (NO_FAULT, self.visible_fault(decision, before, time)),
            (HELD_BACK, self.holder(decision, is_revoked)),
            (ONCE, self.lack_of_need(decision, before)),
            (AT_ONCE, self.excess(decision, is_revoked)),
        ];
        for (promise, objection) in objections {
            if let Some(objection) = objection {
                let Decision { contract, workload, .. } = decision;
                return Err(format!(
                    "{promise}: {} restarted {workload}, although {objection}",
                    contract.name
                ));
            }
        }
        Ok(())
    }

    fn is_delivered(&self, decision: &Decision<'_>, view: usize) -> bool {
        self.delivered.get(&(decision.contract.name, decision.workload)).is_some_and(|last| *last >= view)
    }

    fn may_replace_revoked(&self, decision: &Decision<'_>, before: Rollout) -> bool {
        self.diary.last_revocation(decision.view, decision.contract.name).is_some_and(|view| {
            let seen = self.diary.views[view].seen;
            !self.is_delivered(decision, view)
                && !before.restarted_for.is_some_and(|time| is_clearly_before(seen, time))
        })
    }

    /// Whether a Pod may have had a revoked password. During a rollout, it may have gone since the controller counted it.
    fn may_be_locked_out(&self, decision: &Decision<'_>, before: Rollout) -> bool {
        self.diary.last_revocation(decision.view, decision.contract.name).is_some_and(|view| {
            let seen = self.diary.views[view].seen;
            let readings = self.kubelet.readings(&self.scene, decision.workload);
            !before.is_complete || readings.iter().any(|reading| !is_clearly_before(seen, reading.started))
        })
    }

    /// A fault that blocks the restart, if every view has one that the decision can be based on.
    fn visible_fault(&self, decision: &Decision<'_>, before: Rollout, time: Timestamp) -> Option<String> {
        let views = &self.diary.views;
        let first = views.iter().rposition(|view| view.visible <= decision.restart.start_time).unwrap_or(0);
        let last = views.iter().rposition(|view| view.begun <= time)?;
        let fault = |view: usize| {
            let mut contracts = views[view].world.contracts_of(decision.workload);
            contracts.find_map(|contract| self.fault(view, contract, decision, before))
        };
        (first.max(decision.view)..=last).map(fault).collect::<Option<Vec<_>>>()?.pop()
    }

    /// The fault in the Secret of `contract` that must block the decision. It follows the table in the manual.
    fn fault(
        &self,
        view: usize,
        contract: &Contract,
        decision: &Decision<'_>,
        before: Rollout,
    ) -> Option<String> {
        let is_revoked = self.may_replace_revoked(decision, before);
        let workload = Workload::named(decision.workload);
        let secret = self.diary.secret(view, contract.name);
        let violations = contract.violations(secret);
        let is_own = contract.name == decision.contract.name;
        if !workload.can_start_with(secret) {
            return Some(format!("new Pods cannot start with Secret {}", secret.name));
        }
        if is_own && !violations.is_empty() && !self.may_be_locked_out(decision, before) {
            return Some(format!("{violations:?} violate the contract"));
        }
        for reading in &self.kubelet.readings(&self.scene, workload.name) {
            for key in KEYS.into_iter().filter(|key| self.predates(reading, view, contract, key)) {
                let is_lost = !contract.lists(key) && workload.takes(secret.name, key);
                let is_emptied = is_lost && secret.value(key) == Some("");
                let is_removed =
                    is_lost && secret.value(key).is_none() && self.is_known_to_have(reading, contract, key);
                let is_unfit = is_emptied || violations.contains(&key);
                if ((is_unfit || is_removed) && !is_revoked) || (is_unfit && is_own) {
                    let name = contract.name;
                    return Some(format!(
                        "{key} is faulty for {name}, and {} has an earlier value",
                        reading.pod
                    ));
                }
            }
        }
        None
    }

    /// Whether a Pod has another value for a key, and started before any stamp that the key's last write can have.
    fn predates(&self, reading: &Reading<'_>, view: usize, contract: &Contract, key: Name) -> bool {
        let written = self.diary.last_write(view, contract.name, key);
        reading.lacks(self.diary.secret(view, contract.name), key)
            && written
                .is_some_and(|written| is_clearly_before(reading.started, self.diary.views[written].begun))
    }

    /// Whether a Pod has a key, and Covenant had seen that key in the Secret when the Pod started.
    fn is_known_to_have(&self, reading: &Reading<'_>, contract: &Contract, key: Name) -> bool {
        let known = self.diary.views.iter().rposition(|view| is_clearly_before(view.seen, reading.started));
        reading.secrets[contract.secret].value(key).is_some()
            && self.diary.secret(known.unwrap_or(0), contract.name).value(key).is_some()
    }

    fn holder(&self, decision: &Decision<'_>, is_revoked: bool) -> Option<String> {
        let mut earlier = decision.contract.workloads.iter().take_while(|name| **name != decision.workload);
        let holds = |other: &Decision<'_>| {
            if other.contract.name != decision.contract.name {
                return !is_revoked
                    && other.sent.is_some_and(|time| is_clearly_before(time, decision.restart.start_time));
            }
            if !is_revoked {
                return true;
            }
            // A revocation passes a restart that has a ready Pod, or is stuck. The restart for an older change may be either.
            other.restart.for_change >= decision.restart.for_change
                && decision.restart.start_time < other.earliest_deadline()
                && !self.has_had_ready_pod(other)
        };
        let holder =
            earlier.find(|name| self.unfinished.iter().any(|it| it.workload == **name && holds(it)))?;
        Some(format!("the restart of {holder} has not finished"))
    }

    /// Whether a Pod of this restart has run with a password that works.
    fn has_had_ready_pod(&self, restart: &Decision<'_>) -> bool {
        let pods = self.scene.pods_of(restart.workload);
        let mut new = pods.filter(|pod| pod.restarted_for >= Some(restart.restart.for_change));
        new.any(|pod| self.kubelet.ready_since(pod).is_some())
    }

    fn lack_of_need(&self, decision: &Decision<'_>, before: Rollout) -> Option<String> {
        if !decision.contract.has(Setting::RestartOnChange) {
            return Some("it lacks restartOnChange".to_owned());
        }
        let change = self.diary.last_change(decision.view, decision.contract.name, Certainty::Possibly);
        let Some(change) = change.filter(|view| !self.is_delivered(decision, *view)) else {
            return Some("its Secret has not changed since the last restart".to_owned());
        };
        let is_new =
            |reading: &Reading<'_>| is_clearly_before(self.diary.views[change].seen, reading.started);
        let readings = self.kubelet.readings(&self.scene, decision.workload);
        if before.is_complete && readings.iter().all(is_new) {
            return Some("all its Pods started after the change".to_owned());
        }
        None
    }

    /// The unfinished restarts of a contract count as one. Only a revocation begins beside a running one.
    fn excess(&self, decision: &Decision<'a>, is_revoked: bool) -> Option<String> {
        let latest: BTreeMap<Name, &Decision<'_>> =
            self.unfinished.iter().chain([decision]).map(|it| (it.workload, it)).collect();
        let mut running: BTreeMap<Name, usize> = BTreeMap::new();
        for other in latest.values().filter(|other| !self.extra.contains(other.contract.name)) {
            let is_running = decision.restart.start_time < other.earliest_deadline();
            let counts_alone = is_running && !is_revoked && other.contract.name == decision.contract.name;
            *running.entry(other.contract.name).or_default() += usize::from(counts_alone);
        }
        let count: usize = running.values().map(|count| (*count).max(1)).sum();
        let limit = self.diary.views[0].world.limits.at_once;
        if count <= limit {
            return None;
        }
        Some(format!("that makes {count} restarts, of {:?}, and the limit is {limit}", latest.keys()))
    }
}

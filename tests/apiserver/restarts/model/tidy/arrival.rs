//! Promise 3: every change arrives, unless a fault blocks it, another restart holds it back, or the new Pods fail.

use std::collections::BTreeMap;

use jiff::Timestamp;

use super::super::common::{Kind, Name, is_clearly_before};
use super::super::scene::Scene;
use super::diary::{Certainty, Diary};
use super::readings::{FakeKubelet, Reading};
use super::world::{Contract, KEYS, PASSWORD, Secret, Setting, Workload};

pub const ARRIVES: &str = "promise 3 (otherwise every change arrives)";

#[derive(Default)]
pub struct Arrival {
    /// The keys with which a contract may block, by contract and key. Pods that started after the time cause no block.
    faults: BTreeMap<(Name, Name), Timestamp>,
}

/// The present state of a run.
pub struct Now<'a> {
    pub diary: &'a Diary,
    pub scene: &'a Scene,
    pub kubelet: &'a FakeKubelet,
}

impl Arrival {
    /// Follows the diary's newest view. `stamps` has the Secrets whose last write the API server has stamped while no
    /// controller led, each with the latest time that the stamp can have.
    pub fn follow(&mut self, now: &Now<'_>, stamps: &BTreeMap<Name, Timestamp>) {
        let diary = now.diary;
        let view = diary.last();
        for (name, contract) in &diary.views[view].world.contracts {
            let secret = diary.secret(view, name);
            let written = diary.secret(view - 1, name).differences(secret);
            let earlier = diary.contract(view - 1, name).violations(diary.secret(view - 1, name));
            let violations = contract.violations(secret);
            for key in written.iter().copied() {
                let is_loss = match secret.value(key) {
                    Some(value) => value.is_empty(),
                    None => !now.has_reached_no_pod(contract, key),
                };
                if is_loss || violations.contains(&key) {
                    let time = stamps.get(secret.name).copied().unwrap_or(diary.views[view].seen);
                    self.faults.insert((name, key), time);
                } else {
                    self.faults.remove(&(name, key));
                }
            }
            // Covenant cannot know when a key last changed that only an edit has made faulty.
            for key in violations.into_iter().filter(|key| !earlier.contains(key) && !written.contains(key)) {
                if let Some(change) = diary.last_change(view, name, Certainty::Possibly) {
                    self.faults.insert((name, key), diary.views[change].seen);
                }
            }
        }
    }

    /// Describes a change that must still arrive.
    pub fn owed(&self, now: &Now<'_>) -> Option<String> {
        for contract in now.diary.views[now.diary.last()].world.contracts.values() {
            for workload in contract.workloads.iter().map(|name| Workload::named(name)) {
                let Some((pod, key)) = now.missed_change(contract, workload) else { continue };
                let is_excused = self.may_be_blocked(now, contract, workload)
                    || now.may_be_held_back(contract, workload)
                    || now.may_lack_a_slot(contract)
                    || now.was_tried(contract, workload);
                if !is_excused {
                    return Some(format!("{} does not bring the new {key} to {pod}", contract.name));
                }
            }
        }
        None
    }

    fn may_be_blocked(&self, now: &Now<'_>, restarting: &Contract, workload: &Workload) -> bool {
        let world = &now.diary.views[now.diary.last()].world;
        let is_revoked = now.has_revoked_password(restarting, workload);
        let readings = now.kubelet.readings(now.scene, workload.name);
        world.contracts_of(workload.name).any(|contract| {
            let secret = &world.secrets[contract.secret];
            let is_own = contract.name == restarting.name;
            let violations = contract.violations(secret);
            if !workload.can_start_with(secret) || (is_own && !violations.is_empty() && !is_revoked) {
                return true;
            }
            let may_block = |key: Name| {
                let is_taken = workload.takes(secret.name, key);
                let is_emptied = is_taken && secret.value(key) == Some("");
                let is_removed = is_taken && secret.value(key).is_none();
                let is_unfit = is_emptied || violations.contains(&key);
                ((is_unfit || is_removed) && !is_revoked) || (is_unfit && is_own)
            };
            let times = KEYS
                .into_iter()
                .filter(|key| may_block(key))
                .filter_map(|key| self.faults.get(&(contract.name, key)));
            times
                .max()
                .is_some_and(|time| readings.iter().any(|reading| !is_clearly_before(*time, reading.started)))
        })
    }
}

impl Now<'_> {
    pub fn has_failing_pod(&self, workload: Name) -> bool {
        self.scene.pods_of(workload).any(|pod| self.kubelet.is_failing(pod))
    }

    /// Whether an ignored key, which the newest view has removed, came and went while no Pod started.
    fn has_reached_no_pod(&self, contract: &Contract, key: Name) -> bool {
        let last = self.diary.last();
        let Some(added) = self.diary.last_write(last - 1, contract.name, key) else { return false };
        self.diary.secret(added - 1, contract.name).value(key).is_none()
            && (added - 1..=last).all(|view| self.diary.contract(view, contract.name).ignores(key))
            && is_clearly_before(self.kubelet.last_start(), self.diary.views[added].begun)
            && contract.workloads.iter().all(|name| self.scene.is_complete(name))
    }

    fn secret(&self, contract: &Contract) -> &Secret {
        self.diary.secret(self.diary.last(), contract.name)
    }

    /// A Pod and a key whose change it lacks. The contract has had `restartOnChange` ever since that change.
    fn missed_change(&self, contract: &Contract, workload: &Workload) -> Option<(&str, Name)> {
        let restarts = |view: &usize| self.diary.contract(*view, contract.name).has(Setting::RestartOnChange);
        let readings = self.kubelet.readings(self.scene, workload.name);
        for view in (1..=self.diary.last()).rev().take_while(restarts) {
            for key in self.diary.changes(view, contract.name, Certainty::Surely) {
                let lacks = |reading: &&Reading<'_>| {
                    reading.lacks(self.diary.secret(view, contract.name), key)
                        && reading.lacks(self.secret(contract), key)
                };
                if let Some(reading) = readings.iter().find(lacks) {
                    return Some((reading.pod, key));
                }
            }
        }
        None
    }

    /// Whether a restart of the workload may have been for this view, or for a later one.
    fn is_restarted_since(&self, view: usize, workload: &Workload) -> bool {
        let restarted_for = self.scene.rollouts[workload.name].restarted_for;
        restarted_for.is_some_and(|time| time.as_second() >= self.diary.views[view].begun.as_second())
    }

    fn has_revoked_password(&self, contract: &Contract, workload: &Workload) -> bool {
        self.diary.last_revocation(self.diary.last(), contract.name).is_some_and(|view| {
            let secret = self.diary.secret(view, contract.name);
            let readings = self.kubelet.readings(self.scene, workload.name);
            !self.is_restarted_since(view, workload) && readings.iter().any(|it| it.lacks(secret, PASSWORD))
        })
    }

    /// Whether the status has an unfinished restart, and the workload's new Pods really fail.
    fn is_stuck(&self, contract: &str, workload: Name) -> bool {
        let status = &self.scene.statuses[contract];
        (status.running.contains_key(workload) || status.stuck.contains(&workload))
            && self.has_failing_pod(workload)
    }

    /// Any contract's restart holds back the later workloads, and so does a workload whose Pods cannot start. Two other holds end
    /// at a deadline, which only a Deployment reaches within a run: a failing release holds later workloads, and the contract's
    /// own restart holds earlier ones.
    fn may_be_held_back(&self, contract: &Contract, workload: &Workload) -> bool {
        let position = contract.workloads.iter().position(|name| *name == workload.name).unwrap();
        let mut earlier = contract.workloads[..position].iter();
        let mut later = contract.workloads[position + 1..].iter();
        let is_stuck = |name: Name| self.scene.statuses.keys().any(|holder| self.is_stuck(holder, name));
        let has_failing_release = |name: Name| {
            Kind::of(name) != Kind::Deployment && !self.scene.is_complete(name) && self.has_failing_pod(name)
        };
        let secrets = &self.diary.views[self.diary.last()].world.secrets;
        let cannot_start = |name: Name| {
            let workload = Workload::named(name);
            workload.secrets.iter().any(|(secret, _)| !workload.can_start_with(&secrets[secret]))
        };
        earlier.any(|name| is_stuck(name) || has_failing_release(name) || cannot_start(name))
            || later.any(|name| Kind::of(name) != Kind::Deployment && self.is_stuck(contract.name, name))
    }

    fn may_lack_a_slot(&self, contract: &Contract) -> bool {
        let world = &self.diary.views[self.diary.last()].world;
        let others = world.contracts.values().filter(|other| other.name != contract.name);
        let stuck = others.filter(|other| other.workloads.iter().any(|name| self.is_stuck(other.name, name)));
        stuck.count() >= world.limits.at_once
    }

    /// Whether the workload's new Pods fail, and it has had its restart for the last change. That restart may wait for
    /// another rollout's deadline, which only a Deployment reaches within a run.
    fn was_tried(&self, contract: &Contract, workload: &Workload) -> bool {
        let change = self.diary.last_change(self.diary.last(), contract.name, Certainty::Surely);
        self.has_failing_pod(workload.name)
            && (Kind::of(workload.name) != Kind::Deployment
                || change.is_some_and(|view| self.is_restarted_since(view, workload)))
    }
}

//! Runs the planners against random changes, faults, repairs and edits. The checks compare what the Pods have read with what
//! the Secrets hold, and use nothing of the controller's record. A failure prints its seed and steps.

mod added_keys;
mod faults;
mod guesses;
mod own_faults;
mod world;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use self::world::{Contract, DELAY, Data, Pod, Secret, Way, Workload, World};

const SECRETS: usize = 3;
const WORKLOADS: usize = 2;
const KEYS: [&str; 3] = ["password", "token", "hash"];

/// The times of what happened to one Secret and its contract.
#[derive(Clone, Copy, Default)]
struct History {
    /// Since when the contract has a record, and lists and restarts the same workloads.
    settled: i64,
    /// The last change that may restart Pods.
    counted: i64,
    /// The last change of any key.
    changed: i64,
    password_changed: i64,
    /// The last change that a `revoked-at` has marked.
    revoked: i64,
    /// The last change of the password before that `revoked-at`.
    password_revoked: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Fault {
    PreventsStart,
    Invalid,
    Emptied,
    Removed,
}

struct Model {
    seed: u64,
    random: fastrand::Rng,
    world: World,
    histories: [History; SECRETS],
    /// When each contract last had to block each workload.
    blocked: BTreeMap<(usize, usize), i64>,
    steps: Vec<String>,
    /// The situations that this run has met.
    seen: BTreeSet<String>,
}

impl Model {
    fn new(seed: u64) -> Self {
        let world = World { now: 0, secrets: Vec::new(), workloads: Vec::new() };
        let mut model = Self {
            seed,
            random: fastrand::Rng::with_seed(seed),
            world,
            histories: [History::default(); SECRETS],
            blocked: BTreeMap::new(),
            steps: Vec::new(),
            seen: BTreeSet::new(),
        };
        let data: Data = KEYS.map(|key| (key, "first".to_owned())).into();
        for _ in 0..WORKLOADS {
            let takes = (0..SECRETS).map(|index| (index, [Way::EnvFrom, Way::Keys][model.draw(2)])).collect();
            let pod =
                Pod { generation: 1, restarted_for: None, started: 5, data: vec![data.clone(); SECRETS] };
            let pods = vec![pod; 1 + model.draw(3)];
            model.world.workloads.push(Workload { takes, generation: 1, restarted_for: None, pods });
        }
        for index in 0..SECRETS {
            let (workloads, ignores_hash) = (model.draw_workloads(), model.draw(2) == 0);
            let contract = Contract { workloads, ignores_hash, restarts: true, ..Contract::default() };
            model.world.secrets.push(Secret { data: data.clone(), contract, ..Secret::default() });
            model.world.reconcile(index, false);
        }
        model.world.now = 10;
        model
    }

    fn draw(&mut self, bound: usize) -> usize {
        self.random.usize(..bound)
    }

    fn draw_workloads(&mut self) -> Vec<usize> {
        [&[0, 1][..], &[1, 0], &[0], &[1]][self.draw(4)].to_vec()
    }

    fn log(&mut self, step: &str) {
        self.steps.push(format!("{}: {step}", self.world.now));
    }

    #[track_caller]
    fn check(&self, holds: bool, promise: &str) {
        assert!(holds, "seed {}: {promise}\n{}", self.seed, self.steps.join("\n"));
    }

    fn write(&mut self, index: usize, key: &'static str, value: Option<String>) {
        let (now, secret, history) =
            (self.world.now, &mut self.world.secrets[index], &mut self.histories[index]);
        if secret.is_deleted || secret.data.get(key) == value.as_ref() {
            return;
        }
        let step = format!("s{index}.{key} = {value:?}");
        match value {
            Some(value) => secret.data.insert(key, value),
            None => secret.data.remove(key),
        };
        (secret.written, history.changed) = (now, now);
        if key == "password" {
            history.password_changed = now;
        }
        if key != "hash" || !secret.contract.ignores_hash {
            history.counted = now;
        }
        self.log(&step);
    }

    fn change(&mut self, index: usize, key: &'static str) {
        self.write(index, key, Some(format!("at {}", self.world.now)));
    }

    fn revoke(&mut self, index: usize) {
        let (secret, history) = (&mut self.world.secrets[index], &mut self.histories[index]);
        if !secret.is_deleted {
            secret.revoked_at = Some(self.world.now);
            (history.revoked, history.counted) = (history.changed, history.changed);
            history.password_revoked = history.password_changed;
            self.log(&format!("s{index} gets revoked-at"));
        }
    }

    fn repair(&mut self, index: usize) {
        if std::mem::take(&mut self.world.secrets[index].is_deleted) {
            self.log(&format!("s{index} is created again"));
        }
        for key in KEYS {
            if self.world.secrets[index].data.get(key).is_none_or(|value| value.len() < 2) {
                self.change(index, key);
            }
        }
    }

    fn edit(&mut self, index: usize) {
        let (kind, workloads) = (self.draw(6), self.draw_workloads());
        let contract = &mut self.world.secrets[index].contract;
        contract.generation += 1;
        match kind {
            0 => contract.workloads = workloads,
            1 => contract.restarts ^= true,
            2 => {
                let is_deleted = !contract.is_deleted;
                *contract = Contract { is_deleted, workloads, restarts: true, ..Contract::default() };
            }
            _ => contract.ignores_hash ^= true,
        }
        let Contract { is_deleted, workloads, restarts, ignores_hash, .. } = contract;
        let step = format!(
            "contract s{index}: deleted {is_deleted}, {workloads:?}, restarts {restarts}, ignores {ignores_hash}"
        );
        self.log(&step);
        if kind <= 2 {
            self.histories[index].settled = self.world.now;
            self.blocked.retain(|(contract, _), _| *contract != index);
        }
    }

    fn disturb(&mut self) {
        let (index, key) = (self.draw(SECRETS), KEYS[self.draw(KEYS.len())]);
        match self.draw(27) {
            0..=5 => self.change(index, key),
            6 => self.write(index, key, Some(String::new())),
            7 => self.write(index, key, None),
            8 => self.write(index, "password", Some("x".to_owned())),
            9 => {
                self.world.secrets[index].is_deleted = true;
                self.log(&format!("s{index} is deleted"));
            }
            10 | 11 => {
                self.change(index, "password");
                self.revoke(index);
            }
            12 => self.revoke(index),
            13 | 14 => self.edit(index),
            15 => {
                self.world.workloads[index % WORKLOADS].generation += 1;
                self.log(&format!("w{} is rolled out by its team", index % WORKLOADS));
            }
            16 | 17 => self.write(index, "hash", None),
            _ => self.repair(index),
        }
    }

    /// The faults for which the contract `index` must block a workload.
    fn faults(&self, index: usize, workload: usize) -> BTreeSet<Fault> {
        let (secret, Workload { takes, pods, .. }) =
            (&self.world.secrets[index], &self.world.workloads[workload]);
        let way = takes[&index];
        let mut faults = BTreeSet::new();
        if secret.contract.is_deleted || !secret.contract.workloads.contains(&workload) {
            return faults;
        }
        if secret.prevents_start(way) {
            return [Fault::PreventsStart].into();
        }
        let is_valid = |data: &Data| data.get("password").is_some_and(|value| value.len() >= 2);
        let unlisted: &[&str] = if way == Way::EnvFrom { &["token", "hash"] } else { &["token"] };
        for pod in pods.iter().filter(|pod| pod.started > self.histories[index].settled) {
            if is_valid(&pod.data[index]) && !is_valid(&secret.data) {
                faults.insert(Fault::Invalid);
            }
            for key in
                unlisted.iter().filter(|key| pod.data[index].get(*key).is_some_and(|it| !it.is_empty()))
            {
                match secret.data.get(key) {
                    None => faults.insert(Fault::Removed),
                    Some(value) => value.is_empty() && faults.insert(Fault::Emptied),
                };
            }
        }
        faults
    }

    fn has_pod_before(&self, workload: usize, time: i64) -> bool {
        self.world.workloads[workload].pods.iter().any(|pod| pod.started < time)
    }

    fn check_restart(&mut self, index: usize, workload: usize) {
        self.log(&format!("s{index} restarts w{workload}"));
        let history = self.histories[index];
        self.check(self.has_pod_before(workload, history.counted), "nothing restarts without a change");
        let is_revoked = self.has_pod_before(workload, history.revoked);
        for other in 0..SECRETS {
            for fault in self.faults(other, workload) {
                let may_pass = fault == Fault::Removed || (other != index && fault != Fault::PreventsStart);
                self.check(
                    is_revoked && may_pass,
                    &format!("no restart begins while s{other} has {fault:?}"),
                );
                self.seen.insert("a revocation passes a block".to_owned());
            }
            let is_recent =
                self.blocked.get(&(other, workload)).is_some_and(|time| self.world.now < time + DELAY);
            self.check(is_revoked || !is_recent, &format!("the block of s{other} lasts after its repair"));
        }
    }

    /// Checks that the replacement of a revoked password neither waits, nor is blocked without one of the allowed causes.
    fn check_revocation(&self, index: usize, workload: usize, reason: &str, message: &str) {
        let (history, secret) = (self.histories[index], &self.world.secrets[index]);
        let Workload { takes, restarted_for, .. } = &self.world.workloads[workload];
        let is_owed = history.password_revoked > history.settled
            && self.has_pod_before(workload, history.password_revoked)
            && *restarted_for < Some(history.password_revoked);
        let may_be_blocked = takes.iter().any(|(index, way)| self.world.secrets[*index].prevents_start(*way))
            || !secret.data.contains_key("password")
            || secret.data.values().any(|value| value.len() < 2);
        let is_held = reason == "RestartBlocked" || message.contains("waits until");
        self.check(
            !is_owed || may_be_blocked || !is_held,
            &format!("s{index} replaces a revoked password: {message}"),
        );
    }

    fn reconcile_all(&mut self) {
        let first = self.draw(SECRETS);
        for index in (0..SECRETS).map(|offset| (first + offset) % SECRETS) {
            if self.world.secrets[index].contract.status.content.is_none() {
                self.histories[index].settled = self.world.now;
            }
            if self.world.reconcile(index, false).is_none() {
                continue;
            }
            // Like the controller, evaluate the other contracts before a restart begins.
            for other in (0..SECRETS).filter(|other| *other != index) {
                if self.world.secrets[other].contract.status.content.is_none() {
                    self.histories[other].settled = self.world.now;
                }
                self.world.reconcile(other, false);
            }
            if let Some((workload, changed)) = self.world.reconcile(index, true) {
                self.check_restart(index, workload);
                self.world.workloads[workload].generation += 1;
                self.world.workloads[workload].restarted_for = Some(changed);
            }
        }
        for (index, workload) in
            (0..SECRETS).flat_map(|index| (0..WORKLOADS).map(move |workload| (index, workload)))
        {
            for fault in self.faults(index, workload) {
                self.blocked.insert((index, workload), self.world.now);
                self.seen.insert(format!("{fault:?}"));
            }
        }
    }

    /// Lets ten seconds pass, in which rollouts advance and then `event` happens.
    fn step(&mut self, event: impl FnOnce(&mut Self)) {
        self.world.now += 5;
        if self.world.advance_rollouts() {
            self.reconcile_all();
        }
        self.world.now += 5;
        event(self);
        self.reconcile_all();
    }

    /// Checks the revocations after one more reconcile, so that each status reflects the others' latest blocks.
    fn check_revocations(&mut self) {
        for index in 0..SECRETS {
            let workloads = &self.world.secrets[index].contract.status.workloads;
            if workloads.iter().all(|it| it.reason != "RestartBlocked" && it.reason != "RestartPending") {
                continue;
            }
            self.world.reconcile(index, false);
            let contract = &self.world.secrets[index].contract;
            for (workload, status) in contract.workloads.iter().zip(&contract.status.workloads) {
                if contract.restarts {
                    self.check_revocation(index, *workload, &status.reason, &status.message);
                }
            }
        }
    }

    /// The Pods that lack a password which their contract must bring to them.
    fn missed_passwords(&self) -> Vec<String> {
        let mut missed = Vec::new();
        for (index, Secret { data, contract, .. }) in self.world.secrets.iter().enumerate() {
            let history = self.histories[index];
            if contract.is_deleted || !contract.restarts || history.password_changed <= history.settled {
                continue;
            }
            for workload in &contract.workloads {
                let pods = self.world.workloads[*workload].pods.iter();
                let old = pods.filter(|pod| pod.data[index].get("password") != data.get("password"));
                missed.extend(old.map(|_| format!("w{workload} lacks the password of s{index}")));
            }
        }
        missed
    }

    fn run(mut self) -> BTreeSet<String> {
        for _ in 0..40 {
            self.step(Self::disturb);
            self.check_revocations();
        }
        self.step(|model| (0..SECRETS).for_each(|index| model.repair(index)));
        // A key that changes faster than the delay must not keep a password from arriving.
        for _ in 0..60 {
            if self.missed_passwords().is_empty() {
                break;
            }
            self.step(|model| (0..SECRETS).for_each(|index| model.change(index, "hash")));
        }
        self.check(
            self.missed_passwords().is_empty(),
            &format!("every change arrives: {:?}", self.missed_passwords()),
        );
        self.seen
    }
}

fn run(seeds: Range<u64>) {
    let seen: BTreeSet<String> = seeds.flat_map(|seed| Model::new(seed).run()).collect();
    assert_eq!(
        seen.into_iter().collect::<Vec<_>>(),
        ["Emptied", "Invalid", "PreventsStart", "Removed", "a revocation passes a block"]
    );
}

#[test]
fn no_restart_does_harm_and_every_change_arrives() {
    run(0..12);
}

#[test]
#[ignore = "slow"]
fn no_restart_does_harm_and_every_change_arrives_with_more_seeds() {
    run(12..125);
}

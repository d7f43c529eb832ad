//! Generates a world and its steps from a seed. Steps come in *episodes*, such as a fault followed by a change that meets
//! it, because single random steps would rarely get that far.

use std::collections::BTreeSet;

use jiff::Timestamp;

use super::super::common::{DB, Limits, MAIL, Name};
use super::super::leader::End;
use super::super::random::Random;
use super::steps::{Content, Step};
use super::world::{
    AUDIT, Contract, FIRST_KEYS, MEMO, NAMED_KEYS, NOTE, PASSWORD, SALT, Setting, TOKEN, URL, WORKLOADS,
    World,
};

const EPISODES: usize = 11;

/// Returns the first state of the world, and its steps. The last ones repair all that is left.
pub fn run(seed: u64) -> (World, Vec<Step>) {
    let mut random = Random(seed);
    let mut first = world(seed, &mut random);
    let has_late_secret = seed.is_multiple_of(5);
    if has_late_secret {
        first.make_late(MAIL);
    }
    let mut draw = Draw { random, world: first.clone(), steps: Vec::new(), unseen: None };
    if has_late_secret {
        draw.late_secret(MAIL, if seed.is_multiple_of(10) { Content::TooShort } else { Content::Good });
    }
    for _ in 0..EPISODES {
        draw.episode();
        let pause = Step::Pause(draw.random.below(5));
        let wait = draw.random.pick(&[Step::Settle, pause]);
        draw.push(wait);
    }
    draw.finish();
    (first, draw.steps)
}

fn world(seed: u64, random: &mut Random) -> World {
    let audited = random.pick(&[DB, MAIL]);
    let mut contract = |name, secret, workloads: &[Name], setting| {
        let mut workloads = workloads.to_vec();
        workloads.sort_by_cached_key(|_| random.below(1000));
        let mut settings = BTreeSet::from_iter(setting);
        if random.below(2) == 0 {
            settings.insert(Setting::IgnoreKeys);
        }
        Contract { name, secret, workloads, settings, generation: 1 }
    };
    let mut contracts = [
        contract(DB, DB, &["web", "worker", "ledger", "agent"], Some(Setting::RestartOnChange)),
        contract(MAIL, MAIL, &["web", "ledger", "agent"], Some(Setting::RestartOnChange)),
        contract(AUDIT, audited, &["web", "ledger", "agent"], None),
    ];
    // In these worlds, the contract has long been forgotten.
    contracts[2].settings.extend(random.pick(&[None, Some(Setting::RequireLegacy)]));
    // Short waits let more happen. Long ones leave a forbidden restart enough time, even on a busy machine.
    let (delay_seconds, interval_seconds) = Random(!seed).pick(&[(2, 4), (6, 0), (2, 10)]);
    World::new(contracts, Limits { at_once: random.pick(&[1, 2]), delay_seconds, interval_seconds })
}

struct Draw {
    random: Random,
    world: World,
    steps: Vec<Step>,
    /// While no controller leads: the world as the last leader saw it.
    unseen: Option<World>,
}

impl Draw {
    fn episode(&mut self) {
        // Faults that pile up would soon block everything.
        let repairs = self.repairs();
        if self.random.below(4) < u32::try_from(repairs.len()).unwrap() {
            let repair = self.random.pick(&repairs);
            self.push(repair);
            return;
        }
        let secret = self.random.pick(&[DB, DB, MAIL]);
        let workload = self.random.pick(&WORKLOADS.each_ref()).name;
        let end = self.random.pick(&[End::Shutdown, End::Crash]);
        match self.random.below(20) {
            0..=1 => self.change(secret),
            2 => [DB, MAIL].into_iter().for_each(|secret| self.change(secret)),
            3..=5 => {
                self.push(Step::Write(secret, PASSWORD, Content::Wrong));
                self.push(Step::Settle);
                let key = self.random.pick(&[TOKEN, URL]);
                self.push(Step::Write(secret, key, Content::Good));
            }
            6..=9 => {
                self.fault(secret);
                let changed = self.random.pick(&[DB, MAIL]);
                self.change(changed);
            }
            10 => self.push(Step::Revoke(secret)),
            11 => {
                self.push(Step::Write(secret, MEMO, Content::Good));
                self.push(Step::Write(secret, MEMO, Content::Removed));
                self.change(MAIL);
            }
            12 => {
                self.push(Step::Write(secret, SALT, Content::Good));
                self.edit();
                self.change(MAIL);
            }
            13 => self.push(Step::Release(workload)),
            14 => {
                self.change(secret);
                self.push(Step::Release(workload));
            }
            15..=16 => self.edit(),
            17 => {
                self.change(secret);
                self.push(Step::Pause(1));
                self.push(Step::ReplaceLeader(end));
            }
            _ => self.without_a_leader(end),
        }
    }

    /// Creates a Secret while the Pods run without it. If its `token` is invalid, the other Secret changes next.
    fn late_secret(&mut self, secret: Name, token: Content) {
        let release = Step::Release(self.random.pick(&WORKLOADS.each_ref()).name);
        let end = self.random.pick(&[End::Shutdown, End::Crash]);
        let create = Step::CreateSecret(secret, token);
        let steps: &[Step] = match self.random.below(5) {
            0 => &[create],
            1 => &[release, create],
            2 => &[Step::Write(DB, PASSWORD, Content::Good), create],
            3 => &[create, Step::ReplaceLeader(end)],
            _ => &[Step::StopLeader(end), create, release, Step::StartLeader],
        };
        for step in steps {
            self.push(*step);
        }
        self.push(Step::Settle);

        if token != Content::Good {
            self.push(Step::Write(DB, PASSWORD, Content::Good));
            self.push(Step::Settle);
        }
    }

    fn change(&mut self, secret: Name) {
        let write = |key| Step::Write(secret, key, Content::Good);
        let step = self.random.pick(&[
            write(PASSWORD),
            write(PASSWORD),
            write(PASSWORD),
            write(TOKEN),
            write(URL),
            write(SALT),
            write(NOTE),
            Step::Revoke(secret),
        ]);
        self.push(step);
    }

    fn fault(&mut self, secret: Name) {
        let write = |key, content| Step::Write(secret, key, content);
        let step = self.random.pick(&[
            write(TOKEN, Content::TooShort),
            write(TOKEN, Content::Empty),
            write(TOKEN, Content::Removed),
            write(URL, Content::Empty),
            write(URL, Content::Removed),
            write(SALT, Content::Empty),
            write(NOTE, Content::Removed),
            Step::DeleteSecret(secret),
        ]);
        self.push(step);
    }

    fn edit(&mut self) {
        let name = self.random.pick(&[DB, MAIL, AUDIT]);
        let own = if name == AUDIT { Setting::RequireLegacy } else { Setting::RestartOnChange };
        let setting =
            self.random.pick(&[Some(own), Some(Setting::IgnoreKeys), Some(Setting::StrictToken), None]);
        self.push(match setting {
            Some(setting) if self.world.contracts[name].has(setting) => Step::TurnOff(name, setting),
            Some(setting) => Step::TurnOn(name, setting),
            None => Step::Reorder(name),
        });
    }

    fn without_a_leader(&mut self, end: End) {
        if self.unseen.is_some() {
            return;
        }
        self.push(Step::StopLeader(end));
        if self.random.below(2) == 0 {
            self.push(Step::RenameKey(DB));
            self.push(Step::Pause(1));
            self.push(Step::Release("web"));
            self.push(Step::Release("ledger"));
            self.push(Step::Settle);
        } else {
            self.episode();
            self.episode();
        }
        self.push(Step::StartLeader);
    }

    /// The steps that each remove one fault.
    fn repairs(&self) -> Vec<Step> {
        let mut steps = Vec::new();
        for secret in self.world.secrets.values() {
            if !secret.exists {
                steps.push(Step::RestoreSecret(secret.name));
            }
            for key in FIRST_KEYS {
                if secret.value(key).is_none_or(|value| value.len() < 8 || value.starts_with("wrong")) {
                    steps.push(Step::Write(secret.name, key, Content::Good));
                }
            }
        }
        for contract in self.world.contracts.values() {
            if contract.has(Setting::StrictToken) {
                steps.push(Step::TurnOff(contract.name, Setting::StrictToken));
            }
            if contract.name != AUDIT && !contract.has(Setting::RestartOnChange) {
                steps.push(Step::TurnOn(contract.name, Setting::RestartOnChange));
            }
        }
        steps
    }

    fn finish(&mut self) {
        for step in self.repairs() {
            self.push(step);
        }
        self.push(Step::Settle);
        self.push(Step::TurnOff(AUDIT, Setting::RequireLegacy));
        self.push(Step::Write(DB, MEMO, Content::Good));
        self.push(Step::Write(MAIL, PASSWORD, Content::Good));
        self.push(Step::Write(DB, PASSWORD, Content::Good));
        self.push(Step::DeleteUnreadyPods);
        self.push(Step::Finish);
    }

    /// Adds a step, unless it makes no sense now.
    fn push(&mut self, step: Step) {
        if !self.is_possible(step) {
            return;
        }
        match step {
            Step::StopLeader(_) => self.unseen = Some(self.world.clone()),
            Step::StartLeader => self.unseen = None,
            _ => self.world.apply(step, Timestamp::UNIX_EPOCH),
        }
        self.steps.push(step);
    }

    /// Without a leader, a key is written only once, and a deletion hides no earlier step. Nothing is promised about a
    /// state that no controller could see, or about the loss of an optional Secret or of a key that is taken from it.
    fn is_possible(&self, step: Step) -> bool {
        let secrets = &self.world.secrets;
        let seen = self.unseen.as_ref().unwrap_or(&self.world);
        let is_writable = |name: Name, key| {
            secrets[name].exists && secrets[name].value(key) == seen.secrets[name].value(key)
        };
        let is_editable = |name: Name| secrets[self.world.contracts[name].secret].exists;
        match step {
            Step::Write(name, key, Content::Removed) => {
                let is_optional = secrets[name].is_optional && NAMED_KEYS.contains(&key);
                is_writable(name, key) && secrets[name].value(key).is_some() && !is_optional
            }
            Step::Write(name, key, Content::Empty) => {
                is_writable(name, key) && secrets[name].value(key) != Some("")
            }
            Step::Write(name, key, _) => is_writable(name, key),
            Step::Revoke(name) => is_writable(name, PASSWORD),
            Step::RenameKey(name) => is_writable(name, NOTE) && is_writable(name, MEMO),
            Step::DeleteSecret(name) => {
                secrets[name].exists
                    && !secrets[name].is_optional
                    && secrets[name].values == seen.secrets[name].values
                    && self.world.contracts == seen.contracts
            }
            Step::TurnOn(name, _) | Step::Reorder(name) => is_editable(name),
            Step::TurnOff(name, setting) => is_editable(name) && self.world.contracts[name].has(setting),
            Step::ReplaceLeader(_) => self.unseen.is_none(),
            Step::Settle => self.steps.last() != Some(&Step::Settle),
            _ => true,
        }
    }
}

//! The workloads of an untidy run, their troubles, and what the steps do to them. It needs no cluster.
//!
//! `web` keeps its old Pods until the new ones are ready, unless it has the strategy `Recreate`. `worker` gives up two old Pods to
//! make room for new ones. `ledger` is listed last, as the manual advises, because no run lasts until its progress deadline.

use std::collections::BTreeSet;

use super::super::common::{LEDGER, Limits, Name, Password, WEB, WORKER};
use super::super::fake_kubelet::{FakeApps, Fate};

pub const DEADLINE_SECONDS: u32 = 12;
pub const LIMITS: Limits = Limits { at_once: 1, delay_seconds: 2, interval_seconds: 0 };

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trouble {
    /// The nodes have no room for a surge of `web`, or for the last Pod of `worker`.
    FullNodes,
    /// One Pod is evicted, and stays terminating.
    DeadNode,
    /// A Pod takes some seconds to become ready.
    SlowStart,
    /// A policy refuses the controller's patches.
    Refusal,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Read {
    Secret,
    Deployment(Name),
    Pods(Name),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Writes a password, together with a release of the workload if one is named.
    Write(Password, Option<Name>),
    /// Ends the earlier passwords and sets `revoked-at`, as the end of a Tenant's `maxOverlap` does.
    CloseOldLogins,
    Begin(Name, Trouble),
    End(Name, Trouble),
    Scale(Name, usize),
    /// Answers the controller's next few such reads with 429.
    Throttle(Read),
    Pause(u32),
    /// Waits until the password has reached every workload that it must.
    Settle,
}

#[derive(Clone, Debug)]
pub struct Workload {
    pub name: Name,
    pub replicas: usize,
    pub recreates: bool,
    /// With a wrong password, the container `app` crashes, and so reads the Secret again. Otherwise it runs and stays unready.
    pub crashes: bool,
    /// A second container reads the Secret too, and never crashes.
    pub has_proxy: bool,
    pub release: usize,
    pub troubles: BTreeSet<Trouble>,
}

impl Workload {
    pub fn has(&self, trouble: Trouble) -> bool {
        self.troubles.contains(&trouble)
    }

    /// Whether a restart could replace all running Pods.
    pub fn can_restart(&self) -> bool {
        let waits_for_dead_pod = self.has(Trouble::DeadNode) && (self.recreates || self.name == LEDGER);
        let waits_for_room = self.has(Trouble::FullNodes) && self.name == WEB && !self.recreates;
        !self.has(Trouble::Refusal) && !waits_for_dead_pod && !waits_for_room
    }
}

#[derive(Clone, Debug)]
pub struct World {
    /// In the order of `workloadRefs`.
    pub workloads: Vec<Workload>,
    /// Every password that the Secret has had. Elsewhere, a password is its index here.
    pub passwords: Vec<Password>,
    /// The passwords before this one are revoked.
    pub first_open: usize,
}

impl World {
    pub fn workload(&self, name: Name) -> &Workload {
        self.workloads.iter().find(|workload| workload.name == name).unwrap()
    }

    /// The password that the Secret has now.
    pub fn password(&self) -> usize {
        self.passwords.len() - 1
    }

    pub fn apply(&mut self, step: Step) {
        match step {
            Step::Write(password, release) => {
                self.passwords.push(password);
                if password == Password::Revoking {
                    self.first_open = self.password();
                }
                if let Some(name) = release {
                    self.edit(name).release += 1;
                }
            }
            Step::CloseOldLogins => self.first_open = self.password(),
            Step::Begin(name, trouble) => assert!(self.edit(name).troubles.insert(trouble)),
            Step::End(name, trouble) => assert!(self.edit(name).troubles.remove(&trouble)),
            Step::Scale(name, replicas) => self.edit(name).replicas = replicas,
            Step::Throttle(_) | Step::Pause(_) | Step::Settle => {}
        }
    }

    fn edit(&mut self, name: Name) -> &mut Workload {
        self.workloads.iter_mut().find(|workload| workload.name == name).unwrap()
    }
}

impl FakeApps for World {
    /// A password.
    type Content = usize;

    fn content(&self, _workload: Name) -> usize {
        self.password()
    }

    fn fate(&self, name: Name, password: &usize) -> Fate {
        let workload = self.workload(name);
        let is_wrong = self.passwords[*password] == Password::Wrong;
        // A StatefulSet would wait for its unready old Pods. The manual tells a person to delete them.
        let is_locked_out = *password < self.first_open && name != LEDGER;
        if is_wrong && workload.crashes {
            Fate::CrashesAtOnce
        } else if is_wrong || is_locked_out {
            Fate::StaysUnready
        } else if workload.has(Trouble::SlowStart) {
            Fate::StartsSlowly
        } else {
            Fate::Works
        }
    }

    fn room(&self, name: Name) -> usize {
        let workload = self.workload(name);
        if !workload.has(Trouble::FullNodes) {
            usize::MAX
        } else if name == WORKER {
            workload.replicas - 1
        } else {
            workload.replicas
        }
    }

    fn has_proxy(&self, name: Name) -> bool {
        self.workload(name).has_proxy
    }
}

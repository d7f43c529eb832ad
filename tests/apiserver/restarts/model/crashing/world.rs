//! The Secrets, contracts and workloads of a run with crashing Pods, and their manifests.
//!
//! Both contracts list `web`. The other workloads take only `db`.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::super::common::{self, DB, LEDGER, Limits, MAIL, Name, Password, WEB};
use super::super::fake_kubelet::{FakeApps, Fate};

/// The delay is also the time for which a new Pod must stay ready.
pub const LIMITS: Limits = Limits { at_once: 2, delay_seconds: 4, interval_seconds: 0 };

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Write(Name, Password),
    /// Gives a workload a new checksum, as `helm upgrade` does together with a write. No Pod starts before the next step.
    Release(Name),
    /// Waits until a Pod of the first workload of this contract has crashed.
    AwaitCrash(Name),
    /// Gives the first workload of this contract a new checksum, while its new Pods crash.
    ReleaseMeanwhile(Name),
    /// Runs `kubectl rollout undo` for the first workload of this contract.
    Undo(Name),
    CrashLeader,
    /// Gives a wrong password the time to move on.
    Pause,
    /// Waits until all Pods have the current passwords, and the specs are as they began.
    Settle,
}

#[derive(Clone, Debug, Default)]
pub struct World {
    /// The `workloadRefs` of the contract `db`.
    pub order: [Name; 4],
    /// Whether `web` has the strategy `Recreate`.
    pub recreates: bool,
    /// The size of each Deployment. A rolling Deployment of at most three Pods gives up none in advance.
    pub replicas: usize,
    /// A probe passes even with a wrong password.
    pub has_probes: bool,
    /// The `minReadySeconds` that the team has applied to the first workload of `db`.
    pub own_min_ready: Option<i64>,
    /// The annotation of each pod template that a release changes.
    pub checksums: BTreeMap<Name, usize>,
    /// The workloads whose release has come with a write since they were last at rest.
    pub released: BTreeSet<Name>,
    /// Every password that each Secret has had. Elsewhere, a password is its index here.
    pub passwords: BTreeMap<Name, Vec<Password>>,
}

fn secrets_of(workload: Name) -> &'static [Name] {
    if workload == WEB { &[DB, MAIL] } else { &[DB] }
}

impl World {
    pub fn workloads_of(&self, contract: Name) -> &[Name] {
        if contract == DB { &self.order } else { &[WEB] }
    }

    /// The password that a Secret has now.
    pub fn password(&self, secret: Name) -> usize {
        self.passwords[secret].len() - 1
    }

    pub fn is_wrong(&self, secret: Name, password: usize) -> bool {
        self.passwords[secret][password] == Password::Wrong
    }

    pub fn replicas_of(&self, name: Name) -> usize {
        if name == LEDGER { 2 } else { self.replicas }
    }

    pub fn min_ready_of(&self, name: Name) -> Option<i64> {
        self.own_min_ready.filter(|_| name == self.order[0])
    }

    /// Whether the workload gets a wrong password only together with Covenant's `minReadySeconds`.
    pub fn is_guarded(&self, name: Name) -> bool {
        self.min_ready_of(name).is_none() && !self.released.contains(name)
    }

    pub fn workload(&self, name: Name) -> Value {
        let source = |secret: &Name| json!({"prefix": secret, "secretRef": {"name": secret}});
        let mut container = json!({"name": "app", "image": "app", "envFrom": secrets_of(name).iter().map(source).collect::<Value>()});
        if self.has_probes {
            container["readinessProbe"] = common::probe();
        }

        let mut object = common::workload(name, self.replicas_of(name), &[container]);
        if let Some(checksum) = self.checksums.get(name) {
            object["spec"]["template"]["metadata"]["annotations"] = json!({"checksum": checksum.to_string()});
        }
        if let Some(seconds) = self.min_ready_of(name) {
            object["spec"]["minReadySeconds"] = json!(seconds);
        }
        if name == WEB && self.recreates {
            object["spec"]["strategy"] = json!({"type": "Recreate"});
        }
        object
    }
}

impl FakeApps for World {
    /// The password of each Secret that the workload takes.
    type Content = BTreeMap<Name, usize>;

    fn content(&self, workload: Name) -> Self::Content {
        secrets_of(workload).iter().map(|secret| (*secret, self.password(secret))).collect()
    }

    fn fate(&self, workload: Name, content: &Self::Content) -> Fate {
        if !content.iter().any(|(secret, password)| self.is_wrong(secret, *password)) {
            Fate::Works
        } else if self.is_guarded(workload) {
            Fate::CrashesBeforeAvailable
        } else {
            Fate::CrashesSoon
        }
    }
}

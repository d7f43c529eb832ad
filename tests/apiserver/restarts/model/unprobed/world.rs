//! The Secrets, contracts and workloads of a run without probes, and their manifests.
//!
//! Both contracts list `web`. The other workloads take only `db`.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::super::common::{self, DB, Limits, MAIL, Name, Password, WEB};
use super::super::fake_kubelet::{FakeApps, Fate};

pub const LIMITS: Limits = Limits { at_once: 2, delay_seconds: 2, interval_seconds: 0 };
/// The size of each Deployment and of the StatefulSet. A rolling Deployment of this size gives up no Pod in advance.
pub const REPLICAS: usize = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Write(Name, Password),
    /// Waits until a Pod has crashed.
    AwaitCrash,
    /// Runs `kubectl rollout undo` for the first workload of this contract.
    Undo(Name),
    CrashLeader,
    /// Gives a wrong password the time to move on.
    Pause,
    /// Waits until all Pods have the current passwords, and the specs are as they began.
    Settle,
}

#[derive(Clone, Debug)]
pub struct World {
    /// The `workloadRefs` of the contract `db`.
    pub order: [Name; 4],
    /// Whether `web` has the strategy `Recreate`.
    pub recreates: bool,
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

    pub fn workload(&self, name: Name) -> Value {
        let source = |secret: &Name| json!({"prefix": secret, "secretRef": {"name": secret}});
        let container = json!({"name": "app", "image": "app", "envFrom": secrets_of(name).iter().map(source).collect::<Value>()});

        let mut object = common::workload(name, REPLICAS, &[container]);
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

    fn fate(&self, _workload: Name, content: &Self::Content) -> Fate {
        if content.iter().any(|(secret, password)| self.is_wrong(secret, *password)) {
            Fate::CrashesBeforeAvailable
        } else {
            Fate::Works
        }
    }
}

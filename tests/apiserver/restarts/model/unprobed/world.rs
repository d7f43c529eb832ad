//! The Secrets, contracts and workloads of a run without probes, and their manifests.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::super::world::{DB, Kind, Limits, MAIL, Name, Workload};

/// The Deployment that both contracts list. The other workloads take only `db`.
pub const WEB: Name = "web";
pub const WORKER: Name = "worker";
pub const LEDGER: Name = "ledger";
pub const AGENT: Name = "agent";

pub const LIMITS: Limits = Limits { at_once: 2, delay_seconds: 2, interval_seconds: 0 };
/// The size of each Deployment and of the StatefulSet. A rolling Deployment of this size gives up no Pod in advance.
pub const REPLICAS: usize = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Password {
    Good,
    /// It is good, and the Secret gets `revoked-at`.
    Revoking,
    Wrong,
}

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
    /// The password of each Secret.
    pub passwords: BTreeMap<Name, String>,
}

pub fn is_wrong(password: &str) -> bool {
    password.starts_with("Wrong")
}

pub fn secrets_of(workload: Name) -> &'static [Name] {
    if workload == WEB { &[DB, MAIL] } else { &[DB] }
}

impl World {
    pub fn workloads_of(&self, contract: Name) -> &[Name] {
        if contract == DB { &self.order } else { &[WEB] }
    }

    pub fn contract(&self, namespace: &str, name: Name) -> Value {
        let reference = |name: &Name| json!({"apiVersion": "apps/v1", "kind": kind(name), "name": name});
        json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
            "metadata": {"name": name, "namespace": namespace},
            "spec": {"secretRef": {"name": name}, "requiredKeys": [{"name": "password"}], "rotation": {"restartOnChange": true},
                "workloadRefs": self.workloads_of(name).iter().map(reference).collect::<Value>()}})
    }

    pub fn workload(&self, namespace: &str, name: Name) -> Value {
        let source = |secret: &Name| json!({"prefix": secret, "secretRef": {"name": secret}});
        let container = json!({"name": "app", "image": "app", "envFrom": secrets_of(name).iter().map(source).collect::<Value>()});
        // The node has no kubelet, and so gets taints.
        let pod = json!({"containers": [container], "tolerations": [{"operator": "Exists"}], "automountServiceAccountToken": false});
        let labels = json!({"app": name});
        let mut spec = json!({"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}});

        let of_kind = Workload::named(name).kind;
        if of_kind != Kind::DaemonSet {
            spec["replicas"] = json!(REPLICAS);
        }
        if of_kind == Kind::Deployment {
            spec["progressDeadlineSeconds"] = json!(of_kind.deadline_seconds());
        }
        if name == WEB && self.recreates {
            spec["strategy"] = json!({"type": "Recreate"});
        }
        json!({"apiVersion": "apps/v1", "kind": kind(name), "metadata": {"name": name, "namespace": namespace}, "spec": spec})
    }
}

pub fn kind(workload: Name) -> String {
    format!("{:?}", Workload::named(workload).kind)
}

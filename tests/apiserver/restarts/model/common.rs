//! The names, types and manifests that all worlds use. It needs no cluster.

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

pub type Name = &'static str;

/// The Secrets. Each has a contract of the same name.
pub const DB: Name = "db";
pub const MAIL: Name = "mail";

/// The workloads. Each has the same [`Kind`] in all worlds.
pub const WEB: Name = "web";
pub const WORKER: Name = "worker";
pub const LEDGER: Name = "ledger";
pub const AGENT: Name = "agent";

/// Without a finalizer, a Pod that is bound to no node disappears at once.
pub const SHUTDOWN_FINALIZER: &str = "example.com/shutdown";

/// Kubernetes records times in whole seconds, so either answer is right within a second of a write.
pub const SECOND: SignedDuration = SignedDuration::from_secs(1);

pub fn is_clearly_before(first: Timestamp, second: Timestamp) -> bool {
    first + SECOND < second
}

/// The controller's flags for restarts.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    pub at_once: usize,
    pub delay_seconds: i64,
    pub interval_seconds: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Password {
    /// The earlier passwords still work.
    Good,
    /// It is good, and the Secret gets `revoked-at`.
    Revoking,
    /// It satisfies the contract, but has never worked.
    Wrong,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Deployment,
    StatefulSet,
    DaemonSet,
}

impl Kind {
    pub fn of(workload: Name) -> Self {
        match workload {
            LEDGER => Self::StatefulSet,
            AGENT => Self::DaemonSet,
            _ => Self::Deployment,
        }
    }

    /// A restart without progress is stuck after this time. Only a Deployment can choose it.
    pub const fn deadline(self) -> SignedDuration {
        match self {
            Self::Deployment => SignedDuration::from_secs(6),
            Self::StatefulSet | Self::DaemonSet => SignedDuration::from_mins(10),
        }
    }
}

pub fn secret(name: Name, values: Value) -> Value {
    json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": values})
}

/// A contract that requires a password in the Secret of its name, and restarts its workloads.
pub fn contract(name: Name, workloads: &[Name]) -> Value {
    let reference =
        |name: &Name| json!({"apiVersion": "apps/v1", "kind": format!("{:?}", Kind::of(name)), "name": name});
    json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract", "metadata": {"name": name},
        "spec": {"secretRef": {"name": name}, "requiredKeys": [{"name": "password"}], "rotation": {"restartOnChange": true},
            "workloadRefs": workloads.iter().map(reference).collect::<Value>()}})
}

/// A DaemonSet has one Pod, whatever `replicas` is.
pub fn workload(name: Name, replicas: usize, containers: &[Value]) -> Value {
    let kind = Kind::of(name);
    let labels = json!({"app": name});
    // The node has no kubelet, and so gets taints.
    let pod = json!({"containers": containers, "tolerations": [{"operator": "Exists"}], "automountServiceAccountToken": false});
    let mut spec = json!({"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}});

    if kind != Kind::DaemonSet {
        spec["replicas"] = json!(replicas);
    }
    if kind == Kind::Deployment {
        spec["progressDeadlineSeconds"] = json!(kind.deadline().as_secs());
    }
    json!({"apiVersion": "apps/v1", "kind": format!("{kind:?}"), "metadata": {"name": name}, "spec": spec})
}

pub fn probe() -> Value {
    json!({"tcpSocket": {"port": 80}})
}

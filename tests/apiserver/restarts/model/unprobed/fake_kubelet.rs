//! A stand-in for the kubelet. A container is ready as soon as it runs. With a wrong password it crashes soon, and starts again.

use std::collections::BTreeMap;

use covenant::process::clock;
use harness::Cluster;
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use super::super::fake_kubelet::patch;
use super::super::scene::{Pod, Scene};
use super::super::world::Name;
use super::world::{World, is_wrong, secrets_of};

const CRASH: SignedDuration = SignedDuration::from_secs(1);
const BACK_OFF: SignedDuration = SignedDuration::from_secs(2);

/// The last start of a Pod's container.
#[derive(Debug)]
pub struct Container {
    pub passwords: BTreeMap<Name, String>,
    started: Timestamp,
    pub has_crashed: bool,
}

impl Container {
    pub fn works(&self) -> bool {
        !self.passwords.values().any(|password| is_wrong(password))
    }
}

/// Pods are known by their UIDs.
#[derive(Default)]
pub struct FakeKubelet {
    containers: BTreeMap<String, Container>,
}

impl FakeKubelet {
    /// Starts and crashes containers, and reports that.
    pub fn work(&mut self, cluster: &Cluster, namespace: &str, scene: &Scene, world: &World) {
        for pod in scene.pods.values().filter(|pod| !pod.is_terminating) {
            if let Some(status) = self.run(pod, world) {
                let path = format!("/api/v1/namespaces/{namespace}/pods/{}/status", pod.name);
                patch(cluster, &path, &json!({"metadata": {"uid": pod.uid}, "status": status}));
            }
        }
    }

    /// Returns the Pod's status, unless that stays as it is.
    fn run(&mut self, pod: &Pod, world: &World) -> Option<Value> {
        let now = clock::now();
        let second = Timestamp::from_second(now.as_second()).unwrap();
        if let Some(container) = self.containers.get_mut(&pod.uid) {
            let age = now.duration_since(container.started);
            if container.works() || age < CRASH || (container.has_crashed && age < CRASH + BACK_OFF) {
                return None;
            }
            if !container.has_crashed {
                container.has_crashed = true;
                return Some(status(&json!({"waiting": {"reason": "CrashLoopBackOff"}}), second));
            }
        }

        let passwords = secrets_of(pod.workload).iter().map(|name| (*name, world.passwords[name].clone()));
        let container = Container { passwords: passwords.collect(), started: now, has_crashed: false };
        // On a busy machine, the report of the crash could come after `minReadySeconds`. A later time rules that out, and
        // without that field the Pod is still available at once.
        let ready_since = if container.works() { second } else { second + SignedDuration::from_hours(1) };
        self.containers.insert(pod.uid.clone(), container);
        Some(status(&json!({"running": {"startedAt": second}}), ready_since))
    }

    /// The Pods of a workload that have started, and are not terminating.
    pub fn started<'a>(&'a self, scene: &'a Scene, workload: Name) -> Vec<(&'a Pod, &'a Container)> {
        let pods = scene.pods_of(workload).filter(|pod| !pod.is_terminating);
        pods.filter_map(|pod| Some((pod, self.containers.get(&pod.uid)?))).collect()
    }

    pub fn starts(&self) -> usize {
        self.containers.len()
    }
}

fn status(state: &Value, since: Timestamp) -> Value {
    let is_ready = state["running"].is_object();
    let ready = json!({"type": "Ready", "status": if is_ready { "True" } else { "False" }, "lastTransitionTime": since});
    json!({"phase": "Running", "conditions": [ready], "containerStatuses": [{"name": "app", "state": state, "ready": is_ready}]})
}

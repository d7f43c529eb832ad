//! A stand-in for the scheduler and the kubelets. It starts the Pods for which there is room, and records what each has read.
//!
//! It runs on the thread that writes the Secret, so a container's start is either before a write or after it.

use std::collections::{BTreeMap, BTreeSet};

use covenant::process::clock;
use harness::Cluster;
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use super::super::fake_kubelet::patch;
use super::super::scene::{Pod, Scene};
use super::super::world::Name;
use super::world::{LEDGER, Trouble, Workload, World};

const SLOW_START: SignedDuration = SignedDuration::from_secs(4);

#[derive(Clone, Copy, Debug)]
struct Start {
    password: usize,
    time: Timestamp,
}

/// The containers of a Pod that has a node.
#[derive(Debug)]
pub struct Containers {
    /// `None` while it crashes.
    app: Option<Start>,
    proxy: Option<Start>,
    pub is_ready: bool,
    /// When `is_ready` last changed.
    transition: Timestamp,
    reported: Value,
}

/// A Pod that has failed because of a wrong password.
#[derive(Clone, Debug)]
pub struct Failure {
    pub pod: Pod,
    pub password: usize,
    pub time: Timestamp,
}

/// Pods are known by their UIDs.
#[derive(Default)]
pub struct FakeNodes {
    containers: BTreeMap<String, Containers>,
    ended: BTreeSet<String>,
    /// The Pod of each workload whose node is dead.
    pub dead: BTreeMap<Name, String>,
    pub failures: Vec<Failure>,
}

impl FakeNodes {
    /// Ends the terminating Pods, starts those for which there is room, and reports what has changed.
    pub fn work(&mut self, cluster: &Cluster, namespace: &str, scene: &Scene, world: &World) {
        for pod in scene.pods.values() {
            let path = format!("/api/v1/namespaces/{namespace}/pods/{}", pod.name);
            if self.dead.get(pod.workload) == Some(&pod.uid) {
                continue;
            }
            if pod.is_terminating {
                if self.ended.insert(pod.uid.clone()) {
                    patch(cluster, &path, &json!({"metadata": {"uid": pod.uid, "finalizers": null}}));
                }
            } else if let Some(status) = self.run(pod, scene, world) {
                patch(
                    cluster,
                    &format!("{path}/status"),
                    &json!({"metadata": {"uid": pod.uid}, "status": status}),
                );
            }
        }
    }

    /// Runs a Pod if it has a node or finds one. Returns its status, unless that stays as it is.
    fn run(&mut self, pod: &Pod, scene: &Scene, world: &World) -> Option<Value> {
        let workload = world.workload(pod.workload);
        if !self.containers.contains_key(&pod.uid)
            && self.running(scene, workload.name).len() >= workload.room()
        {
            return None;
        }
        let start = Start { password: world.password(), time: clock::now() };
        let containers = self.containers.entry(pod.uid.clone()).or_insert_with(|| Containers {
            app: None,
            proxy: workload.has_proxy.then_some(start),
            is_ready: false,
            transition: start.time,
            reported: Value::Null,
        });
        if containers.app.is_none() {
            let is_wrong = world.is_wrong(start.password);
            if is_wrong
                && !self.failures.iter().any(|it| it.pod.uid == pod.uid && it.password == start.password)
            {
                self.failures.push(Failure { pod: pod.clone(), password: start.password, time: start.time });
            }
            if !is_wrong || !workload.crashes {
                containers.app = Some(start);
            }
        }
        containers.probe(workload, world, start.time);
        let status = containers.status();
        if containers.reported == status {
            return None;
        }
        containers.reported.clone_from(&status);
        Some(status)
    }

    /// The Pods of a workload that have a live node, and are not terminating.
    pub fn running<'a>(&'a self, scene: &'a Scene, workload: Name) -> Vec<(&'a Pod, &'a Containers)> {
        let is_alive = |pod: &&Pod| !pod.is_terminating && self.dead.get(workload) != Some(&pod.uid);
        let alive = scene.pods_of(workload).filter(is_alive);
        alive.filter_map(|pod| Some((pod, self.containers.get(&pod.uid)?))).collect()
    }

    pub fn starts(&self) -> usize {
        self.containers.len()
    }
}

impl Containers {
    /// The oldest password that a running container has.
    pub fn oldest_password(&self) -> Option<usize> {
        self.app.iter().chain(&self.proxy).map(|start| start.password).min()
    }

    fn probe(&mut self, workload: &Workload, world: &World, now: Timestamp) {
        let is_ready = self.app.is_some_and(|Start { password, time }| {
            let is_starting = !self.is_ready && workload.has(Trouble::SlowStart) && now < time + SLOW_START;
            // A StatefulSet would wait for its unready old Pods. The manual tells a person to delete them.
            let is_locked_out = password < world.first_open && workload.name != LEDGER;
            !world.is_wrong(password) && !is_starting && !is_locked_out
        });
        if is_ready != self.is_ready {
            self.is_ready = is_ready;
            self.transition = now;
        }
    }

    fn status(&self) -> Value {
        let second = |time: Timestamp| Timestamp::from_second(time.as_second()).unwrap();
        let running = |start: Start| json!({"running": {"startedAt": second(start.time)}});
        let app = self.app.map_or(json!({"waiting": {"reason": "CrashLoopBackOff"}}), running);
        let mut statuses = vec![json!({"name": "app", "state": app, "ready": self.is_ready})];
        statuses
            .extend(self.proxy.map(|start| json!({"name": "proxy", "state": running(start), "ready": true})));
        let ready = json!({"type": "Ready", "status": if self.is_ready { "True" } else { "False" },
            "lastTransitionTime": second(self.transition)});
        json!({"phase": "Running", "conditions": [ready], "containerStatuses": statuses})
    }
}

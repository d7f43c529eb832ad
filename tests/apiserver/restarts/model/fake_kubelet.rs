//! A stand-in for the kubelet. It starts Pods, and records what each has read.
//!
//! It runs on the thread that writes the Secrets, so a Pod's start is either before a write or after it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use covenant::process::clock;
use harness::Cluster;
use jiff::Timestamp;
use serde_json::{Value, json};

use super::diary::is_clearly_before;
use super::scene::{Pod, Scene};
use super::world::{Name, Secret, Workload, World};

const SHUTDOWN: Duration = Duration::from_secs(2);

/// What a running container has read at its start.
pub struct Reading {
    pub pod: String,
    pub started: Timestamp,
    pub secrets: BTreeMap<Name, Secret>,
}

impl Reading {
    /// Whether the Pod has another value for `key` than `secret`, and started more than a second before that was written.
    pub fn lacks(&self, secret: &Secret, key: Name) -> bool {
        self.secrets[secret.name].value(key) != secret.value(key)
            && secret.written.get(key).is_some_and(|written| is_clearly_before(self.started, *written))
    }
}

/// Each of its maps is by the Pods' UIDs.
#[derive(Default)]
pub struct FakeKubelet {
    readings: BTreeMap<String, Reading>,
    /// Why a container does not run.
    waiting: BTreeMap<String, &'static str>,
    unready: BTreeSet<String>,
    terminating: BTreeMap<String, Instant>,
    stopped: BTreeSet<String>,
}

impl FakeKubelet {
    /// Starts each container that can start, and ends those that have had their time to shut down.
    pub fn work(&mut self, cluster: &Cluster, namespace: &str, scene: &Scene, world: &World) {
        for pod in scene.pods.values() {
            let path = format!("/api/v1/namespaces/{namespace}/pods/{}", pod.name);
            if pod.is_terminating {
                let since = self.terminating.entry(pod.uid.clone()).or_insert_with(Instant::now);
                if since.elapsed() > SHUTDOWN && self.stopped.insert(pod.uid.clone()) {
                    patch(cluster, &path, &json!({"metadata": {"uid": pod.uid, "finalizers": null}}));
                }
            } else if !self.readings.contains_key(&pod.uid)
                && let Some(status) = self.start(pod, world)
            {
                patch(
                    cluster,
                    &format!("{path}/status"),
                    &json!({"metadata": {"uid": pod.uid}, "status": status}),
                );
            }
        }
    }

    /// Tries to start a Pod's container. Returns the Pod's status, unless that stays as it is.
    fn start(&mut self, pod: &Pod, world: &World) -> Option<Value> {
        let workload = Workload::named(pod.workload);
        let secrets = || workload.secrets.iter().map(|(name, _)| &world.secrets[name]);
        if !secrets().all(|secret| workload.can_start_with(secret)) {
            return self.wait(pod, "Pending", "CreateContainerConfigError");
        }
        let is_wrong = secrets().any(Secret::has_wrong_password);
        if is_wrong && workload.crashes {
            return self.wait(pod, "Running", "CrashLoopBackOff");
        }
        if is_wrong {
            self.unready.insert(pod.uid.clone());
        }
        self.waiting.remove(&pod.uid);
        let started = clock::now();
        let reading = Reading { pod: pod.name.clone(), started, secrets: world.secrets.clone() };
        self.readings.insert(pod.uid.clone(), reading);
        let second = Timestamp::from_second(started.as_second()).unwrap();
        Some(status("Running", &json!({"running": {"startedAt": second}}), !is_wrong))
    }

    fn wait(&mut self, pod: &Pod, phase: &str, reason: &'static str) -> Option<Value> {
        if self.waiting.insert(pod.uid.clone(), reason) == Some(reason) {
            return None;
        }
        Some(status(phase, &json!({"waiting": {"reason": reason}}), false))
    }

    /// What a Pod has read, if its container runs.
    pub fn reading(&self, pod: &Pod) -> Option<&Reading> {
        if pod.is_running { self.readings.get(&pod.uid) } else { None }
    }

    /// What the running Pods of a workload have read, without those that are terminating.
    pub fn readings(&self, scene: &Scene, workload: Name) -> Vec<&Reading> {
        scene
            .pods_of(workload)
            .filter(|pod| !pod.is_terminating)
            .filter_map(|pod| self.reading(pod))
            .collect()
    }

    /// Whether a Pod cannot become ready with the Secrets as they are, or as it has read them.
    pub fn is_failing(&self, pod: &Pod) -> bool {
        !pod.is_terminating && (self.waiting.contains_key(&pod.uid) || self.unready.contains(&pod.uid))
    }

    pub fn has_read_wrong_password(&self, pod: &Pod) -> bool {
        self.unready.contains(&pod.uid)
    }

    pub fn starts(&self) -> usize {
        self.readings.len()
    }

    pub fn last_start(&self) -> Timestamp {
        self.readings.values().map(|reading| reading.started).max().unwrap()
    }
}

fn status(phase: &str, state: &Value, is_ready: bool) -> Value {
    json!({"phase": phase, "conditions": [{"type": "Ready", "status": if is_ready { "True" } else { "False" }}],
        "containerStatuses": [{"name": "app", "state": state, "ready": is_ready}]})
}

pub fn patch(cluster: &Cluster, path: &str, change: &Value) {
    let answer = cluster.patch_path(path, change);
    // The Pod may be gone, or a StatefulSet may have replaced it under the same name.
    let is_replaced = answer.body["message"].as_str().is_some_and(|it| it.to_lowercase().contains("uid"));
    assert!(answer.code == 200 || answer.code == 404 || is_replaced, "{path}: {answer:?}");
}

//! A stand-in for the scheduler and the kubelets. It runs the Pods for which there is room, and records what each has read.
//!
//! It runs on the thread that writes the Secrets, so a container's start is either before a write or after it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use covenant::process::clock;
use harness::Cluster;
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use super::common::Name;
use super::scene::{Pod, Scene};

const SLOW_START: SignedDuration = SignedDuration::from_secs(4);
/// A Pod becomes available within this time if its `minReadySeconds` is 1.
const TIME_TO_CRASH: SignedDuration = SignedDuration::from_millis(1500);
const BACK_OFF: SignedDuration = SignedDuration::from_secs(2);

/// What a world tells the kubelet about its Pods. Each has a container `app`.
pub trait FakeApps {
    /// What a container reads from the Secrets when it starts.
    type Content: Clone + Debug + PartialEq;

    fn content(&self, workload: Name) -> Self::Content;

    /// How `app` fares with the content that it has read. That can change while it runs.
    fn fate(&self, workload: Name, content: &Self::Content) -> Fate;

    /// For how many Pods the nodes have room.
    fn room(&self, _workload: Name) -> usize {
        usize::MAX
    }

    /// Whether a second container reads the Secrets too. That one never crashes.
    fn has_proxy(&self, _workload: Name) -> bool {
        false
    }

    /// How long a Pod with a finalizer stays terminating.
    fn shutdown(&self) -> SignedDuration {
        SignedDuration::ZERO
    }
}

/// A container that does not run reads the Secrets again at its next attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    Works,
    /// It takes some seconds to become ready.
    StartsSlowly,
    StaysUnready,
    /// A Secret or a key is missing.
    CannotStart,
    CrashesAtOnce,
    /// It is ready until it crashes.
    CrashesSoon,
    /// Like `CrashesSoon`, but the Pod claims to be ready since a later time. So even on a busy machine, Kubernetes learns of
    /// the crash before `minReadySeconds` has passed. Without that field, the Pod is still available at once.
    CrashesBeforeAvailable,
}

/// A container's attempt to start.
#[derive(Clone, Debug)]
pub struct Start<C> {
    pub content: C,
    pub time: Timestamp,
}

/// The containers of a Pod that has a node.
#[derive(Debug)]
pub struct Containers<C> {
    /// The last attempt, also if it has failed.
    pub app: Start<C>,
    pub proxy: Option<Start<C>>,
    pub is_running: bool,
    pub is_ready: bool,
    /// How often `app` has crashed. Crashes at once count as one, or every attempt would need a report.
    pub crashes: usize,
    next_attempt: Timestamp,
    /// The `lastTransitionTime` of the condition Ready.
    transition: Timestamp,
}

/// Pods are known by their UIDs.
pub struct FakeKubelet<C> {
    pub containers: BTreeMap<String, Containers<C>>,
    /// The first attempt of each Pod with each content that does not work.
    pub failures: Vec<(Pod, Start<C>)>,
    /// The Pod of each workload whose node is dead.
    pub dead: BTreeMap<Name, String>,
    /// The longest time for which the API server has shown a Pod as ready that [crashes soon](Fate::CrashesSoon).
    pub longest_ready_before_crash: SignedDuration,
    /// Since when it shows each such Pod as ready.
    about_to_crash: BTreeMap<String, Timestamp>,
    reported: BTreeMap<String, Value>,
    terminating: BTreeMap<String, Timestamp>,
    ended: BTreeSet<String>,
}

impl<C: Clone + PartialEq> FakeKubelet<C> {
    pub const fn new() -> Self {
        Self {
            containers: BTreeMap::new(),
            failures: Vec::new(),
            dead: BTreeMap::new(),
            longest_ready_before_crash: SignedDuration::ZERO,
            about_to_crash: BTreeMap::new(),
            reported: BTreeMap::new(),
            terminating: BTreeMap::new(),
            ended: BTreeSet::new(),
        }
    }

    /// Ends the Pods that have had their time to shut down, runs the others, and reports what has changed.
    pub fn work(
        &mut self,
        cluster: &Cluster,
        namespace: &str,
        scene: &Scene,
        apps: &impl FakeApps<Content = C>,
    ) {
        for pod in scene.pods.values() {
            if self.is_dead(pod) {
                continue;
            }

            let path = format!("/api/v1/namespaces/{namespace}/pods/{}", pod.name);
            if pod.is_terminating {
                let since = *self.terminating.entry(pod.uid.clone()).or_insert_with(clock::now);
                if since + apps.shutdown() <= clock::now() && self.ended.insert(pod.uid.clone()) {
                    patch(cluster, &path, &json!({"metadata": {"uid": pod.uid, "finalizers": null}}));
                }
            } else if let Some(status) = self.run(pod, scene, apps)
                && self.reported.get(&pod.uid) != Some(&status)
            {
                let change = json!({"metadata": {"uid": pod.uid}, "status": status});
                patch(cluster, &format!("{path}/status"), &change);
                self.reported.insert(pod.uid.clone(), status);
            }
        }

        // This follows the reports, because sending them can take long.
        self.about_to_crash.retain(|uid, since| {
            self.longest_ready_before_crash =
                self.longest_ready_before_crash.max(clock::now().duration_since(*since));
            scene.pods.contains_key(uid) && self.containers[uid].is_ready
        });
    }

    /// Runs a Pod if it has a node or finds one, and returns its status.
    fn run(&mut self, pod: &Pod, scene: &Scene, apps: &impl FakeApps<Content = C>) -> Option<Value> {
        let workload = pod.workload;
        if !self.containers.contains_key(&pod.uid)
            && self.placed(scene, workload).len() >= apps.room(workload)
        {
            return None;
        }

        let now = clock::now();
        let start = || Start { content: apps.content(workload), time: now };
        let containers = self.containers.entry(pod.uid.clone()).or_insert_with(|| Containers {
            app: start(),
            proxy: apps.has_proxy(workload).then(start),
            is_running: false,
            is_ready: false,
            crashes: 0,
            next_attempt: now,
            transition: now,
        });
        let is_starting = !containers.is_running && containers.next_attempt <= now;
        if is_starting {
            containers.app = start();
        }

        let fate = apps.fate(workload, &containers.app.content);
        if is_starting {
            containers.is_running = !matches!(fate, Fate::CannotStart | Fate::CrashesAtOnce);
            if fate == Fate::CrashesAtOnce {
                containers.crashes = containers.crashes.max(1);
            }
            let is_known = self
                .failures
                .iter()
                .any(|(it, start)| it.uid == pod.uid && start.content == containers.app.content);
            if !matches!(fate, Fate::Works | Fate::StartsSlowly) && !is_known {
                self.failures.push((pod.clone(), containers.app.clone()));
            }
        }

        containers.meet(fate, now);
        if is_starting && fate == Fate::CrashesSoon {
            self.about_to_crash.insert(pod.uid.clone(), second(now));
        }
        Some(containers.status(fate))
    }

    /// The Pods of a workload that have a live node, and are not terminating.
    pub fn placed<'a>(&'a self, scene: &'a Scene, workload: Name) -> Vec<(&'a Pod, &'a Containers<C>)> {
        let alive = scene.pods_of(workload).filter(|pod| !pod.is_terminating && !self.is_dead(pod));
        alive.filter_map(|pod| Some((pod, self.containers.get(&pod.uid)?))).collect()
    }

    fn is_dead(&self, pod: &Pod) -> bool {
        self.dead.get(pod.workload) == Some(&pod.uid)
    }
}

impl<C> Containers<C> {
    /// Lets `app` crash, become ready or become unready, if the time has come.
    fn meet(&mut self, fate: Fate, now: Timestamp) {
        let age = now.duration_since(self.app.time);
        if self.is_running
            && matches!(fate, Fate::CrashesSoon | Fate::CrashesBeforeAvailable)
            && age >= TIME_TO_CRASH
        {
            self.is_running = false;
            self.crashes += 1;
            self.next_attempt = now + BACK_OFF;
        }

        let is_ready = match fate {
            Fate::StartsSlowly => self.is_ready || age >= SLOW_START,
            Fate::StaysUnready => false,
            _ => self.is_running,
        };
        if is_ready != self.is_ready {
            let is_postdated = is_ready && fate == Fate::CrashesBeforeAvailable;
            self.is_ready = is_ready;
            self.transition = if is_postdated { now + SignedDuration::from_hours(1) } else { now };
        }
    }

    fn status(&self, fate: Fate) -> Value {
        let running = |start: &Start<C>| json!({"running": {"startedAt": second(start.time)}});
        let (phase, state) = match fate {
            _ if self.is_running => ("Running", running(&self.app)),
            Fate::CannotStart => ("Pending", json!({"waiting": {"reason": "CreateContainerConfigError"}})),
            _ => ("Running", json!({"waiting": {"reason": "CrashLoopBackOff"}})),
        };

        let app =
            json!({"name": "app", "state": state, "ready": self.is_ready, "restartCount": self.crashes});
        let proxy =
            self.proxy.iter().map(|start| json!({"name": "proxy", "state": running(start), "ready": true}));
        let statuses: Value = [app].into_iter().chain(proxy).collect();
        let ready = json!({"type": "Ready", "status": if self.is_ready { "True" } else { "False" },
            "lastTransitionTime": second(self.transition)});
        json!({"phase": phase, "conditions": [ready], "containerStatuses": statuses})
    }
}

fn second(time: Timestamp) -> Timestamp {
    Timestamp::from_second(time.as_second()).unwrap()
}

fn patch(cluster: &Cluster, path: &str, change: &Value) {
    let answer = cluster.patch_path(path, change);
    // The Pod may be gone, or a StatefulSet may have replaced it under the same name.
    let is_replaced = answer.body["message"].as_str().is_some_and(|it| it.to_lowercase().contains("uid"));
    assert!(answer.code == 200 || answer.code == 404 || is_replaced, "{path}: {answer:?}");
}

//! What the Pods have read, as the checks ask for it.

use std::collections::BTreeMap;

use jiff::Timestamp;

use super::super::common::{Name, is_clearly_before};
use super::super::fake_kubelet;
use super::super::scene::{Pod, Scene};
use super::world::Secret;

pub type FakeKubelet = fake_kubelet::FakeKubelet<BTreeMap<Name, Secret>>;

/// What a running container has read at its start.
pub struct Reading<'a> {
    pub pod: &'a str,
    pub started: Timestamp,
    pub secrets: &'a BTreeMap<Name, Secret>,
}

impl Reading<'_> {
    /// Whether the Pod has another value for `key` than `secret`, and started more than a second before that was written.
    pub fn lacks(&self, secret: &Secret, key: Name) -> bool {
        self.secrets[secret.name].value(key) != secret.value(key)
            && secret.written.get(key).is_some_and(|written| is_clearly_before(self.started, *written))
    }
}

impl FakeKubelet {
    /// What a Pod has read, if its container runs. In this world, a container that has run never starts again.
    pub fn reading<'a>(&'a self, pod: &'a Pod) -> Option<Reading<'a>> {
        let app = &self.containers.get(&pod.uid).filter(|_| pod.is_running)?.app;
        Some(Reading { pod: &pod.name, started: app.time, secrets: &app.content })
    }

    /// What the running Pods of a workload have read, without those that are terminating.
    pub fn readings<'a>(&'a self, scene: &'a Scene, workload: Name) -> Vec<Reading<'a>> {
        self.placed(scene, workload).into_iter().filter_map(|(pod, _)| self.reading(pod)).collect()
    }

    /// Whether a Pod cannot become ready with the Secrets as they are, or as it has read them.
    pub fn is_failing(&self, pod: &Pod) -> bool {
        !pod.is_terminating && self.containers.get(&pod.uid).is_some_and(|it| !it.is_ready)
    }

    /// Since when a Pod has run with a password that works.
    pub fn ready_since(&self, pod: &Pod) -> Option<Timestamp> {
        self.containers.get(&pod.uid).filter(|it| pod.is_running && it.is_ready).map(|it| it.app.time)
    }

    pub fn last_start(&self) -> Timestamp {
        self.containers.values().filter(|it| it.is_running).map(|it| it.app.time).max().unwrap()
    }
}

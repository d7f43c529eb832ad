//! The checks of a run with crashing Pods. Only the one for promise 5 looks at Covenant's status.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use super::super::common::{DB, Kind, MAIL, Name, WEB, is_clearly_before};
use super::super::fake_kubelet::{FakeApps as _, FakeKubelet, Fate};
use super::super::history::Event;
use super::super::scene::{Change, Scene};
use super::world::{LIMITS, World};

const HELD_BACK: &str = "promise 2 (a wrong password stops at the first workload)";
const KEPT: &str = "promise 2 (a rolling Deployment keeps its old Pods while the new ones crash)";
const ARRIVES: &str = "promise 3 (a corrected password arrives, and the specs end as they began)";
const CURRENT: &str = "promise 5 (PodsCurrent is True only if no Pod is outdated)";
const PROVEN: &str = "promise 5 (PodsCurrent is not True while the Pods of a restart crash)";

/// The write of a password.
pub struct Write {
    pub secret: Name,
    pub password: usize,
    pub begun: Timestamp,
    /// The Secret's resourceVersion, once the controller has read it.
    pub version: Option<String>,
}

/// The present state of a run.
pub struct Now<'a> {
    pub world: &'a World,
    pub scene: &'a Scene,
    pub kubelet: &'a FakeKubelet<BTreeMap<Name, usize>>,
    /// The writes since the workloads were last at rest.
    pub writes: &'a [Write],
}

impl Now<'_> {
    /// Whether a busy machine has delayed the report of a crash for so long that the wrong password seemed to work.
    pub fn was_crash_late(&self) -> bool {
        self.kubelet.longest_ready_before_crash.as_secs() >= LIMITS.delay_seconds
    }

    /// Describes the harm that a wrong password has done beyond what the manual allows.
    pub fn harm(&self) -> Option<String> {
        let world = self.world;
        let secret = [DB, MAIL].into_iter().find(|name| world.is_wrong(name, world.password(name)))?;
        for name in world.order {
            let pods = self.kubelet.placed(self.scene, name);
            let working =
                pods.iter().filter(|(_, it)| world.fate(name, &it.app.content) == Fate::Works).count();

            // The order holds only within one contract, so `mail` may restart `web` out of turn.
            let may_fail = name == world.workloads_of(secret)[0]
                || (name == WEB && self.writes.iter().any(|write| write.secret == MAIL))
                || world.released.contains(name);
            if working < pods.len() && !may_fail && !self.was_crash_late() {
                return Some(format!("{HELD_BACK}: it has reached {name}"));
            }

            let rolls = Kind::of(name) == Kind::Deployment && !(name == WEB && world.recreates);
            if rolls && world.is_guarded(name) && working < world.replicas_of(name) {
                return Some(format!("{KEPT}: {name} has {working} working Pods"));
            }
        }
        None
    }

    /// Says why the workloads are not at rest with the current passwords. A Pod that started just after a write is restarted
    /// once more, so the status says when no restart is left.
    pub fn unrest(&self) -> Option<String> {
        let waiting = self.writes.iter().find(|write| !self.scene.statuses[write.secret].are_pods_current);
        let lack = waiting.map(|write| format!("PodsCurrent of {} is not True", write.secret));
        let lack = lack.or_else(|| self.world.order.into_iter().find_map(|name| self.lack(name)))?;
        Some(format!("{ARRIVES}: {lack}"))
    }

    fn lack(&self, name: Name) -> Option<String> {
        for (pod, containers) in self.kubelet.placed(self.scene, name) {
            if containers.app.content != self.world.content(name) {
                return Some(format!("{} has {:?}", pod.name, containers.app.content));
            }
        }
        if !self.scene.is_complete(name) {
            return Some(format!("the rollout of {name} does not end"));
        }

        let seconds = self.scene.rollouts[name].min_ready_seconds;
        (seconds != self.world.min_ready_of(name).unwrap_or(0))
            .then(|| format!("{name} has minReadySeconds: {seconds}"))
    }

    /// Replays the history, and describes a status that was wrongly True for one of the writes.
    pub fn false_status(&self, events: &[Event]) -> Option<String> {
        let mut scene = Scene::default();
        // The restarts for a wrong password, each with its annotation.
        let mut doomed = BTreeSet::new();
        for event in events {
            scene.apply(event.change.clone());
            let Change::Contract(_, status) = &event.change else { continue };
            let is_read = |write: &&Write| write.version.is_some() && write.version == status.secret_version;
            let Some(write @ Write { secret, .. }) = self.writes.iter().find(is_read) else { continue };

            let is_wrong = self.world.is_wrong(secret, write.password) && !self.was_crash_late();
            for (name, restart) in &status.running {
                if is_wrong && restart.for_change.as_second() >= write.begun.as_second() {
                    doomed.insert((write.begun, *name, Some(restart.for_change)));
                }
            }
            if !status.are_pods_current {
                continue;
            }

            for &name in self.world.workloads_of(secret) {
                if let Some(pod) = self.outdated_pod(&scene, name, write) {
                    return Some(format!(
                        "{CURRENT}: it is True for {secret} at {:.1}, despite {pod}",
                        event.time
                    ));
                }
                // An undo takes the annotation away, and ends the restart.
                if doomed.contains(&(write.begun, name, scene.rollouts[name].restarted_for)) {
                    return Some(format!(
                        "{PROVEN}: it is True for {secret} at {:.1}, despite {name}",
                        event.time
                    ));
                }
            }
        }
        None
    }

    /// The kubelet knows only a Pod's last start. If that one lacks the password, so did all before it.
    fn outdated_pod<'a>(&self, scene: &'a Scene, workload: Name, write: &Write) -> Option<&'a str> {
        let pod = scene.pods_of(workload).filter(|pod| pod.is_running).find(|pod| {
            let app = &self.kubelet.containers[&pod.uid].app;
            app.content[write.secret] < write.password && is_clearly_before(app.time, write.begun)
        })?;
        Some(&pod.name)
    }
}

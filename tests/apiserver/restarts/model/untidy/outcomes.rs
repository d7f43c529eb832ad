//! The checks of an untidy run. They use the test's own writes, the Pods and the workloads. Each exception is one that the
//! manual names.

use std::collections::{BTreeMap, BTreeSet};

use jiff::{SignedDuration, Timestamp};

use super::super::common::{LEDGER, Name, is_clearly_before};
use super::super::fake_kubelet::{FakeApps as _, FakeKubelet};
use super::super::scene::{Pod, Scene};
use super::world::{Trouble, Workload, World};

const AT_MOST_ONE: &str = "a wrong value breaks at most one workload of a contract";
const REPLACED: &str = "a revoked password is replaced in bounded time";
const ARRIVES: &str = "a good password reaches each workload that no failing one precedes";

/// Someone else's Pod holds back later workloads only if it starts within the progress deadline. The rest of that deadline is
/// for Covenant, which keeps a list of Pods for five seconds, and counts in whole seconds.
const PROMPT_START: SignedDuration = SignedDuration::from_secs(5);

/// The write of a password.
pub struct Write {
    pub begun: Timestamp,
    /// When the controller had read it.
    pub seen: Timestamp,
    /// The workloads that had not finished with the previous password.
    pub behind: BTreeSet<Name>,
}

/// The present state of a run.
pub struct Now<'a> {
    pub world: &'a World,
    pub scene: &'a Scene,
    pub kubelet: &'a FakeKubelet<usize>,
    /// By password. The first password has no write.
    pub writes: &'a BTreeMap<usize, Write>,
}

impl Write {
    /// Whether a pod template with this annotation comes from a restart for this write, or for a later one.
    fn has_caused(&self, restarted_for: Option<Timestamp>) -> bool {
        restarted_for.is_some_and(|time| time.as_second() >= self.begun.as_second())
    }
}

impl Now<'_> {
    /// Describes how Covenant has brought a wrong password to a workload, although an earlier one fails with it.
    ///
    /// An earlier workload can also fail after a later one: the later one got the value from someone else, or had the first turn
    /// because it had not finished with an earlier change.
    pub fn spread(&self) -> Option<String> {
        let place = |pod: &Pod| self.world.workloads.iter().position(|it| it.name == pod.workload);
        for (later, failure) in &self.kubelet.failures {
            let password = failure.content;
            let write = &self.writes[&password];
            if !write.has_caused(later.restarted_for) || write.behind.contains(later.workload) {
                continue;
            }

            let holder = self.kubelet.failures.iter().find(|(earlier, start)| {
                start.content == password
                    && place(earlier) < place(later)
                    && (write.has_caused(earlier.restarted_for) || start.time < write.begun + PROMPT_START)
            });
            if let Some((earlier, _)) = holder {
                return Some(format!(
                    "{AT_MOST_ONE}: password {password} has broken {}, and a restart has brought it to {}",
                    earlier.name, later.name
                ));
            }
        }
        None
    }

    /// The workloads that may not have finished with the password of `write`.
    pub fn behind(&self, write: Option<&Write>) -> BTreeSet<Name> {
        let awaits_restart = |name: Name| {
            write.is_some_and(|write| {
                !write.has_caused(self.scene.rollouts[name].restarted_for)
                    && self.scene.pods_of(name).any(|pod| !is_clearly_before(write.seen, pod.created))
            })
        };
        let names = self.world.workloads.iter().map(|workload| workload.name);
        names.filter(|name| !self.scene.is_complete(name) || awaits_restart(name)).collect()
    }

    /// Describes a workload that must still get the Secret's password.
    ///
    /// A revocation must reach every workload that can be restarted. Another password may be held by an earlier workload that
    /// cannot, or wait ten minutes for the running restart of the StatefulSet.
    pub fn owed(&self) -> Option<String> {
        let workloads = self.world.workloads.iter();
        if self.world.first_open == self.world.password() {
            let lack = workloads.filter(|it| it.can_restart()).find_map(|it| self.lack(it))?;
            return Some(format!("{REPLACED}: {lack}"));
        }
        if self.world.workload(LEDGER).has(Trouble::DeadNode) {
            return None;
        }
        let lack = workloads.take_while(|it| it.can_restart()).find_map(|it| self.lack(it))?;
        Some(format!("{ARRIVES}: {lack}"))
    }

    /// Says why a workload does not run with the Secret's password, as far as the nodes have room.
    fn lack(&self, workload: &Workload) -> Option<String> {
        let running = self.kubelet.placed(self.scene, workload.name);
        for (pod, containers) in &running {
            let starts = containers.proxy.iter().chain(containers.is_running.then_some(&containers.app));
            if let Some(old) = starts.map(|start| start.content).find(|it| *it != self.world.password()) {
                return Some(format!("{} still has password {old}", pod.name));
            }
        }
        let ready = running.iter().filter(|(_, containers)| containers.is_ready).count();
        (ready < workload.replicas.min(self.world.room(workload.name)))
            .then(|| format!("{} has {ready} ready Pods", workload.name))
    }
}

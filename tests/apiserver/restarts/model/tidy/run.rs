//! Takes the steps of the tidy world.

use std::collections::BTreeMap;

use covenant::process::clock;
use jiff::{SignedDuration, Timestamp};

use super::super::common::{Kind, Name, SECOND};
use super::super::leader::Leader;
use super::super::runner::{self, Model};
use super::super::scene::text;
use super::arrival::{ARRIVES, Arrival, Now};
use super::diary::{Diary, View};
use super::steps::{Content, Step};
use super::world::{Setting, WORKLOADS, Workload, World};
use super::{objects, promises};

pub type Run<'a> = runner::Run<'a, World, Notes>;

/// The writes that no controller has seen yet.
struct Unseen {
    begun: Timestamp,
    /// The Secrets whose last write has a stamp, each with the end of that write.
    stamps: BTreeMap<Name, Timestamp>,
}

#[derive(Default)]
pub struct Notes {
    diary: Diary,
    unseen: Option<Unseen>,
    arrival: Arrival,
    /// How many restarts the oracle has checked.
    restarts: usize,
}

impl Model for Run<'_> {
    type Step = Step;

    fn set_up(&mut self) {
        let begun = clock::now();
        for (name, secret) in self.world.secrets.clone().into_iter().filter(|(_, secret)| secret.exists) {
            let created = self.create(objects::secret(&secret));
            self.world.secret_mut(name).resource_version = text(&created["metadata"]["resourceVersion"]);
        }
        for workload in &WORKLOADS {
            self.apply(objects::workload(&self.world, workload, 0));
        }
        for contract in self.world.contracts.values() {
            self.apply(objects::contract(contract));
        }
        self.wait(Self::unrest);
        self.start_leader();
        self.wait(Self::stale_status);
        self.notes.diary.views.push(View {
            world: self.world.clone(),
            begun,
            visible: begun,
            seen: clock::now(),
        });
        self.pause(SECOND);
    }

    fn take(&mut self, step: Step) {
        match step {
            Step::Release(name) => {
                let workload = Workload::named(name);
                self.apply(objects::workload(&self.world, workload, self.times.len()));
                self.pause(SECOND);
            }
            Step::DeleteUnreadyPods => {
                for pod in self.history.scene.pods.values().filter(|pod| self.kubelet.is_failing(pod)) {
                    self.stage.delete(&self.namespace, "pods", &pod.name);
                }
            }
            Step::StopLeader(end) => {
                self.leader.take().unwrap().end(end);
                // Covenant trusts only a stamp from a later second than its last check.
                self.pause(SECOND * 2);
            }
            Step::StartLeader => {
                self.start_leader();
                self.wait_for_the_lease();
                self.record_view(false);
            }
            Step::ReplaceLeader(end) => {
                self.start_leader().unwrap().end(end);
                self.wait_for_the_lease();
            }
            Step::Pause(seconds) => self.pause(SignedDuration::from_secs(seconds.into())),
            Step::Settle => self.settle(),
            Step::Finish => {
                self.settle();
                self.wait(Self::contract_without_current_pods);
                self.check();
            }
            _ => self.write(step),
        }
    }

    fn summary(&self) -> String {
        format!("{} restarts", self.notes.restarts)
    }

    fn before_giving_up(&mut self) {
        if self.stale_status().is_none() && self.notes.unseen.is_none() && !self.notes.diary.views.is_empty()
        {
            // Another broken promise may be the cause.
            self.check();
        }
    }
}

impl Run<'_> {
    /// Takes a step that writes a Secret or a contract.
    fn write(&mut self, step: Step) {
        let before = self.world.clone();
        let begun = clock::now();
        self.world.apply(step, begun);
        self.notes.unseen.get_or_insert(Unseen { begun, stamps: BTreeMap::new() });
        match step {
            Step::Write(name, ..)
            | Step::Revoke(name)
            | Step::RenameKey(name)
            | Step::CreateSecret(name, _)
            | Step::RestoreSecret(name) => {
                let (before, after) = (&before.secrets[name], &self.world.secrets[name]);
                let stored = if before.exists {
                    self.stage.cluster.patch(
                        "secret",
                        &self.namespace,
                        name,
                        &objects::secret_patch(before, after),
                    )
                } else {
                    self.create(objects::secret(after))
                };
                self.world.secret_mut(name).resource_version = text(&stored["metadata"]["resourceVersion"]);

                let stamps = &mut self.notes.unseen.as_mut().unwrap().stamps;
                if matches!(step, Step::Write(_, _, Content::Removed)) {
                    stamps.remove(name);
                } else {
                    stamps.insert(name, clock::now());
                }
            }
            Step::DeleteSecret(name) => self.stage.delete(&self.namespace, "secrets", name),
            Step::TurnOn(name, _) | Step::TurnOff(name, _) | Step::Reorder(name) => {
                self.apply(objects::contract(&self.world.contracts[name]));
            }
            _ => unreachable!("{step:?} writes nothing"),
        }
        if self.leader.is_some() {
            self.record_view(true);
        } else {
            self.pause(SECOND);
        }
    }

    /// Waits until the statuses reflect the unseen writes, and adds those to the diary.
    fn record_view(&mut self, had_leader: bool) {
        let Some(Unseen { begun, mut stamps }) = self.notes.unseen.take() else { return };
        let last_write = self.times[self.times.len() - 1];
        self.wait(Self::stale_status);
        let seen = clock::now();
        // A new leader reads everything first. An old one may be in the middle of a decision until it reports the write.
        let mut visible = last_write;
        if had_leader {
            visible = seen.max(begun + SECOND);
            stamps.clear();
        }
        self.notes.diary.views.push(View { world: self.world.clone(), begun, visible, seen });
        let now = Now { diary: &self.notes.diary, scene: &self.history.scene, kubelet: &self.kubelet };
        self.notes.arrival.follow(&now, &stamps);
        self.pause(SECOND);
    }

    /// Returns the controller that has led so far.
    fn start_leader(&mut self) -> Option<Leader> {
        self.start_controller(&self.stage.kubeconfig, self.world.limits)
    }

    fn settle(&mut self) {
        if self.leader.is_none() {
            self.wait(Self::unrest);
            self.pause(SECOND * 2);
            return;
        }
        // A forbidden restart gets the time to happen.
        self.pause(SignedDuration::from_secs(self.world.limits.delay_seconds));
        self.wait(|run| {
            let owed = run.notes.arrival.owed(&run.now()).map(|owed| format!("{ARRIVES}: {owed}"));
            owed.or_else(|| run.unrest()).or_else(|| run.running_deployment())
        });
        self.check();
    }

    fn now(&self) -> Now<'_> {
        Now { diary: &self.notes.diary, scene: &self.history.scene, kubelet: &self.kubelet }
    }

    fn unrest(&self) -> Option<String> {
        let rests = |name| self.history.scene.is_complete(name) || self.now().has_failing_pod(name);
        let restless = WORKLOADS.iter().find(|workload| !rests(workload.name))?;
        Some(format!("the rollout of {} does not end", restless.name))
    }

    /// A Deployment's restart soon finishes or is stuck, and either can let another restart begin.
    fn running_deployment(&self) -> Option<String> {
        let mut running = self.history.scene.statuses.values().flat_map(|status| status.running.keys());
        let name = running.find(|name| Kind::of(name) == Kind::Deployment)?;
        Some(format!("the restart of {name} is neither done nor stuck"))
    }

    fn stale_status(&self) -> Option<String> {
        let stale = self.world.contracts.values().find(|contract| {
            let secret = &self.world.secrets[contract.secret];
            let version = secret.exists.then_some(&secret.resource_version);
            self.history.scene.statuses.get(contract.name).is_none_or(|status| {
                status.observed_generation != Some(contract.generation)
                    || status.secret_version.as_ref() != version
            })
        })?;
        Some(format!("the status of {} does not reflect the last write", stale.name))
    }

    fn contract_without_current_pods(&self) -> Option<String> {
        let mut restarting = self.world.contracts.values().filter(|it| it.has(Setting::RestartOnChange));
        let contract = restarting.find(|it| !self.history.scene.statuses[it.name].are_pods_current)?;
        Some(format!("{ARRIVES}: PodsCurrent of {} does not become True", contract.name))
    }

    /// Checks the history so far.
    fn check(&mut self) {
        let events = self.history.in_order(self.stage, &self.namespace);
        self.notes.restarts = promises::check(&events, &self.notes.diary, &self.kubelet)
            .unwrap_or_else(|broken| panic!("{broken}"));
    }
}

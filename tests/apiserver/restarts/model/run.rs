//! Takes the steps of one seed, in a namespace of its own.

use std::collections::BTreeMap;

use covenant::process::clock;
use jiff::{SignedDuration, Timestamp};
use serde_json::Value;

use super::arrival::{ARRIVES, Arrival, Now};
use super::diary::{Diary, SECOND, View};
use super::fake_kubelet::FakeKubelet;
use super::history::History;
use super::leader::{self, Leader};
use super::patience::{TICK, Ticking};
use super::scene::text;
use super::steps::{Content, Step};
use super::world::{Kind, Name, Setting, WORKLOADS, Workload, World};
use super::{Model, Stage, objects, promises};

/// The writes that no controller has seen yet.
struct Unseen {
    begun: Timestamp,
    /// The Secrets whose last write has a stamp, each with the end of that write.
    stamps: BTreeMap<Name, Timestamp>,
}

pub struct Run<'a> {
    stage: &'a Stage,
    namespace: String,
    world: World,
    diary: Diary,
    unseen: Option<Unseen>,
    history: History,
    kubelet: FakeKubelet,
    arrival: Arrival,
    leader: Option<Leader>,
    /// When each step so far began.
    times: Vec<Timestamp>,
    /// How many restarts the oracle has checked.
    restarts: usize,
}

impl<'a> Run<'a> {
    /// `namespace` is the run's namespace, as it was created.
    pub fn new(stage: &'a Stage, namespace: &Value, world: World) -> Self {
        Self {
            stage,
            namespace: text(&namespace["metadata"]["name"]),
            world,
            diary: Diary::default(),
            unseen: None,
            history: History::start(stage, namespace),
            kubelet: FakeKubelet::default(),
            arrival: Arrival::default(),
            leader: None,
            times: Vec::new(),
            restarts: 0,
        }
    }
}

impl Model for Run<'_> {
    type Step = Step;

    fn set_up(&mut self) {
        let cluster = self.stage.cluster;
        let begun = clock::now();
        leader::install(self.stage, &self.namespace);
        cluster.wait_for("serviceaccount", &self.namespace, "default", |_| true);
        for secret in self.world.secrets.values_mut().filter(|secret| secret.exists) {
            let created = cluster.create(&objects::secret(&self.namespace, secret));
            secret.resource_version = text(&created["metadata"]["resourceVersion"]);
        }
        for workload in &WORKLOADS {
            cluster.apply(&objects::workload(&self.namespace, &self.world, workload, 0));
        }
        for contract in self.world.contracts.values() {
            cluster.apply(&objects::contract(&self.namespace, contract));
        }
        self.wait(Self::unrest);
        self.leader = Some(self.start_controller());
        self.wait(Self::stale_status);
        self.diary.views.push(View { world: self.world.clone(), begun, visible: begun, seen: clock::now() });
        self.pause(SECOND);
    }

    fn take(&mut self, step: Step) {
        let cluster = self.stage.cluster;
        self.times.push(clock::now());
        match step {
            Step::Release(name) => {
                let workload = Workload::named(name);
                cluster.apply(&objects::workload(&self.namespace, &self.world, workload, self.times.len()));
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
                self.leader = Some(self.start_controller());
                self.wait_for_the_lease();
                self.record_view(false);
            }
            Step::ReplaceLeader(end) => {
                let next = self.start_controller();
                self.leader.replace(next).unwrap().end(end);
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
        format!("{} restarts", self.restarts)
    }

    fn describe(&self) -> Vec<String> {
        let mut lines = vec![format!("{:?}", self.world.limits)];
        lines.extend(self.world.contracts.values().map(|contract| format!("{contract:?}")));
        lines.extend(self.pods());
        lines
    }
}

impl Run<'_> {
    /// Takes a step that writes a Secret or a contract.
    fn write(&mut self, step: Step) {
        let cluster = self.stage.cluster;
        let before = self.world.clone();
        let begun = clock::now();
        self.world.apply(step, begun);
        let unseen = self.unseen.get_or_insert(Unseen { begun, stamps: BTreeMap::new() });
        match step {
            Step::Write(name, ..)
            | Step::Revoke(name)
            | Step::RenameKey(name)
            | Step::CreateSecret(name, _)
            | Step::RestoreSecret(name) => {
                let secret = self.world.secret_mut(name);
                let stored = if before.secrets[name].exists {
                    cluster.patch(
                        "secret",
                        &self.namespace,
                        name,
                        &objects::secret_patch(&before.secrets[name], secret),
                    )
                } else {
                    cluster.create(&objects::secret(&self.namespace, secret))
                };
                secret.resource_version = text(&stored["metadata"]["resourceVersion"]);
                if matches!(step, Step::Write(_, _, Content::Removed)) {
                    unseen.stamps.remove(name);
                } else {
                    unseen.stamps.insert(name, clock::now());
                }
            }
            Step::DeleteSecret(name) => self.stage.delete(&self.namespace, "secrets", name),
            Step::TurnOn(name, _) | Step::TurnOff(name, _) | Step::Reorder(name) => {
                cluster.apply(&objects::contract(&self.namespace, &self.world.contracts[name]));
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
        let Some(Unseen { begun, mut stamps }) = self.unseen.take() else { return };
        let last_write = self.times[self.times.len() - 1];
        self.wait(Self::stale_status);
        let seen = clock::now();
        // A new leader reads everything first. An old one may be in the middle of a decision until it reports the write.
        let mut visible = last_write;
        if had_leader {
            visible = seen.max(begun + SECOND);
            stamps.clear();
        }
        self.diary.views.push(View { world: self.world.clone(), begun, visible, seen });
        let now = Now { diary: &self.diary, scene: &self.history.scene, kubelet: &self.kubelet };
        self.arrival.follow(&now, &stamps);
        self.pause(SECOND);
    }

    fn start_controller(&self) -> Leader {
        Leader::start(
            self.stage,
            &self.stage.kubeconfig,
            &self.namespace,
            self.times.len(),
            self.world.limits,
        )
    }

    fn wait_for_the_lease(&mut self) {
        self.wait(|run| match &run.leader {
            Some(leader) if leader.leads() => None,
            _ => Some("no controller gets the Lease".to_owned()),
        });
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
            let owed = run.arrival.owed(&run.now()).map(|owed| format!("{ARRIVES}: {owed}"));
            owed.or_else(|| run.unrest()).or_else(|| run.running_deployment())
        });
        self.check();
    }

    fn now(&self) -> Now<'_> {
        Now { diary: &self.diary, scene: &self.history.scene, kubelet: &self.kubelet }
    }

    fn unrest(&self) -> Option<String> {
        let rests = |name| self.history.scene.is_complete(name) || self.now().has_failing_pod(name);
        let restless = WORKLOADS.iter().find(|workload| !rests(workload.name))?;
        Some(format!("the rollout of {} does not end", restless.name))
    }

    /// A Deployment's restart soon finishes or is stuck, and either can let another restart begin.
    fn running_deployment(&self) -> Option<String> {
        let mut running = self.history.scene.statuses.values().flat_map(|status| status.running.keys());
        let name = running.find(|name| Workload::named(name).kind == Kind::Deployment)?;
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
        self.restarts =
            promises::check(&events, &self.diary, &self.kubelet).unwrap_or_else(|broken| panic!("{broken}"));
    }

    /// Describes the running Pods, for a failure.
    fn pods(&self) -> Vec<String> {
        let describe = |pod| match self.kubelet.reading(pod) {
            Some(reading) => {
                let secrets: Vec<_> = reading.secrets.values().map(|it| (it.name, &it.values)).collect();
                format!("{} started at {:.1} with {secrets:?}", reading.pod, reading.started)
            }
            None => format!("{pod:?}"),
        };
        self.history.scene.pods.values().map(describe).collect()
    }
}

impl Ticking for Run<'_> {
    fn stage(&self) -> &Stage {
        self.stage
    }

    fn starts(&self) -> usize {
        self.kubelet.starts()
    }

    fn tick(&mut self) {
        self.history.receive(TICK);
        self.kubelet.work(self.stage.cluster, &self.namespace, &self.history.scene, &self.world);
        if let Some(leader) = &self.leader {
            leader.keep_running();
        }
    }

    fn before_giving_up(&mut self) {
        if self.stale_status().is_none() && self.unseen.is_none() && !self.diary.views.is_empty() {
            // Another broken promise may be the cause.
            self.check();
        }
    }
}

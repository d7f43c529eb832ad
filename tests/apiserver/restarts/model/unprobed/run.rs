//! Takes the steps of one seed without probes, in a namespace of its own, and checks the Pods after each event.

use std::collections::BTreeSet;

use covenant::api::names::REVOKED_AT_ANNOTATION;
use covenant::process::clock;
use harness::Finished as _;
use jiff::SignedDuration;
use serde_json::{Value, json};

use super::super::diary::SECOND;
use super::super::history::History;
use super::super::leader::{self, Leader};
use super::super::patience::{TICK, Ticking};
use super::super::scene::text;
use super::super::world::{DB, Kind, MAIL, Name, Workload};
use super::super::{Model, Stage};
use super::fake_kubelet::FakeKubelet;
use super::world::{LIMITS, Password, REPLICAS, Step, WEB, World, is_wrong, kind};

const HELD_BACK: &str = "promise 2 (a wrong password stops at the first workload)";
const KEPT: &str = "promise 2 (a rolling Deployment keeps its old Pods while the new ones crash)";
const ARRIVES: &str = "promise 3 (a corrected password arrives, and the specs end as they began)";

pub struct Run<'a> {
    stage: &'a Stage,
    namespace: String,
    world: World,
    history: History,
    kubelet: FakeKubelet,
    leader: Option<Leader>,
    steps: usize,
    /// The Secrets that were written since the workloads were last at rest.
    written: BTreeSet<Name>,
}

impl Model for Run<'_> {
    type Step = Step;

    fn set_up(&mut self) {
        let cluster = self.stage.cluster;
        leader::install(self.stage, &self.namespace);
        cluster.wait_for("serviceaccount", &self.namespace, "default", |_| true);
        let secrets = [DB, MAIL].map(|name| {
            cluster.apply(&self.world.contract(&self.namespace, name));
            cluster.create(&json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "namespace": self.namespace},
                "stringData": {"password": self.world.passwords[name]}}))
        });
        for name in self.world.order {
            cluster.apply(&self.world.workload(&self.namespace, name));
        }

        self.settle();
        self.start_leader();
        for secret in &secrets {
            self.wait_until_read(secret);
        }
    }

    fn take(&mut self, step: Step) {
        self.steps += 1;
        match step {
            Step::Write(name, password) => self.write(name, password),
            Step::AwaitCrash => self.wait(|run| {
                let mut all =
                    run.world.order.iter().flat_map(|name| run.kubelet.started(&run.history.scene, name));
                (!all.any(|(_, container)| container.has_crashed))
                    .then(|| "no Pod gets the password".to_owned())
            }),
            Step::Undo(contract) => {
                let first = format!("deployment/{}", self.world.workloads_of(contract)[0]);
                self.stage.cluster.kubectl(&["rollout", "undo", &first, "-n", &self.namespace]).success();
            }
            Step::CrashLeader => self.start_leader(),
            Step::Pause => self.pause(SignedDuration::from_secs(Kind::Deployment.deadline_seconds() + 2)),
            Step::Settle => self.settle(),
        }
    }

    fn summary(&self) -> String {
        format!("{} Pods without probes", self.kubelet.starts())
    }

    fn describe(&self) -> Vec<String> {
        let pods = self.world.order.iter().flat_map(|name| self.kubelet.started(&self.history.scene, name));
        let pods = pods.map(|(pod, container)| format!("{} {container:?}", pod.name));
        [format!("{:?}", self.world)].into_iter().chain(pods).collect()
    }
}

impl<'a> Run<'a> {
    /// `namespace` is the run's namespace, as it was created.
    pub fn new(stage: &'a Stage, namespace: &Value, world: World) -> Self {
        Self {
            stage,
            namespace: text(&namespace["metadata"]["name"]),
            world,
            history: History::start(stage, namespace),
            kubelet: FakeKubelet::default(),
            leader: None,
            steps: 0,
            written: BTreeSet::new(),
        }
    }

    /// Starts a controller, kills the one that leads, and waits until the new one does.
    fn start_leader(&mut self) {
        self.leader =
            Some(Leader::start(self.stage, &self.stage.kubeconfig, &self.namespace, self.steps, LIMITS));
        self.wait(|run| (!run.leader.as_ref()?.leads()).then(|| "no controller gets the Lease".to_owned()));
    }

    fn write(&mut self, name: Name, password: Password) {
        let value = format!("{password:?}-{}", self.steps);
        let mut patch = json!({"stringData": {"password": value}});
        if password == Password::Revoking {
            patch["metadata"]["annotations"][REVOKED_AT_ANNOTATION] = json!(clock::now());
        }
        self.world.passwords.insert(name, value);
        self.written.insert(name);
        let secret = self.stage.cluster.patch("secret", &self.namespace, name, &patch);
        self.wait_until_read(&secret);
    }

    /// The status only sets the pace here, so that two writes never count as one change.
    fn wait_until_read(&mut self, secret: &Value) {
        let name = text(&secret["metadata"]["name"]);
        let version = Some(text(&secret["metadata"]["resourceVersion"]));
        self.wait(|run| {
            let is_read =
                run.history.scene.statuses.get(&name).is_some_and(|it| it.secret_version == version);
            (!is_read).then(|| "the controller does not read the Secret".to_owned())
        });
        self.pause(SECOND);
    }

    /// A Pod that started just after a write is restarted once more, so the status says when no restart is left.
    fn settle(&mut self) {
        self.wait(|run| {
            let statuses = &run.history.scene.statuses;
            let waiting = run.written.iter().find(|name| !statuses[**name].are_pods_current);
            let lack = waiting.map(|name| format!("PodsCurrent of {name} is not True"));
            let lack = lack.or_else(|| run.world.order.into_iter().find_map(|name| run.lack(name)))?;
            Some(format!("{ARRIVES}: {lack}"))
        });
        self.written.clear();
        self.pause(SECOND);
    }

    /// Says why a workload is not at rest with the current passwords.
    fn lack(&self, name: Name) -> Option<String> {
        let scene = &self.history.scene;
        for (pod, container) in self.kubelet.started(scene, name) {
            if container.passwords.iter().any(|(secret, password)| *password != self.world.passwords[secret])
            {
                return Some(format!("{} has {:?}", pod.name, container.passwords));
            }
        }
        if !scene.is_complete(name) {
            return Some(format!("the rollout of {name} does not end"));
        }
        let workload = self.stage.cluster.get(&kind(name).to_lowercase(), &self.namespace, name);
        workload["spec"].get("minReadySeconds").map(|_| format!("{name} keeps minReadySeconds"))
    }

    /// Describes the harm that a wrong password has done beyond what the manual allows.
    fn harm(&self) -> Option<String> {
        let (&secret, _) = self.world.passwords.iter().find(|(_, password)| is_wrong(password))?;
        let first = self.world.workloads_of(secret)[0];
        for name in self.world.order {
            let pods = self.kubelet.started(&self.history.scene, name);
            let working = pods.iter().filter(|(_, container)| container.works()).count();

            // The order holds only within one contract, so `mail` may restart `web` out of turn.
            let may_fail = name == first || (name == WEB && self.written.contains(MAIL));
            if working < pods.len() && !may_fail {
                return Some(format!("{HELD_BACK}: it has reached {name}"));
            }
            let rolls =
                Workload::named(name).kind == Kind::Deployment && !(name == WEB && self.world.recreates);
            if rolls && working < REPLICAS {
                return Some(format!("{KEPT}: {name} has {working} working Pods"));
            }
        }
        None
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
        if let Some(harm) = self.harm() {
            panic!("{harm}");
        }
    }
}

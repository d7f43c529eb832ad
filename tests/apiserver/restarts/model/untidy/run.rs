//! Takes the steps of one untidy seed, in a namespace of its own.

use std::collections::BTreeMap;

use covenant::api::names::REVOKED_AT_ANNOTATION;
use covenant::process::clock;
use harness::fault::Fault;
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use super::super::diary::SECOND;
use super::super::history::History;
use super::super::leader::{self, Leader};
use super::super::patience::{TICK, Ticking};
use super::super::scene::text;
use super::super::world::{DB, Name};
use super::super::{Model, NODE, Stage};
use super::fake_nodes::FakeNodes;
use super::objects;
use super::outcomes::{Now, Write};
use super::world::{LIMITS, Password, Read, Step, Trouble, World};

pub struct Run<'a> {
    stage: &'a Stage,
    namespace: String,
    world: World,
    writes: BTreeMap<usize, Write>,
    history: History,
    nodes: FakeNodes,
    leader: Option<Leader>,
    /// The proxy's rules for this run.
    rules: Vec<usize>,
}

impl Model for Run<'_> {
    type Step = Step;

    fn set_up(&mut self) {
        let cluster = self.stage.cluster;
        leader::install(self.stage, &self.namespace);
        cluster.wait_for("serviceaccount", &self.namespace, "default", |_| true);
        let secret = cluster.create(&objects::secret(&self.namespace, &self.world));
        for workload in &self.world.workloads {
            self.apply(workload.name);
        }
        cluster.apply(&objects::contract(&self.namespace, &self.world));
        self.wait(|run| {
            let incomplete = run.world.workloads.iter().find(|it| !run.history.scene.is_complete(it.name))?;
            Some(format!("the first rollout of {} does not end", incomplete.name))
        });
        self.leader =
            Some(Leader::start(self.stage, &self.stage.proxy.kubeconfig, &self.namespace, 0, LIMITS));
        self.wait_until_read(&secret);
    }

    fn take(&mut self, step: Step) {
        self.world.apply(step);
        match step {
            Step::Write(password, release) => self.write(password, release),
            Step::CloseOldLogins => {
                self.patch_secret(
                    &json!({"metadata": {"annotations": {REVOKED_AT_ANNOTATION: clock::now()}}}),
                );
            }
            Step::Begin(name, Trouble::DeadNode) => self.lose_node(name),
            Step::End(name, Trouble::DeadNode) => self.remove_dead_pod(name),
            Step::Begin(name, _) | Step::End(name, _) | Step::Scale(name, _) => self.apply(name),
            Step::Throttle(read) => self.throttle(read),
            Step::Pause(seconds) => self.pause(SignedDuration::from_secs(seconds.into())),
            Step::Settle => self.wait(|run| run.now().owed()),
        }
    }

    fn summary(&self) -> String {
        let refused: usize = self.rules.iter().map(|rule| self.stage.proxy.hits(*rule)).sum();
        format!("{} Pods, with {refused} refused reads,", self.nodes.starts())
    }

    fn describe(&self) -> Vec<String> {
        let mut lines: Vec<String> = self.world.workloads.iter().map(|it| format!("{it:?}")).collect();
        for workload in &self.world.workloads {
            let running = self.nodes.running(&self.history.scene, workload.name);
            lines.extend(running.iter().map(|(pod, it)| {
                format!("{} has password {:?}, ready: {}", pod.name, it.oldest_password(), it.is_ready)
            }));
        }
        lines.extend(self.nodes.failures.iter().map(|failure| format!("{failure:?}")));
        lines
    }
}

impl<'a> Run<'a> {
    /// `namespace` is the run's namespace, as it was created.
    pub fn new(stage: &'a Stage, namespace: &Value, world: World) -> Self {
        Self {
            stage,
            namespace: text(&namespace["metadata"]["name"]),
            world,
            writes: BTreeMap::new(),
            history: History::start(stage, namespace),
            nodes: FakeNodes::default(),
            leader: None,
            rules: Vec::new(),
        }
    }

    fn now(&self) -> Now<'_> {
        Now { world: &self.world, scene: &self.history.scene, nodes: &self.nodes, writes: &self.writes }
    }

    fn apply(&self, workload: Name) {
        self.stage.cluster.apply(&objects::workload(&self.namespace, self.world.workload(workload)));
    }

    /// Refuses the read often enough to outlast `--restart-delay`. The controller ignores two failed reads of an object,
    /// and repeats each failed list of Pods.
    fn throttle(&mut self, read: Read) {
        let (count, resource, name) = match read {
            Read::Secret => (3, "secrets", DB),
            Read::Deployment(name) => (5, "deployments", name),
            Read::Pods(name) => (6, "pods", name),
        };
        let path = format!("/namespaces/{}/{resource}", self.namespace);
        self.rules.push(self.stage.proxy.on_reads(count, Fault::Answer(429), move |request| {
            request.target.split_once(&path).is_some_and(|(_, rest)| rest.contains(name))
        }));
    }

    /// Evicts one Pod of a workload, if one runs. Only a Pod that is bound to a node stays terminating.
    fn lose_node(&mut self, workload: Name) {
        let running = self.nodes.running(&self.history.scene, workload);
        let Some(pod) = running.first().map(|(pod, _)| (*pod).clone()) else { return };
        let path = format!("/api/v1/namespaces/{}/pods/{}/binding", self.namespace, pod.name);
        let binding = json!({"apiVersion": "v1", "kind": "Binding",
            "metadata": {"name": pod.name, "uid": pod.uid}, "target": {"name": NODE}});
        let answer = self.stage.runtime.block_on(self.stage.rest.post(&path, &binding));
        // A rollout may just have ended the Pod.
        if ![404, 409].contains(&answer.code) {
            answer.success("bind");
            self.stage.delete(&self.namespace, "pods", &format!("{}?gracePeriodSeconds=1", pod.name));
            self.nodes.dead.insert(workload, pod.uid);
        }
    }

    fn remove_dead_pod(&mut self, workload: Name) {
        let Some(uid) = self.nodes.dead.get(workload).cloned() else { return };
        let name = self.history.scene.pods[&uid].name.clone();
        self.stage.delete(&self.namespace, "pods", &format!("{name}?gracePeriodSeconds=0"));
        self.wait(|run| {
            (!run.history.scene.pods[&uid].is_terminating).then(|| format!("{name} is not deleted"))
        });
        self.nodes.dead.remove(workload);
        self.wait(|run| run.history.scene.pods.contains_key(&uid).then(|| format!("{name} does not end")));
    }

    fn write(&mut self, password: Password, release: Option<Name>) {
        let number = self.world.password();
        let behind = self.now().behind(self.writes.get(&(number - 1)));
        // No Pod starts between the release and the write.
        if let Some(name) = release {
            self.apply(name);
        }
        let begun = clock::now();
        let mut patch = json!({"stringData": objects::data(&self.world)});
        if password == Password::Revoking {
            patch["metadata"]["annotations"][REVOKED_AT_ANNOTATION] = json!(begun);
        }
        self.writes.insert(number, Write { begun, seen: begun, behind });
        let seen = self.patch_secret(&patch);
        self.writes.get_mut(&number).unwrap().seen = seen;
    }

    /// Returns when the controller had read the result.
    fn patch_secret(&mut self, patch: &Value) -> Timestamp {
        let secret = self.stage.cluster.patch("secret", &self.namespace, DB, patch);
        self.wait_until_read(&secret)
    }

    /// The status only sets the pace here, so that two writes never count as one change.
    fn wait_until_read(&mut self, secret: &Value) -> Timestamp {
        let version = Some(text(&secret["metadata"]["resourceVersion"]));
        self.wait(|run| {
            let is_read = run.history.scene.statuses.get(DB).is_some_and(|it| it.secret_version == version);
            (!is_read).then(|| "the controller does not read the Secret".to_owned())
        });
        let seen = clock::now();
        self.pause(SECOND);
        seen
    }
}

impl Ticking for Run<'_> {
    fn stage(&self) -> &Stage {
        self.stage
    }

    fn starts(&self) -> usize {
        self.nodes.starts()
    }

    fn tick(&mut self) {
        self.history.receive(TICK);
        self.nodes.work(self.stage.cluster, &self.namespace, &self.history.scene, &self.world);
        if let Some(leader) = &self.leader {
            leader.keep_running();
        }
        if let Some(spread) = self.now().spread() {
            panic!("{spread}");
        }
    }
}

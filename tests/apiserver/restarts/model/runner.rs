//! Runs one seed of any world, in a namespace of its own. The Pods go on starting whenever a run waits.

use std::fmt::Debug;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::time::{Duration, Instant};

use covenant::api::names::REVOKED_AT_ANNOTATION;
use covenant::process::clock;
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use super::Stage;
use super::common::{Limits, Name, Password, SECOND};
use super::fake_kubelet::{FakeApps, FakeKubelet};
use super::history::History;
use super::leader::{self, Leader};
use super::patience::Patience;
use super::scene::text;

/// How long a run waits for an event before it looks at its Pods again.
const TICK: Duration = Duration::from_millis(250);

/// The steps and the checks of one world. It panics when a check fails.
pub trait Model {
    type Step: Copy + Debug;

    /// Creates the objects, and starts the Pods and a controller.
    fn set_up(&mut self);

    fn take(&mut self, step: Self::Step);

    /// Runs whenever the Pods have followed the latest events.
    fn after_tick(&self) {}

    /// Runs just before a wait fails.
    fn before_giving_up(&mut self) {}

    /// Says what has happened, besides the steps and the Pods.
    fn summary(&self) -> String;
}

pub struct Run<'a, World: FakeApps, Notes> {
    pub stage: &'a Stage,
    pub namespace: String,
    pub world: World,
    /// What the world's checks must remember.
    pub notes: Notes,
    pub history: History,
    pub kubelet: FakeKubelet<World::Content>,
    pub leader: Option<Leader>,
    /// When each step so far began.
    pub times: Vec<Timestamp>,
}

impl<'a, World: FakeApps + Debug, Notes: Default> Run<'a, World, Notes>
where
    Self: Model,
{
    /// Takes the steps, prints the result, and returns whether all checks passed.
    #[expect(clippy::print_stdout, reason = "shown when it fails")]
    pub fn passes(stage: &'a Stage, seed: u64, (world, steps): (World, Vec<<Self as Model>::Step>)) -> bool {
        let begun = Instant::now();
        let mut run = Self::new(stage, format!("seed-{seed}"), world);
        let result = catch_unwind(AssertUnwindSafe(|| {
            leader::install(stage, &run.namespace);
            stage.cluster.wait_for("serviceaccount", &run.namespace, "default", |_| true);
            run.set_up();
            for step in &steps {
                run.times.push(clock::now());
                run.take(*step);
            }
        }));

        let Err(panic) = result else {
            let (steps, pods, time) = (steps.len(), run.kubelet.containers.len(), begun.elapsed());
            println!("seed {seed}: {steps} steps, {pods} Pods and {} passed in {time:.0?}", run.summary());
            return true;
        };
        let cause = panic.downcast_ref::<String>().map_or("", String::as_str);
        let mut lines = vec![format!("seed {seed} FAILED at {:.1}: {cause}", clock::now())];
        lines.extend(run.times.iter().zip(&steps).map(|(time, step)| format!("  {time:.1}  {step:?}")));
        lines.extend(run.describe());
        lines.push(format!(
            "replay it: COVENANT_TEST_RESTART_SEEDS={seed} cargo test --test apiserver -- --ignored restarts_keep_their_promises"
        ));
        println!("{}", lines.join("\n"));
        false
    }

    fn new(stage: &'a Stage, namespace: String, world: World) -> Self {
        let manifest = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}});
        Self {
            stage,
            namespace,
            world,
            notes: Notes::default(),
            history: History::start(stage, &stage.cluster.create(&manifest)),
            kubelet: FakeKubelet::new(),
            leader: None,
            times: Vec::new(),
        }
    }

    /// Describes the world, its Pods and its contracts, for a failure.
    fn describe(&self) -> Vec<String> {
        let mut lines = vec![format!("{:?}", self.world)];
        let pods = self.history.scene.pods.values();
        lines.extend(pods.map(|pod| format!("{pod:?} {:?}", self.kubelet.containers.get(&pod.uid))));
        for (pod, start) in &self.kubelet.failures {
            lines.push(format!("{} failed with the Secrets of {:.1}", pod.name, start.time));
        }

        for contract in self.stage.cluster.list("sctr", &self.namespace) {
            let status = &contract["status"];
            lines.push(format!(
                "{} {} {}",
                contract["metadata"]["name"], status["content"], status["workloads"]
            ));
        }
        lines
    }

    pub fn create(&self, mut object: Value) -> Value {
        object["metadata"]["namespace"] = json!(self.namespace);
        self.stage.cluster.create(&object)
    }

    pub fn apply(&self, mut object: Value) {
        object["metadata"]["namespace"] = json!(self.namespace);
        self.stage.cluster.apply(&object);
    }

    /// Writes the password with this number, and returns when the controller had read it.
    pub fn write_password(&mut self, secret: Name, password: Password, number: usize) -> Timestamp {
        let mut patch = json!({"stringData": {"password": format!("password-{number}")}});
        if password == Password::Revoking {
            patch["metadata"]["annotations"][REVOKED_AT_ANNOTATION] = json!(clock::now());
        }
        self.wait_until_read(&self.stage.cluster.patch("secret", &self.namespace, secret, &patch))
    }

    /// Returns when the controller had read the Secret. The status only sets the pace here, so that two writes never count as
    /// one change.
    pub fn wait_until_read(&mut self, secret: &Value) -> Timestamp {
        let name = text(&secret["metadata"]["name"]);
        let version = Some(text(&secret["metadata"]["resourceVersion"]));
        self.wait(|run| {
            let is_read =
                run.history.scene.statuses.get(&name).is_some_and(|it| it.secret_version == version);
            (!is_read).then(|| "the controller does not read the Secret".to_owned())
        });

        let seen = clock::now();
        self.pause(SECOND);
        seen
    }

    /// Starts a controller in place of the leader, and returns that one. Dropping it kills the process.
    pub fn start_controller(&mut self, kubeconfig: &Path, limits: Limits) -> Option<Leader> {
        self.leader.replace(Leader::start(self.stage, kubeconfig, &self.namespace, self.times.len(), limits))
    }

    pub fn wait_for_the_lease(&mut self) {
        self.wait(|run| {
            (!run.leader.as_ref().is_some_and(Leader::leads))
                .then(|| "no controller gets the Lease".to_owned())
        });
    }

    pub fn pause(&mut self, time: SignedDuration) {
        let end = clock::now() + time;
        while clock::now() < end {
            self.tick();
        }
    }

    /// Waits until `missing` names nothing more.
    pub fn wait(&mut self, missing: impl Fn(&Self) -> Option<String>) {
        let mut patience = Patience::new(self.kubelet.containers.len());
        while let Some(what) = missing(self) {
            if let Some(waited) = patience.used_up(self.stage, self.kubelet.containers.len()) {
                self.before_giving_up();
                panic!("{what}, after {} s", waited.as_secs());
            }
            self.tick();
        }
    }

    fn tick(&mut self) {
        self.history.receive(TICK);
        self.kubelet.work(self.stage.cluster, &self.namespace, &self.history.scene, &self.world);
        if let Some(leader) = &self.leader {
            leader.keep_running();
        }
        self.after_tick();
    }
}

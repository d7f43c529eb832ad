//! Takes the steps of the world with crashing Pods.

use covenant::process::clock;
use harness::Finished as _;
use jiff::SignedDuration;
use serde_json::json;

use super::super::common::{self, DB, Kind, MAIL, Name, Password, SECOND};
use super::super::runner::{self, Model};
use super::outcomes::{Now, Write};
use super::world::{LIMITS, Step, World};

pub type Run<'a> = runner::Run<'a, World, Notes>;

#[derive(Default)]
pub struct Notes {
    /// The writes since the workloads were last at rest.
    writes: Vec<Write>,
    /// In how many episodes a late report of a crash has excused Covenant.
    excused: usize,
}

impl Model for Run<'_> {
    type Step = Step;

    fn set_up(&mut self) {
        let secrets = [DB, MAIL].map(|name| {
            self.apply(common::contract(name, self.world.workloads_of(name)));
            self.create(common::secret(name, json!({"password": "password-0"})))
        });
        for name in self.world.order {
            self.apply(self.world.workload(name));
        }

        self.settle();
        self.start_leader();
        for secret in &secrets {
            self.wait_until_read(secret);
        }
    }

    fn take(&mut self, step: Step) {
        match step {
            Step::Write(name, password) => self.write(name, password),
            Step::Release(name) => {
                self.world.released.insert(name);
                self.release(name);
            }
            Step::AwaitCrash(contract) => self.wait(|run| {
                let first = run.world.workloads_of(contract)[0];
                let pods = run.kubelet.placed(&run.history.scene, first);
                let is_down = pods.iter().any(|(_, containers)| !containers.is_running);
                (!is_down).then(|| format!("no Pod of {first} gets the password"))
            }),
            Step::ReleaseMeanwhile(contract) => self.release(self.world.workloads_of(contract)[0]),
            Step::Undo(contract) => {
                let first = format!("deployment/{}", self.world.workloads_of(contract)[0]);
                self.stage.cluster.kubectl(&["rollout", "undo", &first, "-n", &self.namespace]).success();
            }
            Step::CrashLeader => self.start_leader(),
            Step::Pause => self.pause(Kind::Deployment.deadline() + SECOND * 2),
            Step::Settle => self.settle(),
        }
    }

    fn after_tick(&self) {
        if let Some(harm) = self.now().harm() {
            panic!("{harm}");
        }
    }

    fn summary(&self) -> String {
        let crashes: usize = self.kubelet.containers.values().map(|it| it.crashes).sum();
        format!("{crashes} crashes, with late reports in {} episodes,", self.notes.excused)
    }
}

impl Run<'_> {
    fn now(&self) -> Now<'_> {
        Now {
            world: &self.world,
            scene: &self.history.scene,
            kubelet: &self.kubelet,
            writes: &self.notes.writes,
        }
    }

    /// Starts a controller, kills the one that leads, and waits until the new one does.
    fn start_leader(&mut self) {
        self.start_controller(&self.stage.kubeconfig, LIMITS);
        self.wait_for_the_lease();
    }

    fn write(&mut self, secret: Name, kind: Password) {
        self.world.passwords.get_mut(secret).unwrap().push(kind);
        let password = self.world.password(secret);
        self.notes.writes.push(Write { secret, password, begun: clock::now(), version: None });

        self.write_password(secret, kind, password);
        let version = &self.history.scene.statuses[secret].secret_version;
        self.notes.writes.last_mut().unwrap().version.clone_from(version);
    }

    fn release(&mut self, name: Name) {
        self.world.checksums.insert(name, self.times.len());
        self.apply(self.world.workload(name));
    }

    fn settle(&mut self) {
        // Until the watches have caught up, they may not show the last release.
        self.history.catch_up(self.stage, &self.namespace);
        self.wait(|run| run.now().unrest());

        let events = self.history.in_order(self.stage, &self.namespace);
        if let Some(status) = self.now().false_status(&events) {
            panic!("{status}");
        }

        self.notes.excused += usize::from(self.now().was_crash_late());
        self.notes.writes.clear();
        self.world.released.clear();
        self.kubelet.longest_ready_before_crash = SignedDuration::ZERO;
        self.pause(SECOND);
    }
}

//! Takes the steps of the world without probes, and checks the Pods after each event.

use std::collections::BTreeSet;

use harness::Finished as _;
use serde_json::json;

use super::super::common::{self, DB, Kind, MAIL, Name, Password, SECOND, WEB};
use super::super::fake_kubelet::{FakeApps as _, Fate};
use super::super::runner::{self, Model};
use super::world::{LIMITS, REPLICAS, Step, World};

const HELD_BACK: &str = "promise 2 (a wrong password stops at the first workload)";
const KEPT: &str = "promise 2 (a rolling Deployment keeps its old Pods while the new ones crash)";
const ARRIVES: &str = "promise 3 (a corrected password arrives, and the specs end as they began)";

pub type Run<'a> = runner::Run<'a, World, Notes>;

#[derive(Default)]
pub struct Notes {
    /// The Secrets that were written since the workloads were last at rest.
    written: BTreeSet<Name>,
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
            Step::AwaitCrash => self.wait(|run| {
                let mut all =
                    run.world.order.iter().flat_map(|name| run.kubelet.placed(&run.history.scene, name));
                (!all.any(|(_, container)| container.crashes > 0))
                    .then(|| "no Pod gets the password".to_owned())
            }),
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
        if let Some(harm) = self.harm() {
            panic!("{harm}");
        }
    }

    fn summary(&self) -> String {
        format!("{} crashes", self.kubelet.containers.values().map(|it| it.crashes).sum::<usize>())
    }
}

impl Run<'_> {
    /// Starts a controller, kills the one that leads, and waits until the new one does.
    fn start_leader(&mut self) {
        self.start_controller(&self.stage.kubeconfig, LIMITS);
        self.wait_for_the_lease();
    }

    fn write(&mut self, name: Name, password: Password) {
        self.world.passwords.get_mut(name).unwrap().push(password);
        self.notes.written.insert(name);
        self.write_password(name, password, self.world.password(name));
    }

    /// A Pod that started just after a write is restarted once more, so the status says when no restart is left.
    fn settle(&mut self) {
        self.wait(|run| {
            let statuses = &run.history.scene.statuses;
            let waiting = run.notes.written.iter().find(|name| !statuses[**name].are_pods_current);
            let lack = waiting.map(|name| format!("PodsCurrent of {name} is not True"));
            let lack = lack.or_else(|| run.world.order.into_iter().find_map(|name| run.lack(name)))?;
            Some(format!("{ARRIVES}: {lack}"))
        });
        self.notes.written.clear();
        self.pause(SECOND);
    }

    /// Says why a workload is not at rest with the current passwords.
    fn lack(&self, name: Name) -> Option<String> {
        let scene = &self.history.scene;
        for (pod, container) in self.kubelet.placed(scene, name) {
            if container.app.content != self.world.content(name) {
                return Some(format!("{} has {:?}", pod.name, container.app.content));
            }
        }
        if !scene.is_complete(name) {
            return Some(format!("the rollout of {name} does not end"));
        }
        let workload =
            self.stage.cluster.get(&format!("{:?}", Kind::of(name)).to_lowercase(), &self.namespace, name);
        workload["spec"].get("minReadySeconds").map(|_| format!("{name} keeps minReadySeconds"))
    }

    /// Describes the harm that a wrong password has done beyond what the manual allows.
    fn harm(&self) -> Option<String> {
        let secret =
            [DB, MAIL].into_iter().find(|name| self.world.is_wrong(name, self.world.password(name)))?;
        let first = self.world.workloads_of(secret)[0];
        for name in self.world.order {
            let pods = self.kubelet.placed(&self.history.scene, name);
            let working =
                pods.iter().filter(|(_, it)| self.world.fate(name, &it.app.content) == Fate::Works).count();

            // The order holds only within one contract, so `mail` may restart `web` out of turn.
            let may_fail = name == first || (name == WEB && self.notes.written.contains(MAIL));
            if working < pods.len() && !may_fail {
                return Some(format!("{HELD_BACK}: it has reached {name}"));
            }
            let rolls = Kind::of(name) == Kind::Deployment && !(name == WEB && self.world.recreates);
            if rolls && working < REPLICAS {
                return Some(format!("{KEPT}: {name} has {working} working Pods"));
            }
        }
        None
    }
}

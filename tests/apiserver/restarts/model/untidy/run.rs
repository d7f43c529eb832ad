//! Takes the steps of the untidy world.

use std::collections::BTreeMap;

use covenant::api::names::REVOKED_AT_ANNOTATION;
use covenant::process::clock;
use harness::fault::Fault;
use jiff::SignedDuration;
use serde_json::json;

use super::super::NODE;
use super::super::common::{self, DB, Name, Password};
use super::super::runner::{self, Model};
use super::objects;
use super::outcomes::{Now, Write};
use super::world::{LIMITS, Read, Step, Trouble, World};

pub type Run<'a> = runner::Run<'a, World, Notes>;

#[derive(Default)]
pub struct Notes {
    writes: BTreeMap<usize, Write>,
    /// The proxy's rules for this run.
    rules: Vec<usize>,
}

impl Model for Run<'_> {
    type Step = Step;

    fn set_up(&mut self) {
        let secret = self.create(common::secret(DB, json!({"password": "password-0"})));
        let names: Vec<Name> = self.world.workloads.iter().map(|workload| workload.name).collect();
        for name in &names {
            self.apply_workload(name);
        }
        self.apply(common::contract(DB, &names));
        self.wait(|run| {
            let incomplete = names.iter().find(|name| !run.history.scene.is_complete(name))?;
            Some(format!("the first rollout of {incomplete} does not end"))
        });

        self.start_controller(&self.stage.proxy.kubeconfig, LIMITS);
        self.wait_until_read(&secret);
    }

    fn take(&mut self, step: Step) {
        self.world.apply(step);
        match step {
            Step::Write(password, release) => self.write(password, release),
            Step::CloseOldLogins => {
                let patch = json!({"metadata": {"annotations": {REVOKED_AT_ANNOTATION: clock::now()}}});
                self.wait_until_read(&self.stage.cluster.patch("secret", &self.namespace, DB, &patch));
            }
            Step::Begin(name, Trouble::DeadNode) => self.lose_node(name),
            Step::End(name, Trouble::DeadNode) => self.remove_dead_pod(name),
            Step::Begin(name, _) | Step::End(name, _) | Step::Scale(name, _) => self.apply_workload(name),
            Step::Throttle(read) => self.throttle(read),
            Step::Pause(seconds) => self.pause(SignedDuration::from_secs(seconds.into())),
            Step::Settle => self.wait(|run| run.now().owed()),
        }
    }

    fn after_tick(&self) {
        if let Some(spread) = self.now().spread() {
            panic!("{spread}");
        }
    }

    fn summary(&self) -> String {
        let refused: usize = self.notes.rules.iter().map(|rule| self.stage.proxy.hits(*rule)).sum();
        format!("{refused} refused reads")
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

    fn apply_workload(&self, workload: Name) {
        self.apply(objects::workload(self.world.workload(workload)));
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
        self.notes.rules.push(self.stage.proxy.on_reads(count, Fault::Answer(429), move |request| {
            request.target.split_once(&path).is_some_and(|(_, rest)| rest.contains(name))
        }));
    }

    /// Evicts one Pod of a workload, if one runs. Only a Pod that is bound to a node stays terminating.
    fn lose_node(&mut self, workload: Name) {
        let running = self.kubelet.placed(&self.history.scene, workload);
        let Some(pod) = running.first().map(|(pod, _)| (*pod).clone()) else { return };
        let path = format!("/api/v1/namespaces/{}/pods/{}/binding", self.namespace, pod.name);
        let binding = json!({"apiVersion": "v1", "kind": "Binding",
            "metadata": {"name": pod.name, "uid": pod.uid}, "target": {"name": NODE}});
        let answer = self.stage.runtime.block_on(self.stage.rest.post(&path, &binding));
        // A rollout may just have ended the Pod.
        if ![404, 409].contains(&answer.code) {
            answer.success("bind");
            self.stage.delete(&self.namespace, "pods", &format!("{}?gracePeriodSeconds=1", pod.name));
            self.kubelet.dead.insert(workload, pod.uid);
        }
    }

    fn remove_dead_pod(&mut self, workload: Name) {
        let Some(uid) = self.kubelet.dead.get(workload).cloned() else { return };
        let name = self.history.scene.pods[&uid].name.clone();
        self.stage.delete(&self.namespace, "pods", &format!("{name}?gracePeriodSeconds=0"));
        self.wait(|run| {
            (!run.history.scene.pods[&uid].is_terminating).then(|| format!("{name} is not deleted"))
        });
        self.kubelet.dead.remove(workload);
        self.wait(|run| run.history.scene.pods.contains_key(&uid).then(|| format!("{name} does not end")));
    }

    fn write(&mut self, password: Password, release: Option<Name>) {
        let number = self.world.password();
        let behind = self.now().behind(self.notes.writes.get(&(number - 1)));
        // No Pod starts between the release and the write.
        if let Some(name) = release {
            self.apply_workload(name);
        }
        let begun = clock::now();
        self.notes.writes.insert(number, Write { begun, seen: begun, behind });
        let seen = self.write_password(DB, password, number);
        self.notes.writes.get_mut(&number).unwrap().seen = seen;
    }
}

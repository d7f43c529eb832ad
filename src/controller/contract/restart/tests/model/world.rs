//! A simulated namespace, and a reconcile of its contracts that uses the real rules and planners.

use std::collections::BTreeMap;

use jiff::SignedDuration;
use serde_json::{Value, json};

use super::super::{FakeMac, at};
use crate::api::conditions::PodsReason;
use crate::api::names::{REVOKED_AT_ANNOTATION, SECRET_CHANGED_ANNOTATION};
use crate::api::secret_contract::{EffectiveContract, SecretContractStatus};
use crate::controller::contract::restart::count::{self, Holder, Listed};
use crate::controller::contract::restart::observation::Observation;
use crate::controller::contract::restart::plan::{self, Settings};
use crate::controller::contract::restart::unread::Uncounted;
use crate::objects::ObjectName;
use crate::rules::facts::{ContractFacts, Lookup, SecretBytes, SecretFacts, WorkloadFacts};
use crate::rules::secret_contract::state::{self, Report};
use crate::status::contract::of_report;

pub(super) const DELAY: i64 = 20;
const SETTINGS: Settings =
    Settings { at_once: 5, delay: SignedDuration::from_secs(DELAY), interval: SignedDuration::from_mins(1) };

pub(super) type Data = BTreeMap<&'static str, String>;

/// A Secret and its contract. Both are named after their index. Times are seconds since the epoch.
#[derive(Clone, Default)]
pub(super) struct Secret {
    pub(super) data: Data,
    pub(super) is_deleted: bool,
    pub(super) written: i64,
    pub(super) revoked_at: Option<i64>,
    pub(super) contract: Contract,
}

#[derive(Clone, Default)]
pub(super) struct Contract {
    pub(super) is_deleted: bool,
    pub(super) generation: i64,
    pub(super) workloads: Vec<usize>,
    pub(super) restarts: bool,
    pub(super) ignores_hash: bool,
    /// The entries of `requiredKeys` besides `password`.
    pub(super) further_keys: Vec<Value>,
    /// When the controller was last replaced.
    pub(super) leader_since: i64,
    pub(super) status: SecretContractStatus,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Way {
    EnvFrom,
    /// A `secretKeyRef` for `password` and for `token`.
    Keys,
}

/// A Deployment.
pub(super) struct Workload {
    pub(super) takes: BTreeMap<usize, Way>,
    pub(super) generation: i64,
    pub(super) restarted_for: Option<i64>,
    pub(super) pods: Vec<Pod>,
}

#[derive(Clone)]
pub(super) struct Pod {
    pub(super) generation: i64,
    pub(super) restarted_for: Option<i64>,
    pub(super) started: i64,
    /// The data of each Secret when the Pod started.
    pub(super) data: Vec<Data>,
}

pub(super) struct World {
    pub(super) now: i64,
    pub(super) secrets: Vec<Secret>,
    pub(super) workloads: Vec<Workload>,
}

impl Secret {
    pub(super) fn prevents_start(&self, way: Way) -> bool {
        let lacks_key = ["password", "token"].iter().any(|key| !self.data.contains_key(key));
        self.is_deleted || (way == Way::Keys && lacks_key)
    }

    fn facts(&self, index: usize) -> Lookup<SecretFacts> {
        if self.is_deleted {
            return Lookup::Absent;
        }
        let bytes = |text: &str| SecretBytes::new(text.into());
        let revoked =
            self.revoked_at.map(|time| (REVOKED_AT_ANNOTATION.to_owned(), bytes(&at(time).to_string())));
        Lookup::Found(SecretFacts {
            name: format!("s{index}"),
            uid: String::new(),
            resource_version: String::new(),
            type_: "Opaque".into(),
            annotations: revoked.into_iter().collect(),
            terminating: false,
            immutable: false,
            owner_references: Vec::new(),
            data: self.data.iter().map(|(key, value)| ((*key).to_owned(), bytes(value))).collect(),
        })
    }
}

impl Contract {
    fn object(&self, index: usize) -> Value {
        let reference =
            |index| json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": format!("w{index}")});
        let ignored: &[&str] = if self.ignores_hash { &["hash"] } else { &[] };
        let mut keys = vec![json!({"name": "password", "minLength": 2})];
        keys.extend_from_slice(&self.further_keys);
        json!({"metadata": {"uid": "u", "generation": self.generation}, "spec": {
            "secretRef": {"name": format!("s{index}")},
            "requiredKeys": keys,
            "workloadRefs": self.workloads.iter().map(reference).collect::<Value>(),
            "rotation": {"restartOnChange": self.restarts, "ignoreKeys": ignored}}})
    }
}

impl Workload {
    fn facts(&self) -> Lookup<WorkloadFacts> {
        let (mut env, mut env_from) = (Vec::new(), Vec::new());
        for (index, way) in &self.takes {
            let name = format!("s{index}");
            let variable = |key| json!({"name": format!("{name}{key}"), "valueFrom": {"secretKeyRef": {"name": name, "key": key}}});
            match way {
                Way::EnvFrom => env_from.push(json!({"prefix": name, "secretRef": {"name": name}})),
                Way::Keys => env.extend(["password", "token"].map(variable)),
            }
        }
        let (all, updated) =
            (self.pods.len(), self.pods.iter().filter(|pod| pod.generation == self.generation).count());
        Lookup::Found(WorkloadFacts::of_object(&json!({
            "metadata": {"generation": self.generation},
            "spec": {"replicas": all, "progressDeadlineSeconds": 120, "template": {
                "metadata": {"annotations": {SECRET_CHANGED_ANNOTATION: self.restarted_for.map(at)}},
                "spec": {"containers": [{"name": "app", "env": env, "envFrom": env_from}]}}},
            "status": {"observedGeneration": self.generation, "replicas": all, "availableReplicas": all, "updatedReplicas": updated},
        })))
    }
}

impl Pod {
    fn parsed(&self) -> count::Pod {
        let running = json!({"name": "app", "state": {"running": {"startedAt": at(self.started)}}});
        let metadata = json!({"creationTimestamp": at(self.started),
            "labels": {"pod-template-hash": self.generation.to_string()},
            "annotations": {SECRET_CHANGED_ANNOTATION: self.restarted_for.map(at)}});
        let ready = json!({"type": "Ready", "status": "True", "lastTransitionTime": at(self.started)});
        let status = json!({"phase": "Running", "conditions": [ready], "containerStatuses": [running]});
        serde_json::from_value(json!({"metadata": metadata, "status": status})).unwrap()
    }
}

impl World {
    /// Replaces one old Pod of each workload whose new Pods can start, the last Pod first. Returns whether there was one.
    pub(super) fn advance_rollouts(&mut self) -> bool {
        let mut has_advanced = false;
        for Workload { takes, generation, restarted_for, pods } in &mut self.workloads {
            if takes.iter().any(|(index, way)| self.secrets[*index].prevents_start(*way)) {
                continue;
            }
            if let Some(pod) = pods.iter_mut().rfind(|pod| pod.generation != *generation) {
                let data = self.secrets.iter().map(|secret| secret.data.clone()).collect();
                *pod =
                    Pod { generation: *generation, restarted_for: *restarted_for, started: self.now, data };
                has_advanced = true;
            }
        }
        has_advanced
    }

    /// Updates the status of one contract. Returns the workload whose restart is due, and the time of its change. With
    /// `starts`, the status records that restart as running.
    pub(super) fn reconcile(&mut self, index: usize, starts: bool) -> Option<(usize, i64)> {
        let (secret, now) = (&self.secrets[index], at(self.now));
        let Contract { workloads: listed, status: stored, generation, is_deleted, .. } = &secret.contract;
        if *is_deleted {
            return None;
        }
        let object = &secret.contract.object(index);
        let contract = &EffectiveContract::of_object(object);
        let facts = &ContractFacts {
            secret_written: Some(at(secret.written)),
            workloads: listed.iter().map(|index| self.workloads[*index].facts()).collect(),
            ..ContractFacts::of_secret(secret.facts(index))
        };
        let report = &Report::judge(contract, facts, &state::Settings::default(), now);
        let was_watching = self.now > secret.contract.leader_since;
        let secret = if let Lookup::Found(secret) = &facts.secret { Some(secret) } else { None };
        let key = &ObjectName::default();
        let observed = Observation {
            key,
            object,
            contract,
            stored,
            report,
            facts: Some(facts),
            secret,
            now,
            was_watching,
        };
        let mut recorded = secret.map(|secret| observed.record(facts, secret, &FakeMac(0)));
        let mut inputs = Vec::new();
        for (reference, workload) in contract.workloads.iter().zip(listed) {
            let WorkloadFacts { pod: template, rollout, .. } = observed.workload(reference.index).unwrap();
            let holders = Holder::all(contract, reference, template);
            let pods = recorded.as_ref().map(|content| {
                let mut pods = Listed::without_pods(rollout, SETTINGS.delay);
                for pod in &self.workloads[*workload].pods {
                    pods.add(&pod.parsed(), &holders, content, now);
                }
                pods
            });
            let pods = pods.ok_or_else(|| Uncounted::new(PodsReason::NotEvaluated, ""));
            let mut entry = observed.plan_input(reference, pods, recorded.as_ref(), SETTINGS.delay);
            let input = &mut entry.workload;
            for (other, Secret { contract, .. }) in self.secrets.iter().enumerate().filter(|it| it.0 != index)
            {
                let status = contract.status.workloads.iter().find(|status| status.name == input.name);
                input
                    .other_blocks
                    .extend(status.and_then(|it| Some((format!("s{other}"), it.block.clone()?))));
            }
            inputs.push(entry);
        }
        if let Some(content) = &mut recorded {
            observed.record_pods(content, &inputs);
        }
        let content = recorded.or_else(|| stored.content.clone());
        let mut plan = plan::plan(inputs, &content.clone().unwrap_or_default(), SETTINGS, now);
        if starts {
            plan.start();
        }
        let due = plan.due.map(|(place, restart)| (listed[place], restart.for_change.as_second()));
        let status = SecretContractStatus {
            content,
            workloads: plan.workloads,
            ..of_report(report, stored, *generation, now)
        };
        self.secrets[index].contract.status = status;
        due
    }
}

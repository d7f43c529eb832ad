//! What the API server shows of the Pods, the workloads and the contracts' statuses at one moment.

use std::collections::BTreeMap;

use covenant::api::names::SECRET_CHANGED_ANNOTATION;
use jiff::Timestamp;
use serde_json::Value;

use super::common::{AGENT, Kind, LEDGER, Name, WEB, WORKER};

#[derive(Clone, Debug)]
pub struct Pod {
    pub uid: String,
    pub name: String,
    pub workload: Name,
    pub revision: u64,
    pub created: Timestamp,
    /// The annotation with which Covenant has restarted the workload.
    pub restarted_for: Option<Timestamp>,
    pub is_running: bool,
    pub is_terminating: bool,
}

#[derive(Clone, Copy, Debug)]
pub struct Rollout {
    pub generation: i64,
    /// The annotation with which Covenant restarts the workload.
    pub restarted_for: Option<Timestamp>,
    pub min_ready_seconds: i64,
    /// Whether `kubectl rollout status` would return.
    pub is_complete: bool,
}

/// A restart that a contract's status records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Restart {
    pub for_change: Timestamp,
    /// The workload's generation before the restart.
    pub generation: i64,
    pub start_time: Timestamp,
}

#[derive(Clone, Debug)]
pub struct Status {
    pub observed_generation: Option<i64>,
    pub secret_version: Option<String>,
    pub are_pods_current: bool,
    pub running: BTreeMap<Name, Restart>,
    pub stuck: Vec<Name>,
}

#[derive(Clone, Debug)]
pub enum Change {
    Pod(Pod),
    PodGone(String),
    Workload(Name, Rollout),
    Contract(String, Status),
}

#[derive(Default)]
pub struct Scene {
    /// The Pods by UID.
    pub pods: BTreeMap<String, Pod>,
    pub rollouts: BTreeMap<Name, Rollout>,
    pub statuses: BTreeMap<String, Status>,
}

impl Scene {
    pub fn apply(&mut self, change: Change) {
        match change {
            Change::Pod(pod) => drop(self.pods.insert(pod.uid.clone(), pod)),
            Change::PodGone(uid) => drop(self.pods.remove(&uid)),
            Change::Workload(name, rollout) => drop(self.rollouts.insert(name, rollout)),
            Change::Contract(name, status) => drop(self.statuses.insert(name, status)),
        }
    }

    pub fn pods_of(&self, workload: Name) -> impl Iterator<Item = &Pod> {
        self.pods.values().filter(move |pod| pod.workload == workload)
    }

    pub fn is_complete(&self, workload: Name) -> bool {
        self.rollouts.get(workload).is_some_and(|rollout| rollout.is_complete)
    }
}

impl Change {
    /// Reads the object of a watch event.
    pub fn of(object: &Value, is_deleted: bool) -> Self {
        let metadata = &object["metadata"];
        match object["kind"].as_str().unwrap() {
            "Pod" if is_deleted => Self::PodGone(text(&metadata["uid"])),
            "Pod" => Self::Pod(pod(object)),
            "SecretContract" => Self::Contract(text(&metadata["name"]), status(&object["status"])),
            _ => {
                let name = workload(&metadata["name"]);
                Self::Workload(name, rollout(Kind::of(name), object))
            }
        }
    }
}

fn pod(object: &Value) -> Pod {
    let metadata = &object["metadata"];
    let status = &object["status"];
    Pod {
        uid: text(&metadata["uid"]),
        name: text(&metadata["name"]),
        workload: workload(&metadata["labels"]["app"]),
        revision: revision(object),
        created: time(&metadata["creationTimestamp"]).unwrap(),
        restarted_for: time(&metadata["annotations"][SECRET_CHANGED_ANNOTATION]),
        is_running: status["phase"] == "Running"
            && status["containerStatuses"][0]["state"]["running"].is_object(),
        is_terminating: metadata["deletionTimestamp"].is_string(),
    }
}

fn rollout(kind: Kind, object: &Value) -> Rollout {
    let fields = match kind {
        Kind::DaemonSet => ["currentNumberScheduled", "updatedNumberScheduled", "numberAvailable"],
        Kind::Deployment | Kind::StatefulSet => ["replicas", "updatedReplicas", "availableReplicas"],
    };
    let [all, updated, available] = fields.map(|field| object["status"][field].as_i64().unwrap_or(0));
    let generation = object["metadata"]["generation"].as_i64().unwrap();
    // A DaemonSet has a Pod for the only node.
    let desired = object["spec"]["replicas"].as_i64().unwrap_or(1);
    let annotation = &object["spec"]["template"]["metadata"]["annotations"][SECRET_CHANGED_ANNOTATION];
    Rollout {
        generation,
        restarted_for: time(annotation),
        min_ready_seconds: object["spec"]["minReadySeconds"].as_i64().unwrap_or(0),
        is_complete: object["status"]["observedGeneration"] == generation
            && all <= updated
            && updated.min(available) >= desired,
    }
}

fn status(status: &Value) -> Status {
    let is_current = |it: &Value| it["type"] == "PodsCurrent" && it["status"] == "True";
    let mut running = BTreeMap::new();
    let mut stuck = Vec::new();
    for entry in items(&status["workloads"]) {
        let name = workload(&entry["name"]);
        let restart = &entry["restart"];
        if restart["state"] == "Stuck" {
            stuck.push(name);
        } else if restart["state"] == "Running" {
            let restart = Restart {
                for_change: time(&restart["forChange"]).unwrap(),
                generation: restart["generation"].as_i64().unwrap(),
                start_time: time(&restart["startTime"]).unwrap(),
            };
            running.insert(name, restart);
        }
    }
    Status {
        observed_generation: status["observedGeneration"].as_i64(),
        secret_version: status["observedSecret"]["resourceVersion"].as_str().map(str::to_owned),
        are_pods_current: items(&status["conditions"]).iter().any(is_current),
        running,
        stuck,
    }
}

/// The resourceVersion of an object or a list. All kinds are in one etcd, so this number orders the writes of all of them.
pub fn revision(object: &Value) -> u64 {
    text(&object["metadata"]["resourceVersion"]).parse().unwrap()
}

pub fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

pub fn text(value: &Value) -> String {
    value.as_str().unwrap().to_owned()
}

fn workload(name: &Value) -> Name {
    [WEB, WORKER, LEDGER, AGENT].into_iter().find(|known| name == known).unwrap()
}

fn time(value: &Value) -> Option<Timestamp> {
    Some(value.as_str()?.parse().unwrap())
}

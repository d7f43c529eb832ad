//! Helpers that wait for object states and read conditions.

use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::{DATABASE, Lab, TENANT};
use crate::contracts::condition;
use crate::{eventually, wait_until};

/// How often a wait reads its object although the watch has shown no change. A test may have broken that watch.
const READ_INTERVAL: Duration = Duration::from_secs(2);

impl Lab {
    /// Polls an object until `holds` returns true, and returns the object.
    #[track_caller]
    pub fn until(&self, kind: &str, name: &str, what: &str, holds: impl Fn(&Value) -> bool) -> Value {
        let (namespace, short_name) = name.split_once('/').unwrap_or((&self.namespace, name));
        let mut last_read: Option<Instant> = None;
        let poll = || {
            // Save requests while the watch says no. The result still comes from a live read.
            let watched = self.history.newest(kind, namespace, short_name);
            let was_just_read = last_read.is_some_and(|time| time.elapsed() < READ_INTERVAL);
            if was_just_read && watched.is_some_and(|object| !holds(&object)) {
                return None;
            }
            last_read = Some(Instant::now());
            self.find(kind, name).filter(&holds)
        };
        eventually(&format!("{kind} {name}: {what}"), poll)
    }

    /// Waits until the object's Ready condition has this reason.
    #[track_caller]
    pub fn until_reason(&self, kind: &str, name: &str, reason: &str) -> Value {
        self.until(kind, name, reason, |object| ready(object).is_some_and(|(_, found)| found == reason))
    }

    #[track_caller]
    pub fn until_phase(&self, kind: &str, name: &str, phase: &str) -> Value {
        self.until(kind, name, phase, |object| object["status"]["phase"] == phase)
    }

    #[track_caller]
    pub fn until_only_finalizer(&self, kind: &str, name: &str, finalizer: &str) {
        self.until(kind, name, finalizer, |object| object["metadata"]["finalizers"] == json!([finalizer]));
    }

    /// Waits for an Event about a Database or an Instance, and returns it.
    #[track_caller]
    pub fn until_cluster_event(&self, matches: impl Fn(&Value) -> bool) -> Value {
        eventually("the Event is sent", || self.events_in("default").into_iter().find(&matches))
    }

    #[track_caller]
    pub fn until_killed(&self) {
        wait_until("a fault kills the controllers", || !self.is_running());
    }

    /// Waits until a Tenant is bound, and asserts that the Tenant and its Database refer to each other.
    #[track_caller]
    pub fn until_bound(&self, tenant: &str) -> Value {
        let tenant = self.until_reason(TENANT, tenant, "BindingComplete");
        assert_eq!(tenant["status"]["phase"], "Bound");
        let record = &tenant["status"]["databaseRef"];
        let database = self.get(DATABASE, record["name"].as_str().unwrap());
        assert_eq!(record["uid"], database["metadata"]["uid"]);
        assert_eq!(database["spec"]["tenantRef"]["uid"], tenant["metadata"]["uid"]);
        tenant
    }

    /// Like [`Self::until_bound`], but also waits for the status of the Database, which another reconcile writes.
    #[track_caller]
    pub fn until_both_bound(&self, tenant: &str) -> Value {
        let tenant = self.until_bound(tenant);
        let name = tenant["status"]["databaseRef"]["name"].as_str().unwrap();
        self.until_phase(DATABASE, name, "Bound");
        tenant
    }

    /// Waits until the object no longer exists.
    #[track_caller]
    pub fn until_gone(&self, kind: &str, name: &str) {
        wait_until(&format!("{kind} {name} is gone"), || self.find(kind, name).is_none());
    }

    #[track_caller]
    pub fn until_namespace_gone(&self, name: &str) {
        wait_until(&format!("namespace {name} is gone"), || {
            self.cluster.find("namespace", "", name).is_none()
        });
    }
}

pub fn uid(object: &Value) -> String {
    object["metadata"]["uid"].as_str().expect("a uid").to_owned()
}

/// The status and reason of the object's Ready condition.
pub fn ready(object: &Value) -> Option<(String, String)> {
    condition(object, "Ready")
}

/// The status of the object's Ready condition, which must exist.
#[track_caller]
pub fn ready_status(object: &Value) -> String {
    let (status, _) = ready(object).expect("a Ready condition");
    status
}

/// The reason of the object's Ready condition, which must exist.
#[track_caller]
pub fn ready_reason(object: &Value) -> String {
    let (_, reason) = ready(object).expect("a Ready condition");
    reason
}

pub fn message(object: &Value) -> String {
    let conditions = object["status"]["conditions"].as_array();
    let ready = conditions.into_iter().flatten().find(|condition| condition["type"] == "Ready");
    ready.and_then(|ready| ready["message"].as_str()).unwrap_or_default().to_owned()
}

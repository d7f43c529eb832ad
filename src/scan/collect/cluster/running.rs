//! Collects when running containers got their variables, and when the Secrets behind them were last written.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use jiff::Timestamp;
use serde_json::Value;

use crate::api::secret_contract::Owner;
use crate::scan::collect::user::controller;
use crate::scan::{ObjectRef, SecretName, User, Way, items_at, keys_at, word_at};

/// Tracks the running containers that get environment variables from Secrets.
#[derive(Debug, Default)]
pub(crate) struct RunningPods {
    /// Maps a workload's UID to its topmost known owner, such as the Deployment of a ReplicaSet.
    workloads: HashMap<String, Arc<ObjectRef>>,
    pub(crate) readers: BTreeMap<SecretName, Vec<Reader>>,
    /// The controllers of the topmost known owners, by the `ObjectRef::id` of those.
    pub(crate) managers: HashMap<usize, Manager>,
}

/// The controller through which a workload must be restarted.
#[derive(Debug)]
pub(crate) enum Manager {
    ArgoRollout(String),
    Other(Owner),
}

impl Manager {
    fn of(object: &Value) -> Option<Self> {
        let mut owners = items_at(object, "/metadata/ownerReferences");
        let owner = owners.find(|owner| owner.get("controller") == Some(&Value::Bool(true)))?;
        let kind = word_at(owner, "/kind")?;
        let name = word_at(owner, "/name")?;
        if kind == "Rollout" && word_at(owner, "/apiVersion")?.starts_with("argoproj.io/") {
            return Some(Self::ArgoRollout(name.to_owned()));
        }
        Some(Self::Other(Owner::new(kind, name)))
    }
}

/// A running container's `env` or `envFrom` reference to a Secret.
#[derive(Debug)]
pub(crate) struct Reader {
    pub(crate) workload: Arc<ObjectRef>,
    /// The Pod's `ObjectRef::id`.
    pub(crate) pod: usize,
    /// The referenced key, or `None` for `envFrom`, which imports all keys.
    pub(crate) key: Option<String>,
    pub(crate) started: Timestamp,
    /// When the key was last written, if that was after the container started.
    pub(crate) outdated_by: Option<Timestamp>,
}

impl RunningPods {
    /// Records a workload, or the Secret references of a Pod's running containers. Owners must be added before their Pods.
    pub(crate) fn add(&mut self, object: &Value, user: &User) {
        let Some(uid) = word_at(object, "/metadata/uid") else { return };
        if !user.uses.iter().any(|used| used.way == Way::Variable) && user.object.kind == "Pod" {
            return;
        }

        let owner = controller(object).and_then(|owner| self.workloads.get(owner)).cloned();
        if owner.is_none() {
            self.managers.extend(Manager::of(object).map(|manager| (user.object.id, manager)));
        }
        let workload = owner.unwrap_or_else(|| Arc::new(user.object.clone()));
        if user.object.kind != "Pod" {
            self.workloads.insert(uid.to_owned(), workload);
            return;
        }

        for used in user.uses.iter().filter(|used| used.way == Way::Variable) {
            let Some(started) = used.container.as_ref().and_then(|name| started_at(object, name)) else {
                continue;
            };
            let workload = Arc::clone(&workload);
            let key = used.key.clone();
            let reader = Reader { workload, pod: user.object.id, key, started, outdated_by: None };
            self.readers.entry(used.secret.clone()).or_default().push(reader);
        }
    }

    /// Marks the containers that started before `secret` was last written. The time of that write comes from the Secret's
    /// `metadata.managedFields`. Call this only after all Pods have been added.
    pub(crate) fn add_managed_fields(&mut self, secret: &SecretName, managed_fields: &[Value]) {
        for reader in self.readers.get_mut(secret).into_iter().flatten() {
            let written = last_write(managed_fields, reader.key.as_deref());
            reader.outdated_by = written.filter(|written| *written > reader.started);
        }
    }
}

/// When the named container of `pod` started, or `None` if it is not running.
fn started_at(pod: &Value, container: &str) -> Option<Timestamp> {
    let mut statuses =
        items_at(pod, "/status/containerStatuses").chain(items_at(pod, "/status/initContainerStatuses"));
    let status = statuses.find(|status| word_at(status, "/name") == Some(container))?;
    word_at(status, "/state/running/startedAt")?.parse().ok()
}

/// Estimates when the Secret's `key` was last written. With `None`, considers all keys.
///
/// The real write may be earlier. `managedFields` has one timestamp per field manager, which also moves when that manager
/// changes another field.
fn last_write(managed_fields: &[Value], key: Option<&str>) -> Option<Timestamp> {
    let manages_key = |entry: &&Value| {
        let fields = keys_at(entry, "/fieldsV1/f:data").chain(keys_at(entry, "/fieldsV1/f:stringData"));
        fields.filter_map(|field| field.strip_prefix("f:")).any(|field| key.is_none_or(|key| key == field))
    };
    managed_fields.iter().filter(manages_key).filter_map(|entry| word_at(entry, "/time")?.parse().ok()).max()
}

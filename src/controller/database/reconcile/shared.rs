//! What the passes over all three kinds share: the graph, and the wakes of those whom a change of it concerns.

use std::collections::{BTreeSet, HashMap};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use futures::channel::mpsc::UnboundedSender;
use serde_json::Value;
use tokio::sync::Semaphore;

use super::BindingProcess;
use crate::api::Kind;
use crate::cluster::objects;
use crate::controller::database::binding::{Graph, NamespacedName, Object, ObjectKey, Resource};

/// The most passes that read and write objects at once. One that waits for a server is none of them.
const TURNS: usize = 32;

/// The queues of the three kinds.
type Queues = HashMap<Resource, UnboundedSender<NamespacedName>>;

pub(crate) struct Shared {
    pub(super) process: BindingProcess,
    pub(super) turns: Semaphore,
    queues: Queues,
    graph: Mutex<Graph>,
    /// How many lists are still to come: one of each kind, and that of the claims.
    awaited: AtomicUsize,
}

impl Shared {
    pub(super) fn new(process: BindingProcess, queues: Queues) -> Self {
        let awaited = AtomicUsize::new(Kind::POSTGRESQL.len() + 1);
        Self { process, turns: Semaphore::new(TURNS), queues, graph: Mutex::default(), awaited }
    }

    /// The address of a collection. An empty `namespace` stands for all of them.
    pub(super) fn path(&self, resource: Resource, namespace: &str) -> String {
        match resource.kind() {
            Some(kind) => objects::collection(kind, Some(namespace).filter(|name| !name.is_empty())),
            None => objects::leases(&self.process.namespace),
        }
    }

    /// A pass over an object is due.
    pub(crate) fn wake(&self, (resource, name): ObjectKey) {
        if let Some(queue) = self.queues.get(&resource) {
            // Nobody listens any more when the process ends.
            let _ = queue.unbounded_send(name);
        }
    }

    pub(crate) fn graph(&self) -> MutexGuard<'_, Graph> {
        self.graph.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Changes the graph, and wakes whom that concerns.
    pub(super) fn change(&self, change: impl FnOnce(&mut Graph) -> BTreeSet<ObjectKey>) {
        let concerned = change(&mut self.graph());
        for key in concerned {
            self.wake(key);
        }
    }

    /// Takes in an object as it is stored, if it can be read.
    pub(super) fn put(&self, resource: Resource, stored: &Value) -> Option<ObjectKey> {
        let object = Object::of_stored(resource, stored, &self.process.installation)?;
        let key = object.metadata().key();
        self.change(|graph| graph.put(object));
        Some(key)
    }

    /// The object with this UID is gone.
    pub(super) fn gone(&self, key: ObjectKey, uid: &str) {
        self.change(|graph| graph.remove(&key, uid));
        if let Some(servers) = self.process.observer.servers() {
            servers.forget(&self.graph(), uid);
        }
        // Another object may have its name already.
        if self.graph().get(&key).is_none() {
            self.count(&key, None);
        }
        self.wake(key);
    }

    /// Counts a Tenant or a Database under this phase, or under none.
    pub(super) fn count(&self, (resource, name): &ObjectKey, phase: Option<&str>) {
        if let Some(kind @ (Kind::PostgreSQLTenant | Kind::PostgreSQLDatabase)) = resource.kind() {
            self.process.metrics.phase(kind, name, phase.map(str::to_owned));
        }
    }

    /// One more list is complete. What is not in the graph counts as absent only once all are.
    pub(super) fn listed(&self) {
        if self.awaited.fetch_sub(1, Ordering::SeqCst) == 1 {
            self.change(|graph| graph.keys());
        }
    }

    pub(super) fn is_listed(&self) -> bool {
        self.awaited.load(Ordering::SeqCst) == 0
    }
}

//! What the controller still has to do, so that a test can wait until it is idle instead of guessing that from a pause.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;

use crate::cluster::events::Events;
use crate::objects::{ObjectKey, Resource};

/// A retry counts as work if it is due within this time. That covers the first two steps of the backoff, so an object that
/// keeps failing soon stops counting.
const SHORT_RETRY: Duration = Duration::from_secs(3);

/// A view of a controller's unfinished work. Clones share it. Periodic checks do not count until they begin.
#[derive(Clone)]
pub struct Activity {
    state: Arc<Mutex<State>>,
    events: Events,
}

#[derive(Default)]
struct State {
    queued: BTreeSet<ObjectKey>,
    running: BTreeSet<ObjectKey>,
    retrying: BTreeSet<ObjectKey>,
    /// The resourceVersion of each object whose change a watch has handled, by UID.
    watched: BTreeMap<String, String>,
}

impl Activity {
    pub(super) fn new(events: Events) -> Self {
        Self { state: Arc::default(), events }
    }

    /// Describes each reconcile that is queued, running or about to be retried, and the Events that are not sent yet.
    pub fn unfinished(&self) -> Vec<String> {
        let state = self.state.lock();
        let mut work = Vec::new();
        for (stage, keys) in
            [("queued", &state.queued), ("running", &state.running), ("retrying", &state.retrying)]
        {
            work.extend(keys.iter().map(|key| format!("{stage}: {}", title(key))));
        }
        let unsent = self.events.unsent();
        if unsent > 0 {
            work.push(format!("sending {unsent} Events"));
        }
        work
    }

    /// The resourceVersions that the watches have handled, by UID. They cover Instances, Databases, Tenants, claim Leases and
    /// delivered Secrets.
    pub fn watched(&self) -> BTreeMap<String, String> {
        self.state.lock().watched.clone()
    }

    /// Records that a watch has handled this resourceVersion of an object. `version` is `None` for a deleted object. Call
    /// this after enqueuing the change, so that a test never sees an idle controller in between.
    pub(super) fn record_version(&self, uid: &str, version: Option<&str>) {
        let watched = &mut self.state.lock().watched;
        match version {
            Some(version) => watched.insert(uid.to_owned(), version.to_owned()),
            None => watched.remove(uid),
        };
    }

    pub(super) fn enqueued(&self, key: ObjectKey) {
        self.state.lock().queued.insert(key);
    }

    /// Counts a scheduled retry as unfinished work, if it is due soon.
    pub(super) fn retries_after(&self, key: &ObjectKey, pause: Duration) {
        if pause <= SHORT_RETRY {
            self.state.lock().retrying.insert(key.clone());
        }
    }

    /// Counts a reconcile as running until the result is dropped.
    pub(super) fn begin(&self, key: &ObjectKey) -> RunningReconcile<'_> {
        let mut state = self.state.lock();
        state.queued.remove(key);
        state.retrying.remove(key);
        state.running.insert(key.clone());
        RunningReconcile { activity: self, key: key.clone() }
    }
}

pub(super) struct RunningReconcile<'a> {
    activity: &'a Activity,
    key: ObjectKey,
}

impl Drop for RunningReconcile<'_> {
    fn drop(&mut self) {
        self.activity.state.lock().running.remove(&self.key);
    }
}

fn title((resource, name): &ObjectKey) -> String {
    if *resource == Resource::Tenant {
        return format!("Tenant {}/{}", name.namespace, name.name);
    }
    format!("{resource:?} {}", name.name)
}

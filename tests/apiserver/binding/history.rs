//! Records every stored version of every Tenant and Database, in order.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, mpsc};

use futures::StreamExt as _;
use kube::Client;
use kube::api::{Api, DynamicObject};
use kube::core::{ApiResource, GroupVersionKind};
use kube::runtime::watcher::{self, Event};
use serde_json::Value;
use tokio::runtime::Runtime;
use tokio::task::JoinHandle;

use super::invariants::{self, Verified};
use super::lab::{DATABASE, GROUP, TENANT};
use crate::fault::Write;
use crate::support::PATIENCE;

/// One stored version of an object, or its deletion.
#[derive(Clone, Debug)]
pub struct Version {
    pub kind: &'static str,
    pub object: Value,
    /// Whether this is a deletion; `object` is then the final state.
    pub is_gone: bool,
}

/// Versions by resourceVersion, which is one counter for all of etcd. A deletion that only a relist detected
/// sorts after the object's last version.
type Versions = BTreeMap<(u64, bool), Version>;

/// Records versions until it is stopped.
pub struct History {
    versions: Arc<Mutex<Versions>>,
    forges: AtomicBool,
    writes_status: AtomicBool,
    tasks: Vec<JoinHandle<()>>,
}

fn number(object: &Value) -> u64 {
    object["metadata"]["resourceVersion"].as_str().unwrap().parse().expect("a resourceVersion is a number")
}

fn uid(object: &Value) -> String {
    object["metadata"]["uid"].as_str().unwrap_or_default().to_owned()
}

/// Records the watch events of one kind.
struct Follower {
    kind: &'static str,
    versions: Arc<Mutex<Versions>>,
    /// The UIDs seen so far in the current list.
    listed: HashSet<String>,
}

impl Follower {
    fn note(&self, object: &DynamicObject, is_gone: bool) -> String {
        let object = serde_json::to_value(object).unwrap();
        let uid = uid(&object);
        let version = Version { kind: self.kind, is_gone, object };
        self.versions.lock().unwrap().insert((number(&version.object), false), version);
        uid
    }

    /// Records a deletion for each known object that is missing from the list.
    fn end_of_list(&mut self) {
        let mut versions = self.versions.lock().unwrap();
        let gone = last(&versions)
            .into_iter()
            .filter(|(uid, at)| versions[at].kind == self.kind && !self.listed.contains(uid));
        for (_, at) in gone.collect::<Vec<_>>() {
            let end = Version { is_gone: true, ..versions[&at].clone() };
            versions.insert((at.0, true), end);
        }
        self.listed.clear();
    }
}

/// The latest version of each object that has not been deleted.
fn last(versions: &Versions) -> HashMap<String, (u64, bool)> {
    let mut last = HashMap::new();
    for (at, version) in versions {
        if version.is_gone {
            last.remove(&uid(&version.object));
        } else {
            last.insert(uid(&version.object), *at);
        }
    }
    last
}

impl History {
    /// Starts recording.
    pub fn follow(runtime: &Runtime, client: Client) -> Self {
        let versions = Arc::new(Mutex::new(Versions::new()));
        let (complete, lists) = mpsc::channel();
        let follow = |kind: &'static str| {
            let gvk = GroupVersionKind::gvk(GROUP, "v1alpha1", kind);
            let resource =
                ApiResource { plural: format!("{}s", kind.to_lowercase()), ..ApiResource::from_gvk(&gvk) };
            let api: Api<DynamicObject> = Api::all_with(client.clone(), &resource);
            let mut follower = Follower { kind, versions: versions.clone(), listed: HashSet::new() };
            let complete = complete.clone();
            runtime.spawn(async move {
                let mut events = Box::pin(watcher::watcher(api, watcher::Config::default()));
                while let Some(event) = events.next().await {
                    match event {
                        Ok(Event::Apply(object)) => drop(follower.note(&object, false)),
                        Ok(Event::Delete(object)) => drop(follower.note(&object, true)),
                        Ok(Event::Init) => follower.listed.clear(),
                        Ok(Event::InitApply(object)) => {
                            let uid = follower.note(&object, false);
                            follower.listed.insert(uid);
                        }
                        Ok(Event::InitDone) => {
                            follower.end_of_list();
                            // Only the first list is waited for.
                            let _ = complete.send(());
                        }
                        Err(_) => {}
                    }
                }
            })
        };
        let tasks = vec![follow(DATABASE), follow(TENANT)];
        for _ in &tasks {
            lists.recv_timeout(PATIENCE).expect("a list");
        }
        Self { versions, forges: AtomicBool::new(false), writes_status: AtomicBool::new(false), tasks }
    }

    pub fn stop(&self) {
        self.tasks.iter().for_each(JoinHandle::abort);
    }

    /// Notes that the test forges or empties binding records from now on.
    pub fn forges(&self) {
        self.forges.store(true, Ordering::Relaxed);
    }

    /// Notes that the test has written a status itself.
    pub fn writes_status(&self) {
        self.writes_status.store(true, Ordering::Relaxed);
    }

    /// Checks the invariants against the controllers' writes and, if known, the verified Databases. Without
    /// `requests`, only the invariants that apply to all writers are checked.
    #[track_caller]
    pub fn check(&self, requests: &[Write], verified: Option<&HashSet<Verified>>) {
        let forges = self.forges.load(Ordering::Relaxed);
        let versions = self.versions();
        let mut broken = invariants::broken(&versions, requests, verified, forges);
        if !self.writes_status.load(Ordering::Relaxed) {
            broken.extend(invariants::written_by_others(&versions));
        }
        assert!(broken.is_empty(), "{broken:#?}");
    }

    /// All versions so far, in order.
    pub fn versions(&self) -> Vec<Version> {
        self.versions.lock().unwrap().values().cloned().collect()
    }

    /// Whether the history has caught up with `living`, the objects that exist now.
    pub fn ends_with(&self, living: &[Value]) -> bool {
        let living: HashMap<_, _> =
            living.iter().map(|object| (uid(object), (number(object), false))).collect();
        last(&self.versions.lock().unwrap()) == living
    }
}

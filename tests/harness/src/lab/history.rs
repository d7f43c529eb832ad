//! Watches Tenants and Databases and records every version that the API server stores, so that tests can check invariants
//! over the whole history.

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
use super::{DATABASE, GROUP, TENANT};
use crate::PATIENCE;
use crate::fault::Request;

/// One stored version of an object, or its deletion.
#[derive(Clone, Debug)]
pub struct Version {
    pub kind: &'static str,
    pub object: Value,
    /// Whether this is a deletion; `object` is then the final state.
    pub is_gone: bool,
}

/// Object versions in the order in which they were stored, by resourceVersion and a flag.
///
/// The flag is true for a deletion that only a relist revealed. Such a deletion reuses the object's last resourceVersion,
/// and the flag sorts it after that version.
type Versions = BTreeMap<(u64, bool), Version>;

/// Records every version of all Tenants and Databases until [`History::stop`] is called.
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
    /// The UIDs of the objects that the ongoing list or relist has returned so far.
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

    /// Called when a list completes. Records a deletion for each known object that the list did not return.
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

/// Maps the UID of each object that still exists to the key of its latest version.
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
    /// Starts watching Tenants and Databases, and waits for the initial list of each.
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
                            // Ignore a send error: the receiver is dropped after the initial lists.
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

    /// The newest version of a Tenant or Database that the watch has delivered.
    pub fn newest(&self, kind: &str, namespace: &str, name: &str) -> Option<Value> {
        let is_it = |version: &&Version| {
            let metadata = &version.object["metadata"];
            version.kind == kind
                && metadata["name"] == name
                && (kind != TENANT || metadata["namespace"] == namespace)
        };
        self.versions.lock().unwrap().values().rfind(is_it).map(|version| version.object.clone())
    }

    pub fn stop(&self) {
        self.tasks.iter().for_each(JoinHandle::abort);
    }

    /// Tells the invariant checker that the test will forge or clear a Tenant's `status.databaseRef`. The checker then
    /// checks only the controllers' changes to that field.
    pub fn forges(&self) {
        self.forges.store(true, Ordering::Relaxed);
    }

    /// Declares that the test has written a status, which disables the check that only the controllers do so.
    pub fn writes_status(&self) {
        self.writes_status.store(true, Ordering::Relaxed);
    }

    /// Asserts that the recorded history satisfies the invariants.
    ///
    /// `requests` lists the controllers' writes. Pass an empty list to skip the invariants that apply only to the
    /// controllers. `verified` lists the Databases that the fake server reported as verified, if known.
    #[track_caller]
    pub fn check(&self, requests: &[Request], verified: Option<&HashSet<Verified>>) {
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

    /// Whether the history is up to date, that is, its latest versions match `living`, the objects that exist now.
    pub fn ends_with(&self, living: &[Value]) -> bool {
        let living: HashMap<_, _> =
            living.iter().map(|object| (uid(object), (number(object), false))).collect();
        last(&self.versions.lock().unwrap()) == living
    }
}

//! Watches the namespace of a run, and keeps every version of its Pods, workloads and contracts.

use std::collections::BTreeMap;
use std::sync::mpsc::{self, Receiver, Sender};
use std::time::Duration;

use covenant::process::clock;
use futures::StreamExt as _;
use harness::wait_until;
use http_body_util::BodyExt as _;
use jiff::Timestamp;
use kube::client::Body;
use serde_json::Value;
use tokio::task::JoinSet;

use super::Stage;
use super::scene::{Change, Scene, items, revision};

/// The API group and version of each watched resource.
const RESOURCES: [(&str, &str); 5] = [
    ("api/v1", "pods"),
    ("apis/apps/v1", "deployments"),
    ("apis/apps/v1", "statefulsets"),
    ("apis/apps/v1", "daemonsets"),
    ("apis/secrets.codepop.tech/v1alpha1", "secretcontracts"),
];

#[derive(Clone)]
pub struct Event {
    resource: &'static str,
    revision: u64,
    /// When the test received the event.
    pub time: Timestamp,
    pub change: Change,
}

pub struct History {
    /// The newest state that the watches have delivered.
    pub scene: Scene,
    events: Vec<Event>,
    newest: BTreeMap<&'static str, u64>,
    receiver: Receiver<Result<Event, String>>,
    _watches: JoinSet<()>,
}

impl History {
    /// Starts to watch a namespace, which is given as it was created.
    pub fn start(stage: &Stage, namespace: &Value) -> Self {
        let (sender, receiver) = mpsc::channel();
        let mut watches = JoinSet::new();
        let name = namespace["metadata"]["name"].as_str().unwrap();
        for (root, resource) in RESOURCES {
            let path = format!("/{root}/namespaces/{name}/{resource}");
            let watch = watch(stage.client.clone(), path, resource, revision(namespace), sender.clone());
            watches.spawn_on(watch, stage.runtime.handle());
        }
        Self {
            scene: Scene::default(),
            events: Vec::new(),
            newest: BTreeMap::new(),
            receiver,
            _watches: watches,
        }
    }

    /// Waits up to `limit` for an event, and takes all that have arrived.
    pub fn receive(&mut self, limit: Duration) {
        for event in self.receiver.recv_timeout(limit).into_iter().chain(self.receiver.try_iter()) {
            let event = event.unwrap_or_else(|error| panic!("{error}"));
            self.newest.insert(event.resource, event.revision);
            self.scene.apply(event.change.clone());
            self.events.push(event);
        }
    }

    /// Returns the events so far, in the order in which the API server stored them.
    pub fn in_order(&mut self, stage: &Stage, namespace: &str) -> Vec<Event> {
        let complete_until = self.catch_up(stage, namespace);
        self.events.sort_by_key(|event| event.revision);
        self.events.iter().take_while(|event| event.revision <= complete_until).cloned().collect()
    }

    /// Each watch lags by another amount. This waits until all have caught up with a list, and returns the revision up to which
    /// no event is missing.
    pub fn catch_up(&mut self, stage: &Stage, namespace: &str) -> u64 {
        let mut complete_until = u64::MAX;
        for (_, resource) in RESOURCES {
            let list = stage.cluster.get(resource, namespace, "");
            let objects = items(&list["items"]);
            complete_until = complete_until.min(revision(&list));
            wait_until(&format!("the watch of {resource} catches up"), || {
                self.receive(Duration::ZERO);
                let is_listed = |uid: &str| objects.iter().any(|object| object["metadata"]["uid"] == uid);
                let has_deletions = resource != "pods"
                    || self
                        .scene
                        .pods
                        .values()
                        .all(|pod| pod.revision > revision(&list) || is_listed(&pod.uid));
                let has_writes = self.newest.get(resource).copied() >= objects.iter().map(revision).max();
                has_deletions && has_writes
            });
        }
        complete_until
    }
}

/// Sends every event after the revision `last`. The API server may end a watch at any time, so this then resumes it.
async fn watch(
    client: kube::Client,
    path: String,
    resource: &'static str,
    mut last: u64,
    sender: Sender<Result<Event, String>>,
) {
    loop {
        let target = format!("{path}?watch=true&allowWatchBookmarks=true&resourceVersion={last}");
        let request = http::Request::get(target).body(Body::from(Vec::new())).unwrap();
        if let Ok(response) = client.send(request).await {
            let mut pieces = response.into_body().into_data_stream();
            let mut buffer = Vec::new();
            while let Some(Ok(piece)) = pieces.next().await {
                buffer.extend_from_slice(&piece);
                while let Some(end) = buffer.iter().position(|byte| *byte == b'\n') {
                    let line: Value = serde_json::from_slice(&buffer[..end]).unwrap_or_default();
                    buffer.drain(..=end);
                    if line["object"]["metadata"]["resourceVersion"].is_null() {
                        let _ = sender.send(Err(format!("the test's watch of {resource} failed: {line}")));
                        return;
                    }
                    last = revision(&line["object"]);
                    if line["type"] != "BOOKMARK" {
                        let change = Change::of(&line["object"], line["type"] == "DELETED");
                        let _ =
                            sender.send(Ok(Event { resource, revision: last, time: clock::now(), change }));
                    }
                }
            }
        }
        tokio::time::sleep(Duration::from_millis(250)).await;
    }
}

//! Watches contracts and the objects that they refer to. When one is created, changed or deleted, the affected contracts are
//! enqueued.
//!
//! The watches receive only metadata. For each contract and its workloads, they cache just a [`Version`].

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use futures::channel::mpsc::UnboundedSender;
use futures::stream::{self, BoxStream};
use futures::{Stream, StreamExt as _};
use kube::api::DynamicObject;
use kube::core::{ApiResource, GroupVersionKind, PartialObjectMeta};
use kube::runtime::watcher::{self, Event};
use kube::{Api, Client, ResourceExt as _};

use super::reconcile::Contracts;
use super::references::{
    CONTRACT, EXTERNAL_SECRET, POLICY, POLICY_BINDING, References, Referent, SECRET, WEBHOOK_CONFIGURATION,
};
use super::restart::execute::leftovers::Leftover;
use crate::api::{Kind, names};
use crate::cluster::watch;
use crate::controller::runtime::engine::Trigger;
use crate::controller::runtime::queue::Priority;
use crate::objects::ObjectName;
use crate::process::health::{Check, Checks};

pub(crate) type Metadata = PartialObjectMeta<DynamicObject>;

/// A kind that contracts refer to.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Watched {
    group: &'static str,
    kind: &'static str,
    pub(crate) plural: &'static str,
    /// If true, updates that change only the status normally enqueue no contract. This is set for workloads, because their
    /// status changes whenever a Pod starts or stops.
    by_generation: bool,
}

impl Watched {
    /// The kinds that every API server serves.
    pub(crate) const BUILT_IN: [Self; 4] = [
        Self { group: "", kind: SECRET, plural: "secrets", by_generation: false },
        Self { group: "apps", kind: "Deployment", plural: "deployments", by_generation: true },
        Self { group: "apps", kind: "StatefulSet", plural: "statefulsets", by_generation: true },
        Self { group: "apps", kind: "DaemonSet", plural: "daemonsets", by_generation: true },
    ];

    /// CronJobs and Jobs. A cluster can have very many Jobs, so each of these kinds is watched only after a contract refers
    /// to it.
    const BATCH: [Self; 2] = [
        Self { group: "batch", kind: "CronJob", plural: "cronjobs", by_generation: true },
        Self { group: "batch", kind: "Job", plural: "jobs", by_generation: true },
    ];

    /// ExternalSecrets. Every status update enqueues the contract, because the evaluation uses the status, including its
    /// timestamps.
    const EXTERNAL_SECRET: Self = Self {
        group: "external-secrets.io",
        kind: EXTERNAL_SECRET,
        plural: "externalsecrets",
        by_generation: false,
    };

    /// An API handle for this kind, in one namespace or in all.
    fn api(self, client: &Client, version: &str, namespace: Option<&str>) -> Api<Metadata> {
        let gvk = GroupVersionKind::gvk(self.group, version, self.kind);
        let resource = ApiResource::from_gvk_with_plural(&gvk, self.plural);
        match namespace {
            Some(namespace) => Api::namespaced_with(client.clone(), namespace, &resource),
            None => Api::all_with(client.clone(), &resource),
        }
    }
}

/// Watches SecretContracts, and yields each contract that is new or has a changed spec.
///
/// Several contracts can share a workload. So if the changed contract injects variables into a workload, the other contracts
/// of that workload are yielded too.
pub(crate) fn contracts(
    contracts: Arc<Contracts>,
    namespace: Option<&str>,
    check: Check,
) -> BoxStream<'static, Trigger> {
    let kind = Kind::SecretContract;
    let watched =
        Watched { group: kind.group(), kind: kind.as_str(), plural: kind.plural(), by_generation: true };
    let api = watched.api(&contracts.client, kind.version(), namespace);
    let events = watch::events(api, watcher::Config::default(), watched.plural, check);

    let mut listed = HashSet::new();
    let mut is_first_list = true;
    let triggers = events.flat_map(move |event| {
        let queued = contracts.follow(&event, &mut listed);
        // A contract of the first list may have a running restart, which counts against the limit. So no restart begins until
        // that list is complete, and each of its contracts has been read.
        if is_first_list {
            if let Some(contract) = &queued {
                contracts.pods.slots.expect(contract);
            } else if matches!(event, Event::InitDone) {
                is_first_list = false;
                contracts.peers.listed();
                contracts.pods.slots.listed();
            }
        }

        // The first list has every contract, and must not delay one that a user has just edited.
        let priority = if is_first_list { Priority::Routine } else { Priority::Urgent };
        let others = dependents(&contracts.references, &event, queued.as_ref());
        stream::iter(queued.into_iter().chain(others).map(move |contract| (contract, priority)))
    });
    triggers.boxed()
}

/// The contracts that depend on the contract that `event` has deleted or `changed`.
fn dependents(
    references: &References,
    event: &Event<Metadata>,
    changed: Option<&ObjectName>,
) -> Vec<ObjectName> {
    let of = |contract: &ObjectName| {
        references.contracts(&contract.namespace, Referent::new(CONTRACT, &contract.name))
    };
    match event {
        Event::Delete(object) => of(&key(object)),
        // After a relist, enqueue every contract that depends on another contract. Deletions while the watch was down produce
        // no events.
        Event::InitDone => references.contracts_of_kind(CONTRACT),
        _ => changed.map_or_default(of),
    }
}

/// Watches the objects that install injection and the sync guard, and yields the contracts that depend on a changed one.
/// Each watch starts only once such a contract exists.
pub(crate) fn admission(client: &Client, references: &Arc<References>) -> BoxStream<'static, Trigger> {
    let objects = [
        (WEBHOOK_CONFIGURATION, "mutatingwebhookconfigurations", names::WEBHOOK_CONFIGURATION),
        (POLICY, "validatingadmissionpolicies", names::SYNC_GUARD_POLICY),
        (POLICY_BINDING, "validatingadmissionpolicybindings", names::SYNC_GUARD_POLICY),
    ];
    let watches = objects.map(|(kind, plural, name)| {
        let watched = Watched { group: "admissionregistration.k8s.io", kind, plural, by_generation: false };
        let changes = watch::changes_of(watched.api(client, "v1", None), name, plural);
        let references = references.clone();
        let start = async move {
            references.until_referenced(kind).await;
            changes.flat_map(move |()| stream::iter(references.contracts_of_kind(kind)))
        };
        stream::once(start).flatten().boxed()
    });
    stream::select_all(watches).map(|contract| (contract, Priority::Urgent)).boxed()
}

/// Watches a built-in kind, such as Secrets, and yields the contracts that refer to a changed object. Sends each changed workload
/// that has Covenant's `minReadySeconds` to `leftovers`.
pub(crate) fn built_in(
    watched: Watched,
    client: &Client,
    namespace: Option<&str>,
    check: Check,
    references: Arc<References>,
    leftovers: Option<UnboundedSender<Leftover>>,
) -> BoxStream<'static, Trigger> {
    let api = watched.api(client, "v1", namespace);
    let events =
        watch::events(api, watcher::Config::default(), watched.plural, check).inspect(move |event| {
            if let (Event::Apply(object) | Event::InitApply(object), Some(leftovers)) = (event, &leftovers)
                && has_covenants_min_ready(object)
            {
                // Ignore a send error, which only happens during shutdown.
                let _ = leftovers.unbounded_send((watched.kind, key(object)));
            }
        });
    triggers(watched, events, references).boxed()
}

fn has_covenants_min_ready(object: &Metadata) -> bool {
    let own = object.managed_fields().iter().filter(|it| it.manager.as_deref() == Some(names::CONTROLLER));
    own.filter_map(|it| it.fields_v1.as_ref()).any(|it| it.0.pointer("/f:spec/f:minReadySeconds").is_some())
}

/// Watches CronJobs and Jobs, and yields the contracts that refer to a changed one.
///
/// The controller's readiness does not depend on these watches. If its RBAC role lacks the `batch` group, only the contracts
/// that name such a workload are affected, and they report AccessDenied.
pub(crate) fn batch(
    client: &Client,
    namespace: Option<&str>,
    references: &Arc<References>,
) -> BoxStream<'static, Trigger> {
    let watches = Watched::BATCH.map(|watched| {
        let check = Checks::new().register(watched.plural, "not listed yet");
        // This does not start the watch yet: a stream sends no request until it is polled.
        let changes = built_in(watched, client, namespace, check, references.clone(), None);
        let references = references.clone();
        let start = async move {
            references.until_referenced(watched.kind).await;
            changes
        };
        stream::once(start).flatten().boxed()
    });
    stream::select_all(watches).boxed()
}

/// Watches ExternalSecrets in each of `versions`, such as `external-secrets.io/v1`. Yields the affected contracts when an
/// ExternalSecret changes, or when the API server starts or stops serving one of these versions.
pub(crate) fn external_secrets(
    versions: &[String],
    client: &Client,
    namespace: Option<&str>,
    check: Check,
    references: Arc<References>,
) -> BoxStream<'static, Trigger> {
    let watched = Watched::EXTERNAL_SECRET;
    let apis = versions.iter().filter_map(|version| {
        // The split cannot fail: flag parsing has already checked that each version has the form `group/version`.
        let (_, short) = version.split_once('/')?;
        Some((format!("{} of {version}", watched.plural), watched.api(client, short, namespace)))
    });
    triggers(watched, watch::optional(apis.collect(), check), references).boxed()
}

/// Maps each watch event to the contracts that refer to the event's object.
fn triggers(
    watched: Watched,
    events: impl Stream<Item = Event<Metadata>> + Send,
    references: Arc<References>,
) -> impl Stream<Item = Trigger> + Send {
    let mut handler = EventHandler { watched, references, versions: HashMap::new() };
    events.flat_map(move |event| {
        let priority = if matches!(event, Event::InitDone) { Priority::Routine } else { Priority::Urgent };
        stream::iter(handler.follow(&event)).map(move |contract| (contract, priority))
    })
}

/// The fields of a contract or workload whose change triggers a reconcile: UID, generation, whether it is being deleted, and
/// the label of the sync guard.
pub(crate) type Version = (Option<String>, Option<i64>, bool, Option<String>);

pub(crate) fn version(object: &Metadata) -> Version {
    let metadata = &object.metadata;
    let guard = object.labels().get(names::GUARD_SYNCS_LABEL).cloned();
    (metadata.uid.clone(), metadata.generation, metadata.deletion_timestamp.is_some(), guard)
}

pub(crate) fn key(object: &Metadata) -> ObjectName {
    ObjectName::new(object.namespace().unwrap_or_default(), object.name_any())
}

struct EventHandler {
    watched: Watched,
    references: Arc<References>,
    /// The last seen versions of the workloads that contracts refer to.
    versions: HashMap<ObjectName, Version>,
}

impl EventHandler {
    fn follow(&mut self, event: &Event<Metadata>) -> Vec<ObjectName> {
        match event {
            Event::Apply(object) | Event::Delete(object) => {
                self.contracts_to_requeue(object, matches!(event, Event::Delete(_)))
            }
            // After a relist, enqueue every contract that refers to this kind. Changes while the watch was down produce no
            // events.
            Event::InitDone => {
                self.versions.clear();
                self.references.contracts_of_kind(self.watched.kind)
            }
            Event::Init | Event::InitApply(_) => Vec::new(),
        }
    }

    /// Records the version of a changed `object`, and returns the contracts that the change concerns.
    fn contracts_to_requeue(&mut self, object: &Metadata, is_gone: bool) -> Vec<ObjectName> {
        let key = key(object);
        let mut contracts =
            self.references.contracts(&key.namespace, Referent::new(self.watched.kind, &key.name));

        if self.watched.by_generation {
            if is_gone || contracts.is_empty() {
                self.versions.remove(&key);
            } else {
                let version = version(object);
                if self.versions.insert(key, version.clone()).as_ref() == Some(&version) {
                    contracts.retain(|contract| self.references.follows_status(contract));
                }
            }
        }
        contracts
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use serde_json::json;

    use super::*;

    fn object(namespace: &str, name: &str, generation: i64) -> Metadata {
        let metadata = json!({"namespace": namespace, "name": name, "uid": "u", "generation": generation});
        serde_json::from_value(
            json!({"apiVersion": "meta.k8s.io/v1", "kind": "PartialObjectMetadata", "metadata": metadata}),
        )
        .unwrap()
    }

    fn handler(watched: Watched) -> EventHandler {
        let references = Arc::new(References::default());
        let both = BTreeSet::from([Referent::new(SECRET, "web"), Referent::new("Deployment", "web")]);
        references.set(&ObjectName::new("n", "a"), both);
        references.set(&ObjectName::new("n", "b"), BTreeSet::from([Referent::new(SECRET, "web")]));
        EventHandler { watched, references, versions: HashMap::new() }
    }

    fn names(queued: &[ObjectName]) -> Vec<&str> {
        queued.iter().map(|contract| contract.name.as_str()).collect()
    }

    #[test]
    fn every_secret_change_enqueues_its_contracts() {
        let [secret, ..] = Watched::BUILT_IN;
        let mut handler = handler(secret);
        for _ in 0..2 {
            assert_eq!(names(&handler.follow(&Event::Apply(object("n", "web", 0)))), ["a", "b"]);
        }
        assert!(handler.follow(&Event::Apply(object("m", "web", 0))).is_empty());
        assert_eq!(names(&handler.follow(&Event::Delete(object("n", "web", 0)))), ["a", "b"]);
        assert!(handler.versions.is_empty());
        assert_eq!(handler.follow(&Event::InitDone).len(), 2);
    }

    #[test]
    fn workload_enqueues_only_on_a_new_generation() {
        let [_, deployment, ..] = Watched::BUILT_IN;
        let mut handler = handler(deployment);
        assert_eq!(names(&handler.follow(&Event::Apply(object("n", "web", 1)))), ["a"]);
        assert!(handler.follow(&Event::Apply(object("n", "web", 1))).is_empty());
        assert_eq!(names(&handler.follow(&Event::Apply(object("n", "web", 2)))), ["a"]);
        assert_eq!(names(&handler.follow(&Event::Delete(object("n", "web", 2)))), ["a"]);
        assert_eq!(names(&handler.follow(&Event::Apply(object("n", "web", 2)))), ["a"], "recreated");
        assert!(handler.follow(&Event::Apply(object("n", "other", 1))).is_empty());
        assert_eq!(handler.versions.len(), 1, "what nobody refers to is not kept");
    }
}

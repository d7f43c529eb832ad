//! Keeps the store up to date: watches of the three kinds, of the claims' Leases, and of the delivered Secrets.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use futures::StreamExt as _;
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::Secret;
use kube::api::{ApiResource, DynamicObject};
use kube::core::PartialObjectMeta;
use kube::runtime::watcher::{Config, Event};
use kube::{Api, ResourceExt as _};

use super::binding::{Metadata, Object, Resource};
use super::controller::Shared;
use super::store::Store;
use crate::api::{Kind, names, raw};
use crate::cluster::watch;
use crate::process::health::{Check, Checks};

/// Watches all objects of a kind, also in namespaces that are not served: any Tenant's status may name a Database.
pub(super) async fn objects(shared: &Shared, resource: Resource, check: Check) {
    let controller = &shared.controller;
    let mut events = if let Some(kind) = resource.kind() {
        watch::all(&controller.client, kind, check).boxed()
    } else {
        let leases = ApiResource::erase::<Lease>(&());
        let api = Api::namespaced_with(controller.client.clone(), &controller.namespace, &leases);
        watch::values(api, Config::default().labels(names::CLAIM_LABEL), "leases", check).boxed()
    };
    let mut unlisted = HashMap::new();
    while let Some(event) = events.next().await {
        match event {
            // Only objects known before the list began can be missing from it: a reconcile may create one meanwhile.
            Event::Init => {
                let entry = |object: &Object| (object.metadata().uid.clone(), object.metadata().key());
                unlisted = shared.store.lock().graph().objects(resource).map(entry).collect();
            }
            Event::InitApply(object) | Event::Apply(object) => {
                unlisted.remove(raw::text(object.get("metadata"), "uid").unwrap_or_default());
                if let (Some(key), Some(kind)) = (shared.apply(resource, &object), resource.kind()) {
                    controller.metrics.objects.count(kind, &key.1, &object);
                    // A changed status or finalizer counts too. A needless reconcile makes no request.
                    shared.enqueue(key);
                }
            }
            Event::InitDone => {
                for (uid, key) in std::mem::take(&mut unlisted) {
                    shared.remove(&key, &uid);
                }
                shared.update(|store| store.listed(resource));
            }
            Event::Delete(object) => {
                if let Some(metadata) = Metadata::of_object(resource, &object) {
                    shared.remove(&metadata.key(), &metadata.uid);
                }
            }
        }
    }
}

/// Watches the metadata of delivered Secrets, so that one that was changed or deleted is restored.
pub(super) async fn delivered_secrets(shared: Arc<Shared>, scope: Option<String>) {
    let (client, secrets) = (shared.controller.client.clone(), ApiResource::erase::<Secret>(&()));
    let api: Api<PartialObjectMeta<DynamicObject>> = match &scope {
        Some(namespace) => Api::namespaced_with(client, namespace, &secrets),
        None => Api::all_with(client, &secrets),
    };
    let labels = format!("{}={},{}", names::MANAGED_BY_LABEL, names::MANAGED_BY, names::TENANT_UID_LABEL);
    // Not part of readiness: a controller that may not list Secrets still delivers them.
    let check = Checks::new().register("delivered-secrets", "not listed yet");
    let mut events =
        watch::events(api, Config::default().labels(&labels), "delivered secrets", check).boxed();
    while let Some(event) = events.next().await {
        match event {
            Event::Apply(secret) | Event::Delete(secret) => {
                let owners = secret.owner_references().iter();
                let owners = owners.filter(|owner| owner.kind == Kind::PostgreSQLTenant.as_str());
                // A Secret of the External Secrets Operator names its Tenant only in the label.
                let label = secret.labels().get(names::TENANT_UID_LABEL);
                for uid in owners.map(|owner| &owner.uid).chain(label).collect::<BTreeSet<_>>() {
                    shared.update(|store| store.invalidate_delivery(uid));
                }
            }
            // Changes from before the list produce no events.
            Event::InitDone => shared.update(Store::invalidate_all_deliveries),
            Event::Init | Event::InitApply(_) => {}
        }
    }
}

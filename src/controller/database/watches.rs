//! The watches that keep the store up to date. They cover Instances, Databases, Tenants, the Leases that reserve database
//! and role names, and the Secrets that hold the Tenants' credentials.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use futures::StreamExt as _;
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::Secret;
use kube::api::{ApiResource, DynamicObject};
use kube::core::PartialObjectMeta;
use kube::runtime::watcher::{Config, Event};
use kube::{Api, ResourceExt as _};
use serde_json::Value;

use super::activity::Activity;
use super::binding::Object;
use super::controller::Shared;
use super::store::Store;
use crate::api::{Kind, names, raw};
use crate::cluster::watch;
use crate::objects::{Metadata, Resource, SecretVersion, stored};
use crate::process::health::{Check, Checks};

/// Watches all objects of a kind. For each change, updates the store and the metrics, and enqueues a reconcile.
///
/// This ignores `--watch-namespace`, because a Tenant in any namespace may refer to a Database.
pub(super) async fn objects(shared: &Shared, resource: Resource, check: Check) {
    let controller = &shared.controller;
    let mut events = if let Some(kind) = resource.kind() {
        watch::all(&controller.client, kind, check).boxed()
    } else {
        // The only resource that is not one of Covenant's kinds: the Leases that reserve database and role names.
        let leases = ApiResource::erase::<Lease>(&());
        let api = Api::namespaced_with(controller.client.clone(), &controller.namespace, &leases);
        watch::values(api, Config::default().labels(names::CLAIM_LABEL), "leases", check).boxed()
    };

    let mut unlisted = HashMap::new();
    let mut is_first_list = true;
    while let Some(event) = events.next().await {
        match event {
            // A relist begins. Note which objects are in the store now. Any of them that the relist does not return was
            // deleted, and is removed at `InitDone`. Objects that enter the store later are not affected.
            Event::Init => {
                let entry = |object: &Object| (object.metadata().uid.clone(), object.metadata().key());
                unlisted = shared.store.lock().graph().objects(resource).map(entry).collect();
            }
            Event::InitApply(object) | Event::Apply(object) => {
                unlisted.remove(raw::text(object.get("metadata"), "uid").unwrap_or_default());
                apply_and_enqueue(shared, resource, &object, is_first_list);

                let text = |field| raw::text(object.get("metadata"), field);
                shared.track(|activity| {
                    activity.record_version(text("uid").unwrap_or_default(), text("resourceVersion"));
                });
            }
            Event::InitDone => {
                is_first_list = false;
                for (uid, key) in std::mem::take(&mut unlisted) {
                    shared.remove(&key, &uid);
                    shared.track(|activity| activity.record_version(&uid, None));
                }
                shared.update(|store| store.listed(resource));
            }
            Event::Delete(object) => {
                if let Some(metadata) = Metadata::of_object(resource, &object) {
                    shared.remove(&metadata.key(), &metadata.uid);
                    shared.track(|activity| activity.record_version(&metadata.uid, None));
                }
            }
        }
    }
}

/// Puts a new or changed object in the store. Unless it is a Lease, which has no reconciler, also updates its metrics,
/// reports the problems in its status, and enqueues it.
fn apply_and_enqueue(shared: &Shared, resource: Resource, object: &Value, is_first_list: bool) {
    let Some(key) = shared.apply(resource, object) else { return };
    let Some(kind) = resource.kind() else { return };

    let controller = &shared.controller;
    controller.metrics.objects.count(kind, &key.1, object);
    if controller.serves(&key) {
        let problems = &controller.metrics.problems;
        // Problems from before this process started have had their Events, so `resume` only logs them.
        if is_first_list {
            problems.resume(kind, object, &stored(object));
        } else {
            problems.observe(kind, object, &stored(object), &controller.events);
        }
    }

    // Enqueue even if only the status or a finalizer changed. A reconcile with nothing to do makes no API request.
    shared.enqueue(key);
}

/// Watches the metadata of the Tenants' credential Secrets, so that the controller can restore a changed or deleted Secret.
pub(super) async fn delivered_secrets(shared: Arc<Shared>, scope: Option<String>) {
    let client = shared.controller.client.clone();
    let secrets = ApiResource::erase::<Secret>(&());
    let api: Api<PartialObjectMeta<DynamicObject>> = match &scope {
        Some(namespace) => Api::namespaced_with(client, namespace, &secrets),
        None => Api::all_with(client, &secrets),
    };
    let labels = format!("{}={},{}", names::MANAGED_BY_LABEL, names::MANAGED_BY, names::TENANT_UID_LABEL);

    // Use a separate set of checks, so that a failure of this watch does not fail `/readyz`. The controller can still write
    // the Tenants' Secrets if it lacks permission to list Secrets.
    let check = Checks::new().register("delivered-secrets", "not listed yet");
    let mut events =
        watch::events(api, Config::default().labels(&labels), "delivered secrets", check).boxed();

    while let Some(event) = events.next().await {
        match &event {
            Event::Apply(secret) => {
                let version = SecretVersion {
                    uid: secret.uid().unwrap_or_default(),
                    resource_version: secret.resource_version().unwrap_or_default(),
                };
                for uid in tenant_uids(secret) {
                    shared.update(|store| store.record_secret(uid, &version));
                }
            }
            Event::Delete(secret) => {
                for uid in tenant_uids(secret) {
                    shared.update(|store| store.invalidate_delivery(uid));
                }
            }
            // Recheck all Secrets after a list, because changes made while the watch was down produce no events.
            Event::InitDone => shared.update(Store::invalidate_all_deliveries),
            Event::Init | Event::InitApply(_) => {}
        }

        shared.track(|activity| track_secret(activity, &event));
    }
}

/// Finds a Secret's Tenant by label as well as by owner reference. A Secret that the External Secrets Operator wrote has no
/// owner reference to the Tenant.
fn tenant_uids(secret: &PartialObjectMeta<DynamicObject>) -> BTreeSet<&String> {
    let owners =
        secret.owner_references().iter().filter(|owner| owner.kind == Kind::PostgreSQLTenant.as_str());
    owners.map(|owner| &owner.uid).chain(secret.labels().get(names::TENANT_UID_LABEL)).collect()
}

/// Records that a Secret's watch event was handled, for tests that wait until the controller is idle.
fn track_secret(activity: &Activity, event: &Event<PartialObjectMeta<DynamicObject>>) {
    match event {
        Event::InitApply(secret) | Event::Apply(secret) => {
            activity.record_version(&secret.uid().unwrap_or_default(), secret.resource_version().as_deref());
        }
        Event::Delete(secret) => activity.record_version(&secret.uid().unwrap_or_default(), None),
        Event::Init | Event::InitDone => {}
    }
}

//! Keeps the graph up to date: one watch for each of the three kinds, and one for the Leases of the claims.

use std::collections::HashMap;

use futures::StreamExt as _;
use k8s_openapi::api::coordination::v1 as coordination;
use kube::Api;
use kube::api::ApiResource;
use kube::runtime::watcher::{Config, Event};

use super::shared::Shared;
use crate::api::{names, raw};
use crate::cluster::watch;
use crate::controller::database::binding::{Metadata, Object, Resource};
use crate::process::health::Check;

/// Follows all objects of a kind, also in namespaces that are not served: any Tenant may have a Database on record.
pub(super) async fn follow(shared: &Shared, resource: Resource, check: Check) {
    let client = &shared.process.client;
    let mut events = if let Some(kind) = resource.kind() {
        watch::all(client, kind, check).boxed()
    } else {
        let leases = ApiResource::erase::<coordination::Lease>(&());
        let api = Api::namespaced_with(client.clone(), &shared.process.namespace, &leases);
        watch::values(api, Config::default().labels(names::CLAIM_LABEL), "leases", check).boxed()
    };
    let (mut missing, mut is_first_list) = (HashMap::new(), true);
    while let Some(event) = events.next().await {
        match event {
            // A list proves only the absence of what was known before it began: a pass may create an object meanwhile.
            Event::Init => {
                let entry = |object: &Object| (object.metadata().uid.clone(), object.metadata().key());
                missing = shared.graph().objects(resource).map(entry).collect();
            }
            Event::InitApply(object) | Event::Apply(object) => {
                missing.remove(raw::text(object.get("metadata"), "uid").unwrap_or_default());
                if let Some(key) = shared.put(resource, &object) {
                    shared.count(&key, Some(raw::text(object.get("status"), "phase").unwrap_or_default()));
                    // Also a status or a finalizer that somebody else has changed is a reason. A needless pass writes nothing and
                    // reads nothing.
                    shared.wake(key);
                }
            }
            Event::InitDone => {
                for (uid, key) in std::mem::take(&mut missing) {
                    shared.gone(key, &uid);
                }
                if std::mem::take(&mut is_first_list) {
                    shared.listed();
                }
            }
            Event::Delete(object) => {
                if let Some(metadata) = Metadata::of_object(resource, &object) {
                    shared.gone(metadata.key(), &metadata.uid);
                }
            }
        }
    }
}

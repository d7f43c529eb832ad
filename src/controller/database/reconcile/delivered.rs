//! What was delivered to a Tenant: the Secret is watched, so that one which somebody has changed is put back; the garbage
//! collection removes it with its Tenant. An ExternalSecret is deleted before the database is released.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::StreamExt as _;
use kube::api::DynamicObject;
use kube::core::PartialObjectMeta;
use kube::runtime::watcher::{self, Event};
use kube::{Api, ResourceExt as _};
use serde_json::Value;
use tokio_util::sync::CancellationToken;

use super::BindingProcess;
use super::shared::Shared;
use crate::api::{Kind, names, raw};
use crate::cluster::objects;
use crate::cluster::watch;
use crate::controller::database::binding::{Metadata, Outcome, StepName, Withdrawal};
use crate::process::health::Checks;
use crate::rules::facts::ReadFailure;

/// Wakes a Tenant when its Secret changes, until `ending`. Only metadata is watched, and only of what was delivered.
pub(super) async fn follow(shared: Arc<Shared>, scope: Option<String>, ending: CancellationToken) {
    let Some(servers) = shared.process.observer.servers() else { return };
    let secrets = kube::core::ApiResource::erase::<k8s_openapi::api::core::v1::Secret>(&());
    let client = shared.process.client.clone();
    let api: Api<PartialObjectMeta<DynamicObject>> = match &scope {
        Some(namespace) => Api::namespaced_with(client, namespace, &secrets),
        None => Api::all_with(client, &secrets),
    };
    let config = watcher::Config::default().labels(&format!(
        "{}={},{}",
        names::MANAGED_BY_LABEL,
        names::MANAGED_BY,
        names::TENANT_UID_LABEL
    ));
    // Whoever may not list Secrets still delivers them.
    let check = Checks::new().register("delivered-secrets", "not listed yet");
    let events = watch::events(api, config, "delivered secrets", check).take_until(ending.cancelled_owned());
    let changed = events.for_each(|event| {
        match event {
            Event::Apply(secret) | Event::Delete(secret) => {
                let owners = secret.owner_references().iter();
                let owners = owners.filter(|owner| owner.kind == Kind::PostgreSQLTenant.as_str());
                // A Secret that the External Secrets Operator has made names its Tenant only in the label.
                let label = secret.labels().get(names::TENANT_UID_LABEL);
                for uid in owners.map(|owner| &owner.uid).chain(label).collect::<BTreeSet<_>>() {
                    servers.doubt_delivery(&shared, Some(uid));
                }
            }
            // What has happened before the list, no event tells.
            Event::InitDone => servers.doubt_delivery(&shared, None),
            Event::Init | Event::InitApply(_) => {}
        }
        std::future::ready(())
    });
    changed.await;
}

/// Deletes the ExternalSecrets of a Tenant. They are found by their labels, for an orphaned one has no owner any more.
///
/// Where the kind does not exist, nothing was delivered; nor where this controller may not even look.
pub(super) async fn withdraw(process: &BindingProcess, tenant: &Metadata) -> Withdrawal {
    let labels = [(names::MANAGED_BY_LABEL, names::MANAGED_BY), (names::TENANT_UID_LABEL, &tenant.uid)];
    let mut withdrawal = Withdrawal::Done;
    for version in &process.installation.external_secret_api_versions {
        let path = objects::external_secrets(version, &tenant.namespace);
        match objects::list_labelled(&process.client, &path, &labels).await {
            Ok(list) => return delete_all(process, &path, &list).await,
            Err(ReadFailure::Status(403 | 404)) => {}
            // Another version may still be read: a conversion that is away concerns only some.
            Err(_) => withdrawal = Withdrawal::Unknown,
        }
    }
    withdrawal
}

/// Nothing here waits for the External Secrets Operator, which may be away for good: neither for its finalizer nor for its webhook.
async fn delete_all(process: &BindingProcess, path: &str, list: &[Value]) -> Withdrawal {
    for object in list.iter().filter(|object| object.pointer("/metadata/deletionTimestamp").is_none()) {
        let text = |field| raw::text(object.get("metadata"), field).unwrap_or_default();
        let deleted =
            objects::delete(&process.client, path, text("name"), text("uid"), text("resourceVersion")).await;
        let outcome = deleted.err().map(|error| match error.code() {
            _ if error.message.contains("failed calling webhook") => {
                Outcome::Refused { message: error.message }
            }
            code => Outcome::of(code, &error.message, &error.causes, 0),
        });
        process.metrics.step(StepName::RemoveDelivery, outcome.as_ref().map_or("done", Outcome::label));
        match outcome {
            None | Some(Outcome::Refused { .. }) => {}
            Some(Outcome::Changed) => return Withdrawal::Due,
            Some(_) => return Withdrawal::Unknown,
        }
    }
    Withdrawal::Done
}

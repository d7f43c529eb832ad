//! What was delivered to a Tenant: the Secret is watched, so that one which somebody has changed is put back; the garbage
//! collection removes it with its Tenant. An ExternalSecret is deleted before the database is released.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::StreamExt as _;
use kube::api::DynamicObject;
use kube::core::PartialObjectMeta;
use kube::runtime::watcher::{self, Event};
use kube::{Api, Client, ResourceExt as _};
use serde_json::Value;
use tokio_util::sync::CancellationToken;

use super::shared::Shared;
use crate::api::{Kind, names, raw};
use crate::binding::DeliveredObject;
use crate::cluster::objects;
use crate::cluster::request::RequestError;
use crate::cluster::watch;
use crate::process::health::Readiness;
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
    let check = Readiness::new().register("delivered-secrets", "not listed yet");
    let events = watch::events(api, config, "delivered secrets", check).take_until(ending.cancelled_owned());
    let changed = events.for_each(|event| {
        match event {
            Event::Apply(secret) | Event::Delete(secret) => {
                let owners = secret.owner_references().iter();
                let owners = owners.filter(|owner| owner.kind == Kind::PostgreSQLTenant.as_str());
                // A Secret that the External Secrets Operator has made names its Tenant only in the label.
                let label = secret.labels().get(names::TENANT_UID_LABEL);
                for uid in owners.map(|owner| &owner.uid).chain(label).collect::<BTreeSet<_>>() {
                    servers.doubt_delivery(Some(uid));
                }
            }
            // What has happened before the list, no event tells.
            Event::InitDone => servers.doubt_delivery(None),
            Event::Init | Event::InitApply(_) => {}
        }
        std::future::ready(())
    });
    changed.await;
}

/// What is still there of it, and is not being deleted already: whether the operator that makes Secrets of it is alive is nothing to
/// wait for. They are found by their labels, for an orphaned one has no owner any more.
///
/// Where the kind does not exist, nothing was delivered; nor where this controller may not even look.
pub(super) async fn to_tenant(
    client: &Client,
    api_versions: &[String],
    namespace: &str,
    tenant_uid: &str,
) -> Option<Vec<DeliveredObject>> {
    let labels = [(names::MANAGED_BY_LABEL, names::MANAGED_BY), (names::TENANT_UID_LABEL, tenant_uid)];
    let mut is_known = true;
    for version in api_versions {
        match objects::list_labelled(client, &objects::external_secrets(version, namespace), &labels).await {
            Ok(list) => {
                return Some(list.iter().filter_map(|object| delivered(version, object)).collect());
            }
            Err(ReadFailure::Status(403 | 404)) => {}
            // Another version may still be read: a conversion that is away concerns only some.
            Err(_) => is_known = false,
        }
    }
    is_known.then(Vec::new)
}

/// Deletes one of them. Its operator's admission is asked about that, and may be away for good: no answer from there is a no.
pub(super) async fn remove(
    client: &Client,
    namespace: &str,
    object: &DeliveredObject,
) -> Result<(), RequestError> {
    let path = objects::external_secrets(&object.api_version, namespace);
    let removed = objects::delete(client, &path, &object.name, &object.uid, &object.resource_version).await;
    removed.map_err(|refusal| {
        let is_unanswered = refusal.message.contains("failed calling webhook");
        let failure = if is_unanswered { ReadFailure::Status(403) } else { refusal.failure };
        RequestError { failure, ..refusal }
    })
}

fn delivered(api_version: &str, object: &Value) -> Option<DeliveredObject> {
    let text = |field| raw::text(object.get("metadata"), field).map(str::to_owned);
    let (name, uid, resource_version) = (text("name")?, text("uid")?, text("resourceVersion")?);
    let object = DeliveredObject { api_version: api_version.to_owned(), name, uid, resource_version };
    text("deletionTimestamp").is_none().then_some(object)
}

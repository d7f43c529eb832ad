//! Removes Covenant's finalizers during an uninstall, so that they do not block the deletion of objects, namespaces and
//! CRDs.
//!
//! Normally the reconcilers do this. But they start only if all three PostgreSQL CRDs exist, and the controller may start
//! after one was deleted. This module never drops a database: deleting a CRD is not a request to drop data.

use std::time::Duration;

use serde_json::Value;

use super::api::Api;
use super::binding::Crds;
use super::controller::Shared;
use crate::api::names;
use crate::cluster::objects;
use crate::cluster::request::RequestError;
use crate::objects::{Metadata, Resource};
use crate::rules::facts::ReadFailure;

/// How often to check whether a CRD has been deleted.
const PAUSE: Duration = Duration::from_secs(2);

const FINALIZERS: [(Resource, &str); 3] = [
    (Resource::Tenant, names::TENANT_FINALIZER),
    (Resource::Database, names::DATABASE_FINALIZER),
    (Resource::Instance, names::INSTANCE_FINALIZER),
];

/// Removes Covenant's finalizers from deleted objects whenever a CRD is gone or being deleted. Never returns.
pub(super) async fn finalize_deleted_objects(shared: &Shared) {
    loop {
        tokio::time::sleep(PAUSE).await;
        finalize_if_uninstalled(shared).await;
    }
}

/// If a PostgreSQL CRD is gone or being deleted, removes Covenant's finalizers from all objects that are being deleted.
pub(super) async fn finalize_if_uninstalled(shared: &Shared) {
    if !matches!(Api::new(shared).read_crds().await, Ok(Crds::Deleted)) {
        return;
    }
    for (resource, finalizer) in FINALIZERS {
        if let Err(error) = remove_finalizer(shared, resource, finalizer).await {
            tracing::warn!(%error, "cannot remove the finalizer {finalizer}");
        }
    }
}

/// Removes `finalizer` from each object of this kind that is being deleted. Returns the last error.
async fn remove_finalizer(shared: &Shared, resource: Resource, finalizer: &str) -> Result<(), RequestError> {
    let Some(kind) = resource.kind() else { return Ok(()) };
    let controller = &shared.controller;
    let objects = match objects::list(&controller.client, &objects::collection(kind, None), &[]).await {
        Err(ReadFailure::Status(404)) => return Ok(()),
        list => list.map_err(|failure| {
            RequestError::new(failure, format!("cannot list {}: {failure}", kind.plural()))
        })?,
    };

    // Continue after a failed write, so that one object does not block the others.
    let mut result = Ok(());
    for mut object in objects {
        let Some(metadata) = Metadata::of_object(resource, &object) else { continue };
        let Metadata { namespace, name, .. } = &metadata;
        if !metadata.is_deleting || !metadata.has_finalizer(finalizer) || !controller.serves(&metadata.key())
        {
            continue;
        }

        if let Some(Value::Array(finalizers)) = object.pointer_mut("/metadata/finalizers") {
            finalizers.retain(|present| present != finalizer);
        }
        let path = objects::collection(kind, kind.namespaced().then_some(namespace.as_str()));
        match objects::replace(&controller.client, &path, name, None, &object, false).await {
            Ok(_) => tracing::info!(
                kind = kind.as_str(),
                namespace,
                name,
                "finalizer removed because a CRD was deleted; the data is kept"
            ),
            Err(error) => result = Err(error),
        }
    }
    result
}

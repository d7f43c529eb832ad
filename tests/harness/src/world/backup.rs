//! Backs up, loses and restores the objects of a cluster as Velero does.

use kube::ResourceExt as _;
use kube::api::{
    Api, DeleteParams, DynamicObject, ListParams, ObjectMeta, Patch, PatchParams, PostParams, TypeMeta,
};
use serde_json::{Value, json};

use super::World;
use crate::lab::{DATABASE, GROUP, INSTANCE, TENANT};

pub const CREDENTIALS: &str = "covenant-credentials";

/// Returns the cluster's objects in the order in which Velero restores them: Secrets first, then the other kinds
/// alphabetically.
pub fn back_up(world: &World) -> Vec<Value> {
    let (lab, ours) = (&world.lab, format!("{GROUP}/v1alpha1"));
    let collections = [
        ("v1", "Secret", Some(CREDENTIALS)),
        ("v1", "Secret", Some(&lab.namespace)),
        ("coordination.k8s.io/v1", "Lease", Some("covenant-system")),
        (&ours, DATABASE, None),
        (&ours, INSTANCE, None),
        (&ours, TENANT, Some(&lab.namespace)),
    ];
    let mut backup = Vec::new();
    for (api_version, kind, namespace) in collections {
        let types = TypeMeta { api_version: api_version.to_owned(), kind: kind.to_owned() };
        let list = lab.block_on(api(world, &types, namespace).list(&ListParams::default())).unwrap();
        backup.extend(
            list.into_iter().map(|object| json!(DynamicObject { types: Some(types.clone()), ..object })),
        );
    }
    backup
}

fn api(world: &World, types: &TypeMeta, namespace: Option<&str>) -> Api<DynamicObject> {
    let (group, version) = types.api_version.split_once('/').unwrap_or(("", &types.api_version));
    world.lab.api(group, version, &types.kind, namespace)
}

/// The object without cluster-specific metadata such as its UID and owner references, and a client for it.
fn stripped(world: &World, object: &Value) -> (Api<DynamicObject>, DynamicObject) {
    let mut object: DynamicObject = serde_json::from_value(object.clone()).unwrap();
    let ObjectMeta { name, namespace, labels, annotations, finalizers, .. } = object.metadata;
    object.metadata =
        ObjectMeta { name, namespace, labels, annotations, finalizers, ..ObjectMeta::default() };
    (api(world, object.types.as_ref().unwrap(), object.metadata.namespace.as_deref()), object)
}

/// Simulates losing the cluster by force-deleting the backed-up objects. The controller must already be stopped.
pub fn lose(world: &World, backup: &[Value]) {
    let no_finalizers = Patch::Merge(json!({"metadata": {"finalizers": null}}));
    for (api, object) in backup.iter().map(|object| stripped(world, object)) {
        let deleted = world.lab.block_on(async {
            api.patch(&object.name_any(), &PatchParams::default(), &no_finalizers).await?;
            api.delete(&object.name_any(), &DeleteParams::default()).await
        });
        match deleted {
            Err(kube::Error::Api(status)) if status.code == 404 => {}
            result => drop(result.unwrap()),
        }
    }
}

/// Recreates the objects as Velero does: with new UIDs and without owner references.
pub fn restore(world: &World, backup: &[Value]) {
    for (api, object) in backup.iter().map(|object| stripped(world, object)) {
        world.lab.block_on(api.create(&PostParams::default(), &object)).unwrap();
    }
}

/// Restores each object's status in a separate request, as Velero does when it is configured to restore status.
pub fn restore_status(world: &World, backup: &[Value]) {
    for object in backup.iter().filter(|object| !object["status"].is_null()) {
        let (kind, name) = (object["kind"].as_str().unwrap(), object["metadata"]["name"].as_str().unwrap());
        world.lab.patch_status(kind, name, &object["status"]);
    }
}

//! Warns if no container mounts a Secret's volume, although a variable or an argument seems to expect it.

use serde_json::Value;

use super::paths::{containers, literal_paths, origin, segments};
use super::{Finding, ObjectRef, ScanReason, SecretName};
use crate::go::quote::quote_bounded;
use crate::rules::facts::{Container, PodTemplate, Volume};
use crate::rules::finding::Severity;

pub(super) fn unmounted_volumes(object: &Value, workload: &ObjectRef, pod: &PodTemplate) -> Vec<Finding> {
    let finding = |volume: &Volume| {
        let source = volume.source.secrets().next().filter(|_| !is_mounted(volume, pod))?;
        let origin = containers(object, &workload.kind, pod).find_map(|(manifest, container)| {
            let (variable, _) = literal_paths(manifest).find(|(_, path)| expects(volume, path, container))?;
            Some(origin(variable, container))
        })?;
        let secret = SecretName::new(&workload.namespace, &source.name);
        let summary = format!(
            "in {workload}, no container mounts the volume {} of {secret}, but {origin} has a path with that name",
            quote_bounded(&volume.name)
        );
        let remedy = "add the volume to the container's volumeMounts";
        let finding = Finding::error(ScanReason::FileNotMounted, workload, summary, remedy);
        Some(finding.with_severity(Severity::Warning).about(&secret, None))
    };
    pod.volumes.iter().filter_map(finding).collect()
}

fn is_mounted(volume: &Volume, pod: &PodTemplate) -> bool {
    let containers = pod.init_containers.iter().chain(&pod.containers);
    containers.flat_map(|container| &container.volume_mounts).any(|mount| mount.name == volume.name)
}

/// Whether `path` has the volume's name in it, and no other volume provides the path.
fn expects(volume: &Volume, path: &str, container: &Container) -> bool {
    let path: Vec<_> = segments(path).collect();
    let mut mounts = container.volume_mounts.iter();
    path.contains(&volume.name.as_str())
        && !mounts.any(|mount| path.starts_with(&segments(&mount.mount_path).collect::<Vec<_>>()))
}

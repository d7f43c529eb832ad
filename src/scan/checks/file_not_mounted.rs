//! `FileNotMounted`: a variable or an argument names a file of a Secret, but the file will not exist. The Pod would start, and
//! the program would fail.

use std::collections::HashSet;

use super::{Manifest, Scope};
use crate::go::quote::quote_bounded;
use crate::rules::facts::{Container, Volume};
use crate::rules::suggestion::nearest;
use crate::rules::text::first_of;
use crate::scan::collect::paths::{MountedPath, containers, literal_paths, origin, segments};
use crate::scan::collect::row::row_of;
use crate::scan::unknown::may_be;
use crate::scan::{Finding, ScanReason, SecretName, redact};

/// The maximum number of files listed in one message.
const MAX_LISTED: usize = 6;

/// Warns if a container expects a file in a mounted Secret, but the file will not be there. Stays silent if the files in
/// the mount are unknown.
pub(super) fn missing_files(&Scope { facts, rows, .. }: &Scope<'_>) -> Vec<Finding> {
    let missing = |path: &MountedPath| {
        let MountedPath { user, origin, secret, file, listed } = path;
        let files = if listed.is_empty() {
            row_of(rows, secret).filter(|row| row.lacks(file))?.keys.as_ref()?
        } else {
            listed
        };
        if files.iter().any(|name| may_be(name, file)) {
            return None;
        }

        let quote = |name: &str| quote_bounded(if listed.is_empty() { redact::key(name) } else { name });
        let present = first_of(files.iter().map(|name| quote(name)), MAX_LISTED);
        let present = if files.is_empty() { "is empty".to_owned() } else { format!("has only {present}") };
        let summary = format!(
            "in {user}, {origin} names the file {} in the mount of {secret}, which {present}",
            quote_bounded(file)
        );

        let remedy = match nearest(file, files.iter().take(256).map(String::as_str)) {
            Some(meant) => format!("did you mean {}?", quote(meant)),
            None if listed.is_empty() => {
                "correct the path, or add the key where the Secret is made".to_owned()
            }
            None => "correct the path, or add the file to the volume's items".to_owned(),
        };
        let finding = Finding::warning(ScanReason::FileNotMounted, user, summary, &remedy);
        Some(finding.about(secret, Some(file)))
    };

    facts.users.pods.values().flat_map(|pod| &pod.mounted_paths).filter_map(missing).collect()
}

/// Warns if no container mounts a Secret's volume, although a path has the volume's name.
pub(super) fn unmounted_volumes(
    &Manifest { object, reference: workload, collected, .. }: &Manifest<'_>,
) -> Vec<Finding> {
    let Some(pod) = &collected.pod else { return Vec::new() };
    let mounts = pod.init_containers.iter().chain(&pod.containers).flat_map(|it| &it.volume_mounts);
    let mounted: HashSet<_> = mounts.map(|mount| &mount.name).collect();

    let finding = |volume: &Volume| {
        let source = volume.source.secrets().next()?;
        if mounted.contains(&volume.name) {
            return None;
        }
        let origin = containers(object, &workload.kind, pod).find_map(|(manifest, container)| {
            let (variable, _) = literal_paths(manifest).find(|(_, path)| expects(volume, path, container))?;
            Some(origin(variable, container))
        })?;

        let secret = SecretName::new(&workload.namespace, &source.name);
        let summary = format!(
            "in {workload}, no container mounts the volume {} of {secret}, but {origin} seems to need it: \
             its path contains the volume's name",
            quote_bounded(&volume.name)
        );
        let remedy = "add the volume to the container's volumeMounts";
        let finding = Finding::warning(ScanReason::FileNotMounted, workload, summary, remedy);
        Some(finding.about(&secret, None))
    };

    pod.volumes.iter().filter_map(finding).collect()
}

/// Whether `path` has the volume's name in it, and no other volume provides the path.
fn expects(volume: &Volume, path: &str, container: &Container) -> bool {
    let path: Vec<_> = segments(path).collect();
    let mut mounts = container.volume_mounts.iter();
    path.contains(&volume.name.as_str())
        && !mounts.any(|mount| path.starts_with(&segments(&mount.mount_path).collect::<Vec<_>>()))
}

//! Finds the environment variables, arguments and mounts that name a file in a mounted Secret.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::format::is_secret_key;
use crate::go::quote::quote_bounded;
use crate::rules::facts::{Container, PodTemplate, ProjectedSource, SecretSource, VolumeMount, VolumeSource};
use crate::scan::pointer::pod_spec;
use crate::scan::unknown::may_be;
use crate::scan::{ObjectRef, SecretName, User, items_at, word_at};

/// A file that a container expects in the mount of a Secret.
#[derive(Debug)]
pub(crate) struct MountedPath {
    pub(crate) user: ObjectRef,
    /// Where the path appears, worded for a message, such as `the variable "CA_FILE"`.
    pub(crate) origin: String,
    pub(crate) secret: SecretName,
    /// The name of the file or folder directly below the mount.
    pub(crate) file: String,
    /// The top-level file and folder names from the volume's `items`. Empty if the volume exposes all keys of the Secret.
    pub(crate) listed: BTreeSet<String>,
}

/// Finds the paths in a workload's variables and arguments that point into a mounted Secret.
pub(crate) fn mounted_paths(object: &Value, user: &User) -> Vec<MountedPath> {
    let Some(pod) = user.workload.as_ref().map(|workload| &workload.pod) else { return Vec::new() };
    if !pod.volumes.iter().any(|volume| matches!(volume.source, VolumeSource::Secret(_))) {
        return Vec::new();
    }

    let mut paths = Vec::new();
    for (manifest, container) in containers(object, &user.object.kind, pod) {
        for (variable, path) in literal_paths(manifest) {
            let Some((source, file)) = secret_file_at(path, container, pod) else { continue };
            let listed = source.items.iter().filter_map(|item| segments(&item.path).next());
            paths.push(MountedPath {
                user: user.object.clone(),
                origin: origin(variable, container),
                secret: SecretName::new(&user.object.namespace, &source.name),
                file: file.to_owned(),
                listed: listed.map(str::to_owned).collect(),
            });
        }
    }
    paths
}

/// A `subPath` that no entry of its volume's `items` provides.
#[derive(Debug)]
pub(crate) struct UnlistedSubPath {
    pub(crate) container: String,
    pub(crate) path: String,
    /// The first Secret of the volume.
    pub(crate) secret: SecretName,
    /// The paths that the volume lists.
    pub(crate) listed: Vec<String>,
    /// The Secrets of which a projected volume has all keys. One of them may have the file.
    pub(crate) whole: Vec<SecretName>,
}

/// Finds the mounts of a Secret's volume whose `subPath` is not among the files that the volume lists.
pub(crate) fn unlisted_sub_paths(pod: &PodTemplate, namespace: &str) -> Vec<UnlistedSubPath> {
    let unlisted = |container: &Container, mount: &VolumeMount| {
        let path = mount.literal_sub_path().filter(|path| !path.is_empty())?;
        let volume = &pod.volume(&mount.name)?.source;
        let secret = |source: &SecretSource| SecretName::new(namespace, &source.name);
        let whole: Vec<_> = volume.secrets().filter(|source| source.items.is_empty()).collect();
        let mut listed: Vec<_> =
            volume.secrets().flat_map(|it| &it.items).map(|it| it.path.clone()).collect();

        match volume {
            // Without `items`, the `subPath` is a reference to a key.
            VolumeSource::Secret(_) if !whole.is_empty() => return None,
            VolumeSource::Projected(sources) => {
                for source in sources {
                    match source {
                        ProjectedSource::Other { open: true, .. } => return None,
                        ProjectedSource::Other { paths, .. } => listed.extend(paths.iter().cloned()),
                        ProjectedSource::Secret(_) => {}
                    }
                }
            }
            _ => {}
        }

        // `..data` is the kubelet's link to the folder with all files.
        let wanted: Vec<_> = segments(&path).skip_while(|name| *name == "..data").collect();
        let provides = |file: &String| segments(file).zip(&wanted).all(|(name, wanted)| may_be(name, wanted));
        if wanted.is_empty() || listed.iter().any(provides) || whole.iter().any(|source| source.optional) {
            return None;
        }
        Some(UnlistedSubPath {
            container: container.name.clone(),
            path: wanted.join("/"),
            secret: secret(volume.secrets().next()?),
            listed,
            whole: whole.into_iter().map(secret).collect(),
        })
    };

    let containers = pod.init_containers.iter().chain(&pod.containers);
    let mounts =
        containers.flat_map(|container| container.volume_mounts.iter().map(move |it| (container, it)));
    mounts.filter_map(|(container, mount)| unlisted(container, mount)).collect()
}

/// Pairs each container of `pod` with its part of the manifest `object`.
pub(crate) fn containers<'a>(
    object: &'a Value,
    kind: &str,
    pod: &'a PodTemplate,
) -> impl Iterator<Item = (&'a Value, &'a Container)> + use<'a> {
    let spec = pod_spec(object, kind);
    let manifests =
        move |list| spec.into_iter().flat_map(move |spec| items_at(spec, list)).filter(|it| it.is_object());
    let init_containers = manifests("/initContainers").zip(&pod.init_containers);
    init_containers.chain(manifests("/containers").zip(&pod.containers))
}

/// Says where a path appears: in `variable`, or else in an argument of `container`.
pub(crate) fn origin(variable: Option<&str>, container: &Container) -> String {
    match variable {
        Some(name) => format!("the variable {}", quote_bounded(name)),
        None => format!("an argument of container {}", quote_bounded(&container.name)),
    }
}

/// Yields the absolute paths in a container's variables and arguments, as (variable name if any, path). A path must be the
/// entire value, or follow `--flag=`.
pub(crate) fn literal_paths(container: &Value) -> impl Iterator<Item = (Option<&str>, &str)> {
    let variables = items_at(container, "/env");
    let variables = variables.filter_map(|it| Some((Some(word_at(it, "/name")?), word_at(it, "/value")?)));
    let arguments =
        items_at(container, "/command").chain(items_at(container, "/args")).filter_map(Value::as_str);
    let arguments = arguments.map(|argument| match argument.split_once('=') {
        Some((flag, value)) if flag.starts_with('-') => (None, value),
        _ => (None, argument),
    });
    variables.chain(arguments).filter(|(_, path)| path.starts_with('/'))
}

/// If the innermost mount that contains `path` is a Secret volume, returns that Secret and the first path segment below the
/// mount.
fn secret_file_at<'a>(
    path: &'a str,
    container: &'a Container,
    pod: &'a PodTemplate,
) -> Option<(&'a SecretSource, &'a str)> {
    let path: Vec<&str> = segments(path).collect();
    // Skip the path if a segment is not a valid Secret key. This excludes path lists, globs, variables and the kubelet's
    // `..data`.
    if path.iter().any(|name| !is_secret_key(name)) {
        return None;
    }

    let around = container.volume_mounts.iter().filter_map(|mount| {
        let mount_path: Vec<&str> = segments(&mount.mount_path).collect();
        Some((mount, path.strip_prefix(mount_path.as_slice())?))
    });
    let (mount, below) = around.min_by_key(|(_, below)| below.len())?;
    let file = *below.first()?;

    // Check whether another volume is mounted at or below `file`. If so, the mount creates that path, and the Secret does
    // not need to provide it.
    let on_the_way = path.get(..=path.len() - below.len())?;
    let is_folder = container
        .volume_mounts
        .iter()
        .any(|other| segments(&other.mount_path).take(on_the_way.len()).eq(on_the_way.iter().copied()));

    let is_whole = mount.sub_path.is_none() && mount.sub_path_expr.is_none();
    match &pod.volume(&mount.name)?.source {
        VolumeSource::Secret(source) if is_whole && !is_folder && !source.optional => Some((source, file)),
        _ => None,
    }
}

pub(crate) fn segments(path: &str) -> impl Iterator<Item = &str> {
    path.split('/').filter(|name| !matches!(*name, "" | "."))
}

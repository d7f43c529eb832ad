//! Determines which keys of the contract's Secret a container can read as files, given its volumes and mounts.

use std::collections::HashSet;

use super::{Arrival, Declared};
use crate::rules::facts::{
    Container, PodTemplate, ProjectedSource, SecretSource, VolumeMount, VolumeSource, components, same_path,
};

/// A container's mounts of the volumes that reference the contract's Secret.
pub(super) struct Files<'a> {
    declared: &'a Declared<'a>,
    pod: &'a PodTemplate,
    mounts: Vec<(&'a VolumeMount, &'a VolumeSource)>,
    /// The paths of all the container's mounts, each split into components.
    places: HashSet<Vec<&'a str>>,
}

/// Whether and how a key reaches the container as a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct File<'a> {
    pub(super) arrival: Arrival,
    /// Whether the file is sure not to be overwritten. False if, for example, a projected ConfigMap might have the same
    /// path.
    pub(super) certain: bool,
    /// Why the container does not get the key as a file, and the name of the volume concerned. `None` if the container gets
    /// the file. Also `None` if the Pod has no volume for the Secret.
    pub(super) miss: Option<(Miss, &'a str)>,
}

/// Why a key is not available as a file, although a volume references the Secret. The order matters: if several variants
/// apply, the one declared last is reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Miss {
    /// The container does not mount the volume.
    NotMounted,
    /// The volume's `items` do not list the key.
    NotListed,
    /// The mount's `subPath` selects a part of the volume that does not contain the key's file.
    OtherPart,
    /// The mount's `subPathExpr` contains variables, so the mounted path is unknown.
    NotLiteral,
    /// Another item or projected source in the volume overwrites the key's file.
    Replaced,
    /// Another mount hides the file.
    Covered,
}

impl<'a> File<'a> {
    const fn none(miss: Miss, volume: &'a str) -> Self {
        Self { arrival: Arrival::Never, certain: true, miss: Some((miss, volume)) }
    }
}

/// Whether a later item or source of the same volume overwrites a key's file.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Replaced {
    No,
    Perhaps,
    Surely,
}

impl<'a> Files<'a> {
    pub(super) fn of_container(
        container: &'a Container,
        pod: &'a PodTemplate,
        declared: &'a Declared<'a>,
    ) -> Self {
        let mounts = container.volume_mounts.iter().filter_map(|mount| {
            let source = &pod.volume(&mount.name)?.source;
            secrets(source, declared.secret).next().is_some().then_some((mount, source))
        });
        let places = container.volume_mounts.iter().filter_map(|mount| components(&mount.mount_path));
        Self { declared, pod, mounts: mounts.collect(), places: places.collect() }
    }

    /// Checks whether `key` reaches the container as a file, and returns the best result among all mounts.
    pub(super) fn file(&self, key: &str) -> File<'a> {
        let found = self.mounts.iter().flat_map(|(mount, source)| self.of_mount(mount, source, key));
        found.max().unwrap_or_else(|| {
            let holds = |source| secrets(source, self.declared.secret).next().is_some();
            let idle = self.pod.volumes.iter().find(|volume| holds(&volume.source));
            let miss = idle.map(|volume| (Miss::NotMounted, volume.name.as_str()));
            File { arrival: Arrival::Never, certain: true, miss }
        })
    }

    /// Whether any mount of the Secret uses `subPath` or `subPathExpr`. The kubelet does not update such files in a running
    /// container.
    pub(super) fn has_sub_path(&self) -> bool {
        self.mounts.iter().any(|(mount, _)| mount.has_sub_path())
    }

    /// Returns the name of a mounted, non-optional volume that lists `key` in its `items`. The Pod cannot start without that
    /// key.
    pub(super) fn mandatory(&self, key: &str) -> Option<&'a str> {
        let lists =
            |source: &SecretSource| !source.optional && source.items.iter().any(|item| item.key == key);
        let mut mounts = self.mounts.iter();
        mounts
            .find(|(_, source)| secrets(source, self.declared.secret).any(lists))
            .map(|(mount, _)| mount.name.as_str())
    }

    fn of_mount(&self, mount: &'a VolumeMount, source: &'a VolumeSource, key: &str) -> Vec<File<'a>> {
        let volume = mount.name.as_str();
        let mut files = Vec::new();
        match source {
            VolumeSource::Secret(secret) => self.of_source(mount, secret, &[], key, &mut files),
            VolumeSource::Projected(sources) => {
                for (index, source) in sources.iter().enumerate() {
                    if let ProjectedSource::Secret(secret) = source
                        && secret.name == self.declared.secret
                    {
                        let later = sources.get(index + 1..).unwrap_or_default();
                        self.of_source(mount, secret, later, key, &mut files);
                    }
                }
            }
            VolumeSource::Other => {}
        }

        if files.is_empty() {
            files.push(File::none(Miss::NotListed, volume));
        }
        files
    }

    /// Adds to `files` each file that `source` creates for `key`. In a projected volume, `later` holds the sources listed
    /// after `source`; they may overwrite its files.
    fn of_source(
        &self,
        mount: &'a VolumeMount,
        source: &SecretSource,
        later: &[ProjectedSource],
        key: &str,
        files: &mut Vec<File<'a>>,
    ) {
        let mut add = |path: &str, within: Replaced| {
            let others = later.iter().map(|source| self.replaces(source, path, key));
            let replaced = others.fold(within, Replaced::max);
            files.push(self.shown(mount, path, source.optional, replaced));
        };
        if source.items.is_empty() {
            add(key, Replaced::No);
        }
        for (index, item) in source.items.iter().enumerate().filter(|(_, item)| item.key == key) {
            let later = source.items.get(index + 1..).unwrap_or_default();
            let taken = later.iter().any(|other| other.key != key && same_path(&other.path, &item.path));
            add(&item.path, if taken { replaced_by(source.optional) } else { Replaced::No });
        }
    }

    /// Whether `source`, a later entry of a projected volume, overwrites the file at `path` with something other than `key`.
    fn replaces(&self, source: &ProjectedSource, path: &str, key: &str) -> Replaced {
        let plain = !path.contains('/');
        match source {
            ProjectedSource::Secret(secret)
                if secret.items.is_empty() && secret.name == self.declared.secret =>
            {
                match self.declared.required(path) {
                    Some(required) if path != key => replaced_by(!required),
                    _ => Replaced::No,
                }
            }
            ProjectedSource::Secret(secret) if secret.items.is_empty() && plain => Replaced::Perhaps,
            ProjectedSource::Secret(secret) => {
                let own = secret.name == self.declared.secret;
                let mut items = secret.items.iter();
                let taken = items.any(|item| same_path(&item.path, path) && !(own && item.key == key));
                if taken { replaced_by(secret.optional) } else { Replaced::No }
            }
            ProjectedSource::Other { paths, .. } if paths.iter().any(|other| same_path(other, path)) => {
                Replaced::Surely
            }
            ProjectedSource::Other { open: true, .. } if plain => Replaced::Perhaps,
            ProjectedSource::Other { .. } => Replaced::No,
        }
    }

    /// Determines whether the volume's file at `path` is visible in the container through `mount`.
    fn shown(&self, mount: &'a VolumeMount, path: &str, optional: bool, replaced: Replaced) -> File<'a> {
        let none = |miss| File::none(miss, &mount.name);
        let Some(path) = components(path) else { return none(Miss::NotListed) };
        if replaced == Replaced::Surely {
            return none(Miss::Replaced);
        }

        let Some(part) = mount.literal_sub_path() else { return none(Miss::NotLiteral) };
        // The kubelet rejects an absolute subPath.
        if part.starts_with('/') {
            return none(Miss::OtherPart);
        }
        let Some(rest) = components(&part).and_then(|part| path.strip_prefix(part.as_slice())) else {
            return none(Miss::OtherPart);
        };
        if self.is_covered(mount, rest) || self.is_a_folder(mount, &path) {
            return none(Miss::Covered);
        }

        let arrival = if optional { Arrival::Optional } else { Arrival::Demanded };
        File { arrival, certain: replaced == Replaced::No, miss: None }
    }

    /// Whether the volume's file at `path` is lost because another mount is nested at that path. The kubelet then replaces
    /// the file with a directory, to use as the mount point.
    fn is_a_folder(&self, mount: &VolumeMount, path: &[&str]) -> bool {
        let same = self.mounts.iter().filter(|(other, _)| other.name == mount.name);
        let mut around = same.filter_map(|(other, _)| components(&other.mount_path));
        around.any(|around| {
            let taken =
                |place: &Vec<&str>| place.starts_with(&around) && place.get(around.len()) == path.first();
            self.places.iter().any(|place| place.len() > around.len() && taken(place))
        })
    }

    /// Whether a nested mount hides a file of `mount`. `rest` is the file's path relative to the mount point.
    fn is_covered(&self, mount: &VolumeMount, rest: &[&str]) -> bool {
        let Some(place) = components(&mount.mount_path) else { return false };
        let file: Vec<&str> = place.iter().chain(rest).copied().collect();
        let mut above = (place.len() + 1..=file.len()).filter_map(|end| file.get(..end));
        above.any(|other| self.places.contains(other))
    }
}

/// Returns the volume's Secret sources that reference the Secret named `secret`.
pub(super) fn secrets<'a>(source: &'a VolumeSource, secret: &str) -> impl Iterator<Item = &'a SecretSource> {
    source.secrets().filter(move |source| source.name == secret)
}

/// Returns `Perhaps` if the source that overwrites a file may be absent, and `Surely` otherwise.
const fn replaced_by(may_be_absent: bool) -> Replaced {
    if may_be_absent { Replaced::Perhaps } else { Replaced::Surely }
}

//! Dates the files that a container has of a Secret. The kubelet writes a volume when the Pod reaches its node, unless the
//! Secret lacks a key of the volume's `items`.
//!
//! This reads the Pod's own volumes. A Pod of an earlier template has not waited for the keys that the current one names.

use jiff::Timestamp;
use serde::Deserialize;

use super::Pod;
use crate::api::secret_contract::Content;

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Mount {
    name: String,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Volume {
    name: String,
    secret: Option<Source>,
    projected: Projected,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Projected {
    /// The API server writes an empty list as null.
    sources: Option<Vec<Projection>>,
}

#[derive(Debug, Deserialize)]
struct Projection {
    secret: Option<Source>,
}

/// What a volume takes from one Secret.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Source {
    #[serde(alias = "secretName")]
    name: String,
    items: Vec<Item>,
    optional: bool,
}

#[derive(Debug, Deserialize)]
struct Item {
    key: String,
}

impl Volume {
    fn sources(&self, secret: &str) -> impl Iterator<Item = &Source> {
        let projected = self.projected.sources.iter().flatten().filter_map(|it| it.secret.as_ref());
        self.secret.iter().chain(projected).filter(move |source| source.name == secret)
    }

    fn requires(&self, secret: &str, key: &str) -> bool {
        self.sources(secret).any(|source| !source.optional && source.items.iter().any(|item| item.key == key))
    }
}

impl Pod {
    /// The earliest time at which the kubelet can have written a volume with `secret` that `container` mounts.
    pub(super) fn mount_time(&self, container: &str, secret: &str, content: &Content) -> Option<Timestamp> {
        let start = self.status.start_time.as_ref()?.0;
        let containers = self.spec.containers.iter().chain(&self.spec.init_containers);
        let first_run = containers.clone().filter_map(|it| self.started(&it.name)).min();
        let written = |volume: &Volume| {
            let required = content.added_keys.iter().filter(|added| volume.requires(secret, &added.key));
            // If a container ran before a key came, the key was only restored, and the Pod has not waited for it.
            let awaited = required
                .filter_map(|added| added.time)
                .filter(|time| first_run.is_none_or(|run| *time <= run));
            awaited.fold(start, Timestamp::max)
        };

        let mounts = containers.filter(|it| it.name == container).flat_map(|it| &it.volume_mounts);
        let volumes = mounts.filter_map(|mount| self.spec.volumes.iter().find(|it| it.name == mount.name));
        let of_secret = volumes.filter(|volume| volume.sources(secret).next().is_some());
        Some(of_secret.map(written).min().unwrap_or(start))
    }
}

//! A volume of a pod template: which keys of which Secret become which files.

use serde_json::Value;

use super::{objects, optional, text};
use crate::api::raw;

/// One entry of `volumes`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Volume {
    /// `name`; empty where it has none.
    pub name: String,
    /// What it holds.
    pub source: VolumeSource,
}

/// What a volume holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum VolumeSource {
    /// `secret`.
    Secret(SecretSource),
    /// `projected`, with its sources in order; if two write the same path, the later wins. `configMap` and
    /// `downwardAPI` volumes are treated as projected volumes with one source.
    Projected(Vec<ProjectedSource>),
    /// Anything else.
    Other,
}

/// Keys of a Secret as files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SecretSource {
    /// The Secret.
    pub name: String,
    /// `items`; empty = every key, as a file of its own name.
    pub items: Vec<KeyToPath>,
    /// Whether the Secret, and each of the listed keys, may be absent.
    pub optional: bool,
    /// `defaultMode`: who may read the files.
    pub mode: Option<i64>,
}

/// One entry of `items`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyToPath {
    /// The key.
    pub key: String,
    /// The path of its file in the volume.
    pub path: String,
    /// `mode`, instead of the volume's.
    pub mode: Option<i64>,
}

/// One source of a projected volume.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProjectedSource {
    /// `secret`.
    Secret(SecretSource),
    /// Anything else.
    Other {
        /// The paths that it lists explicitly.
        paths: Vec<String>,
        /// Whether it also has files named after the keys of an object that Covenant does not read.
        open: bool,
    },
}

impl Volume {
    pub(super) fn of_item(item: &Value) -> Self {
        let item = Some(item);
        let (secret, projected) = (raw::object(item, "secret"), raw::object(item, "projected"));
        let source = if secret.is_some() {
            let mode = raw::integer(secret, "defaultMode");
            VolumeSource::Secret(SecretSource::of_object(secret, "secretName", mode))
        } else if projected.is_some() {
            let mode = raw::integer(projected, "defaultMode");
            let sources = objects(projected, "sources").map(|source| ProjectedSource::of_item(source, mode));
            VolumeSource::Projected(sources.collect())
        } else if ["configMap", "downwardAPI"].iter().any(|kind| raw::object(item, kind).is_some()) {
            VolumeSource::Projected(
                item.map(|item| ProjectedSource::of_item(item, None)).into_iter().collect(),
            )
        } else {
            VolumeSource::Other
        };
        Self { name: text(item, "name"), source }
    }
}

impl VolumeSource {
    /// The Secrets that it takes files from.
    pub fn secrets(&self) -> impl Iterator<Item = &SecretSource> {
        let (own, projected) = match self {
            Self::Secret(secret) => (Some(secret), &[][..]),
            Self::Projected(sources) => (None, sources.as_slice()),
            Self::Other => (None, &[][..]),
        };
        own.into_iter().chain(projected.iter().filter_map(|source| match source {
            ProjectedSource::Secret(secret) => Some(secret),
            ProjectedSource::Other { .. } => None,
        }))
    }
}

impl SecretSource {
    /// `name` is the field with the Secret's name: `secretName` in a volume, `name` in a projected source.
    fn of_object(object: Option<&Value>, name: &str, mode: Option<i64>) -> Self {
        let item = |item| KeyToPath {
            key: text(Some(item), "key"),
            path: text(Some(item), "path"),
            mode: raw::integer(Some(item), "mode"),
        };
        Self {
            name: text(object, name),
            items: objects(object, "items").map(item).collect(),
            optional: optional(object),
            mode,
        }
    }
}

impl ProjectedSource {
    fn of_item(item: &Value, mode: Option<i64>) -> Self {
        let item = Some(item);
        let secret = raw::object(item, "secret");
        if secret.is_some() {
            return Self::Secret(SecretSource::of_object(secret, "name", mode));
        }
        let config_map = raw::object(item, "configMap");
        let listed = [config_map, raw::object(item, "downwardAPI")];
        let mut paths: Vec<String> = listed
            .into_iter()
            .flat_map(|source| objects(source, "items"))
            .map(|item| text(Some(item), "path"))
            .collect();
        let open = config_map.is_some() && paths.is_empty();
        let single = [
            ("serviceAccountToken", "path"),
            ("clusterTrustBundle", "path"),
            ("podCertificate", "credentialBundlePath"),
            ("podCertificate", "keyPath"),
            ("podCertificate", "certificateChainPath"),
        ];
        let single = single.iter().filter_map(|(source, path)| raw::text(raw::object(item, source), path));
        paths.extend(single.map(str::to_owned));
        Self::Other { paths, open }
    }
}

//! A container of a pod template: its environment and its mounts.

use std::collections::HashSet;

use serde_json::Value;

use super::reference::{Reference, references};
use super::{objects, optional, text};
use crate::api::raw;

/// A regular or an init container.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Container {
    /// `name`; empty where it has none.
    pub name: String,
    /// `env`, in written order.
    pub env: Vec<EnvVar>,
    /// `envFrom`, in written order, without entries that name no source.
    pub env_from: Vec<EnvFrom>,
    /// `volumeMounts`, in written order.
    pub volume_mounts: Vec<VolumeMount>,
    /// Whether the container's or the Pod's `securityContext` makes it run as non-root. Otherwise the image decides.
    pub non_root: bool,
}

/// One entry of `env`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EnvVar {
    /// The variable.
    pub name: String,
    /// What it is set from.
    pub source: EnvSource,
    /// The `$(NAME)` references in its literal value to variables that come from Secrets or may be injected. The rest
    /// of the value is discarded.
    pub uses: Vec<Reference>,
}

/// What a variable is set from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EnvSource {
    /// `valueFrom.secretKeyRef`.
    SecretKey {
        /// The Secret.
        name: String,
        /// The key in it.
        key: String,
        /// Whether the entry is skipped if the Secret or key is missing.
        optional: bool,
    },
    /// Anything else: a literal, a field, a key of a ConfigMap.
    Other {
        /// Whether the entry is skipped if its source is missing.
        optional: bool,
    },
}

/// One entry of `envFrom`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct EnvFrom {
    /// The object whose keys become variables.
    pub source: EnvFromSource,
    /// The prefix of each variable name; may be empty.
    pub prefix: String,
    /// Whether the object may be absent.
    pub optional: bool,
}

/// The object of an `envFrom`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum EnvFromSource {
    /// `secretRef`, with the Secret's name.
    Secret(String),
    /// `configMapRef`, with the ConfigMap's name.
    ConfigMap(String),
}

/// One entry of `volumeMounts`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VolumeMount {
    /// The volume.
    pub name: String,
    /// Where it is mounted.
    pub mount_path: String,
    /// `subPath`, unless it is empty: the part of the volume that is mounted.
    pub sub_path: Option<String>,
    /// `subPathExpr`, unless it is empty: as `subPath`, with variables. It wins where both are set.
    pub sub_path_expr: Option<String>,
}

impl Container {
    /// `context` is the pod's `securityContext`, and `is_labelled` whether the pod asks for injection.
    pub(super) fn of_item(item: &Value, context: Option<&Value>, is_labelled: bool) -> Self {
        let item = Some(item);
        Self {
            name: text(item, "name"),
            env: environment(item, is_labelled),
            env_from: objects(item, "envFrom").filter_map(EnvFrom::of_item).collect(),
            volume_mounts: objects(item, "volumeMounts").map(VolumeMount::of_item).collect(),
            non_root: is_non_root([raw::object(item, "securityContext"), context]),
        }
    }
}

fn environment(container: Option<&Value>, is_labelled: bool) -> Vec<EnvVar> {
    let mut env: Vec<EnvVar> = objects(container, "env").filter_map(EnvVar::of_item).collect();
    let is_secret = |variable: &&EnvVar| matches!(variable.source, EnvSource::SecretKey { .. });
    let secret: HashSet<String> =
        env.iter().filter(is_secret).map(|variable| variable.name.clone()).collect();
    let values = objects(container, "env").filter(|item| raw::text(Some(*item), "name").is_some());
    for (variable, item) in env.iter_mut().zip(values) {
        let uses = references(raw::text(Some(item), "value").unwrap_or_default());
        variable.uses = uses.into_iter().filter(|used| is_labelled || secret.contains(&used.name)).collect();
    }
    env
}

/// For each field, the container's `securityContext` overrides the Pod's.
fn is_non_root(contexts: [Option<&Value>; 2]) -> bool {
    let user = contexts.into_iter().find_map(|context| raw::integer(context, "runAsUser"));
    let never_root = || contexts.into_iter().find_map(|context| raw::flag(context, "runAsNonRoot"));
    user.map_or_else(|| never_root() == Some(true), |user| user != 0)
}

impl EnvVar {
    fn of_item(item: &Value) -> Option<Self> {
        let name = raw::text(Some(item), "name")?.to_owned();
        Some(Self { name, source: EnvSource::of_item(item), uses: Vec::new() })
    }
}

impl EnvSource {
    fn of_item(item: &Value) -> Self {
        // A literal wins over a source, unless it is empty.
        if raw::text(Some(item), "value").is_some_and(|value| !value.is_empty()) {
            return Self::Other { optional: false };
        }
        let from = raw::object(Some(item), "valueFrom");
        let secret = raw::object(from, "secretKeyRef");
        if secret.is_some() {
            let (name, key) = (text(secret, "name"), text(secret, "key"));
            return Self::SecretKey { name, key, optional: optional(secret) };
        }
        let is_optional = |source| optional(raw::object(from, source));
        Self::Other { optional: is_optional("configMapKeyRef") || is_optional("fileKeyRef") }
    }
}

impl EnvFrom {
    fn of_item(item: &Value) -> Option<Self> {
        let config_map = raw::object(Some(item), "configMapRef");
        let source = config_map.or_else(|| raw::object(Some(item), "secretRef"));
        source?;
        let name = text(source, "name");
        Some(Self {
            source: if config_map.is_some() {
                EnvFromSource::ConfigMap(name)
            } else {
                EnvFromSource::Secret(name)
            },
            prefix: text(Some(item), "prefix"),
            optional: optional(source),
        })
    }
}

impl VolumeMount {
    fn of_item(item: &Value) -> Self {
        let item = Some(item);
        let filled = |name| raw::text(item, name).filter(|path| !path.is_empty()).map(str::to_owned);
        Self {
            name: text(item, "name"),
            mount_path: text(item, "mountPath"),
            sub_path: filled("subPath"),
            sub_path_expr: filled("subPathExpr"),
        }
    }
}

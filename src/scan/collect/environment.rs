//! Collects the parts of a pod template in which ConfigMaps and empty values can take the place of a Secret.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::api::raw;
use crate::rules::facts::{Container, EnvFrom, EnvFromSource, EnvSource};
use crate::scan::pointer::find_in_pod;
use crate::scan::word;

/// The sources of one container's variables. The kubelet applies `sources` and then `variables`, and the last value wins.
#[derive(Debug)]
pub(crate) struct Environment {
    pub(crate) container: String,
    pub(crate) sources: Vec<EnvFrom>,
    /// For each name in `env`, its entries in order.
    pub(crate) variables: BTreeMap<String, Vec<Setting>>,
}

/// What an entry of `env` sets its variable to.
#[derive(Debug)]
pub(crate) enum Setting {
    Empty,
    SecretKey { secret: String, key: String },
    Other,
}

/// A ConfigMap that a Pod needs.
#[derive(Debug)]
pub(crate) struct ConfigMapReference {
    pub(crate) name: String,
    /// A JSON pointer to the reference.
    pub(crate) field: String,
}

impl Environment {
    /// `None` if nothing in the container can replace a Secret's variable with an empty value.
    pub(super) fn of_container(manifest: &Value, container: &Container) -> Option<Self> {
        let entries = || {
            raw::items(Some(manifest), "env")
                .map(|item| item.value)
                .filter(|it| raw::text(Some(it), "name").is_some())
        };
        let is_empty = |entry: &Value| {
            raw::field(Some(entry), "value").is_none_or(|value| value == "")
                && raw::field(Some(entry), "valueFrom").is_none()
        };

        let is_config_map = |from: &&EnvFrom| matches!(from.source, EnvFromSource::ConfigMap(_));
        let has_source_after_secret = container.env_from.iter().skip_while(is_config_map).count() > 1;
        if !has_source_after_secret && !entries().any(is_empty) {
            return None;
        }

        let mut variables = BTreeMap::<_, Vec<_>>::new();
        for (variable, entry) in container.env.iter().zip(entries()) {
            variables.entry(variable.name.clone()).or_default().push(match &variable.source {
                EnvSource::SecretKey { name, key, .. } => {
                    Setting::SecretKey { secret: name.clone(), key: key.clone() }
                }
                EnvSource::Other { .. } if is_empty(entry) => Setting::Empty,
                EnvSource::Other { .. } => Setting::Other,
            });
        }
        Some(Self { container: container.name.clone(), sources: container.env_from.clone(), variables })
    }
}

impl ConfigMapReference {
    pub(super) fn of_workload(object: &Value, kind: &str) -> Vec<Self> {
        const PATHS: [(&str, &[&str]); 3] = [
            ("env", &["valueFrom", "configMapKeyRef"]),
            ("envFrom", &["configMapRef"]),
            ("volumes", &["configMap"]),
        ];

        let mut references = Vec::new();
        for (list, path) in PATHS {
            let required_name = |item| {
                let reference = path.iter().try_fold(item, Value::get);
                if raw::flag(reference, "optional") == Some(true) {
                    return None;
                }
                word(reference, "name")
            };
            for (item, name) in find_in_pod(object, kind, list, required_name) {
                references.push(Self { name: name.to_owned(), field: format!("{item}/{}", path.join("/")) });
            }
        }
        references
    }
}

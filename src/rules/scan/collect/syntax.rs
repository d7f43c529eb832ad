//! Describes the fields in which a Pod refers to Secrets.

use serde_json::Value;

use crate::rules::scan::ObjectRef;
use crate::rules::scan::pointer::find_in_pod;

/// The part of a Pod that has a field.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Level {
    Pod,
    Container,
}

/// How an item of a list in a Pod refers to a Secret.
pub(crate) struct Syntax {
    pub level: Level,
    pub list: &'static str,
    /// The fields from the item down to the Secret's name.
    pub path: &'static [&'static str],
}

pub(crate) const ENV: Syntax =
    Syntax { level: Level::Container, list: "env", path: &["valueFrom", "secretKeyRef", "name"] };

/// The lists that pass a Secret's data to a container.
pub(crate) const SYNTAXES: [Syntax; 3] = [
    ENV,
    Syntax { level: Level::Container, list: "envFrom", path: &["secretRef", "name"] },
    Syntax { level: Level::Pod, list: "volumes", path: &["secret", "secretName"] },
];

pub(crate) const PULL_SECRETS: Syntax =
    Syntax { level: Level::Pod, list: "imagePullSecrets", path: &["name"] };

impl Syntax {
    /// The field of `item` that holds the Secret's name.
    pub fn name_in<'a>(&self, item: &'a Value) -> Option<&'a Value> {
        self.path.iter().try_fold(item, Value::get)
    }
}

/// Whether the pod template of an object is Kubernetes' own. Custom resources may have another syntax.
pub(crate) fn has_standard_pod(object: &ObjectRef) -> bool {
    matches!(
        (object.group(), object.kind.as_str()),
        ("apps" | "batch", _) | ("", "Pod") | ("argoproj.io", "Rollout")
    )
}

/// JSON pointers to the names of Secrets that are empty or null. Kubernetes allows that only for pull Secrets.
pub(super) fn empty_names(object: &Value, reference: &ObjectRef) -> Vec<String> {
    if !has_standard_pod(reference) {
        return Vec::new();
    }
    let mut fields = Vec::new();
    for syntax in SYNTAXES {
        let items = find_in_pod(object, &reference.kind, syntax.list, |item| {
            syntax.name_in(item).filter(|name| name.is_null() || name.as_str() == Some(""))
        });
        fields.extend(items.iter().map(|(item, _)| format!("{item}/{}", syntax.path.join("/"))));
    }
    fields
}

//! Describes the fields in which a Pod refers to Secrets.

use serde_json::Value;

use crate::api::raw;
use crate::scan::ObjectRef;
use crate::scan::pointer::find_in_pod;

/// The fields with which people refer to a Secret. Each is right in some places only.
const FIELDS: [&str; 4] = ["secretKeyRef", "secretRef", "secret", "secretName"];

/// The part of a Pod that has a field.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Level {
    Pod,
    Container,
}

/// How an item of a list in a Pod refers to a Secret.
pub(crate) struct Syntax {
    pub(crate) level: Level,
    pub(crate) list: &'static str,
    /// The fields from the item down to the Secret's name.
    pub(crate) path: &'static [&'static str],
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
    pub(crate) fn name_in<'a>(&self, item: &'a Value) -> Option<&'a Value> {
        self.path.iter().try_fold(item, Value::get)
    }

    /// Whether `item` refers to a Secret without naming it anywhere.
    fn lacks_name(&self, item: &Value) -> bool {
        if let Some(name) = self.name_in(item) {
            return name.is_null() || name == "";
        }
        let [outer @ .., source, _] = self.path else { return false };
        let Some(Value::Object(sources)) = outer.iter().try_fold(item, Value::get) else { return false };
        let is_chosen = match sources.get(*source) {
            Some(Value::Object(_)) => true,
            // A patch switches to another source by setting this one to null.
            Some(Value::Null) => !sources.values().any(Value::is_object),
            _ => false,
        };
        is_chosen && wrong_field(item, self.list, self.path).is_none()
    }
}

/// Whether the pod template of an object is Kubernetes' own. Custom resources may have another syntax.
pub(crate) fn has_standard_pod(object: &ObjectRef) -> bool {
    matches!(
        (object.group(), object.kind.as_str()),
        ("apps" | "batch", _) | ("", "Pod") | ("argoproj.io", "Rollout")
    )
}

/// JSON pointers to the names of Secrets that are empty, null or missing. Kubernetes allows that only for pull Secrets.
pub(super) fn empty_names(object: &Value, reference: &ObjectRef) -> Vec<String> {
    if !has_standard_pod(reference) {
        return Vec::new();
    }
    let mut fields = Vec::new();
    for syntax in SYNTAXES {
        let items =
            find_in_pod(object, &reference.kind, syntax.list, |item| syntax.lacks_name(item).then_some(()));
        fields.extend(items.iter().map(|(item, ())| format!("{item}/{}", syntax.path.join("/"))));
    }
    fields
}

/// Follows `path` in `item`. If it ends early at a field that stands in for the rest, returns that field's path and value.
pub(crate) fn wrong_field<'a>(
    item: &'a Value,
    list: &str,
    path: &[&'static str],
) -> Option<(Vec<&'static str>, &'a Value)> {
    let mut parent = item;
    for (depth, right) in path.iter().enumerate() {
        if let Some(child) = raw::field(Some(parent), right) {
            parent = child;
            continue;
        }
        // Variables and volumes have a name of their own. Elsewhere, a name beside an empty field is indented too little.
        let has_own_name = depth == 0 && list != "envFrom";
        let is_name_misplaced = !has_own_name && (depth + 1 == path.len() || parent.get(right).is_some());
        let mut candidates = FIELDS.into_iter().chain(is_name_misplaced.then_some("name"));
        let (wrong, value) = candidates
            .find_map(|field| Some((field, parent.get(field).filter(|it| may_name_secret(it))?)))?;
        return Some((path.iter().copied().take(depth).chain([wrong]).collect(), value));
    }
    None
}

/// Charts pass on settings of their own, such as `secret: false` or `secretName: ""`, which refer to nothing.
fn may_name_secret(value: &Value) -> bool {
    match value {
        Value::String(text) => !text.is_empty(),
        Value::Object(fields) => fields.values().any(may_name_secret),
        Value::Array(items) => items.iter().any(may_name_secret),
        _ => false,
    }
}

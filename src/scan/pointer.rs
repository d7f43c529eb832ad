//! Finds fields in an object, and names them with JSON pointers.

use serde_json::Value;

use crate::api::raw;
use crate::rules::facts::WorkloadFacts;

/// The field names and list indices in a pointer. `None` if it is empty.
pub(crate) fn steps(pointer: &str) -> Option<impl Iterator<Item = String>> {
    Some(pointer.strip_prefix('/')?.split('/').map(|step| step.replace("~1", "/").replace("~0", "~")))
}

/// Like [`Value::pointer`], which allocates twice for each step. A scan looks up dozens of fields in every object.
pub(crate) fn value_at<'a>(value: &'a Value, pointer: &str) -> Option<&'a Value> {
    if !pointer.starts_with('/') || pointer.contains('~') {
        return value.pointer(pointer);
    }
    pointer.split('/').skip(1).try_fold(value, |parent, step| match parent {
        Value::Array(items) => items.get(step.parse::<usize>().ok()?),
        _ => parent.get(step),
    })
}

/// Escapes a field name as one segment of a JSON pointer, including the leading `/`.
pub(crate) fn step(name: &str) -> String {
    format!("/{}", name.replace('~', "~0").replace('/', "~1"))
}

/// Where an object of this kind has its pod spec.
pub(super) fn pod_spec<'a>(object: &'a Value, kind: &str) -> Option<&'a Value> {
    WorkloadFacts::pod_spec_path(kind).iter().try_fold(object, Value::get)
}

/// The items of a list in a pod spec, or in each of its containers, that are `wanted`. Each comes after its pointer.
pub(super) fn find_in_pod<'a, T>(
    object: &'a Value,
    kind: &str,
    list: &str,
    wanted: impl Fn(&'a Value) -> Option<T>,
) -> Vec<(String, T)> {
    let path = WorkloadFacts::pod_spec_path(kind);
    let spec = pod_spec(object, kind);
    let items = |parent| raw::items(parent, list).filter_map(|item| Some((item.index, wanted(item.value)?)));
    let pointer = |below: String| format!("/{}/{below}", path.join("/"));
    let mut found: Vec<_> = items(spec).map(|(index, it)| (pointer(format!("{list}/{index}")), it)).collect();
    for group in ["initContainers", "containers"] {
        for container in raw::items(spec, group) {
            for (index, it) in items(Some(container.value)) {
                found.push((pointer(format!("{group}/{}/{list}/{index}", container.index)), it));
            }
        }
    }
    found
}

/// The strings below `value` that are `wanted`, each after its pointer.
pub(super) fn find_strings<'a>(value: &'a Value, wanted: &impl Fn(&str) -> bool) -> Vec<(String, &'a str)> {
    let mut found = Vec::new();
    match value {
        Value::String(text) if wanted(text) => found.push((String::new(), text.as_str())),
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                found.extend(
                    find_strings(item, wanted)
                        .into_iter()
                        .map(|(below, text)| (format!("/{index}{below}"), text)),
                );
            }
        }
        Value::Object(fields) => {
            for (name, field) in fields {
                found.extend(
                    find_strings(field, wanted).into_iter().map(|(below, text)| (step(name) + &below, text)),
                );
            }
        }
        _ => {}
    }
    found
}

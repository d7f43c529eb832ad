//! Derives hints from a kind's schema: how to write an object, and where a misplaced field belongs. No hint repeats a value,
//! which may be a password.

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::{
    JSONSchemaProps, JSONSchemaPropsOrArray,
};
use serde_json::Value;

use crate::api::Kind;
use crate::rules::field::{FieldPath, FieldStep};

/// The fields of `metadata` that people write by hand. The schema does not list them.
const METADATA: [&str; 4] = ["name", "namespace", "labels", "annotations"];

/// A longer list of places would not help to choose one.
const MAX_PLACES: usize = 3;

/// Says what to write at `path`, where the schema wants an object and the manifest has `value`.
pub(crate) fn for_object(kind: Kind, path: &FieldPath, value: Option<&Value>) -> Option<String> {
    let mut schema = kind.schema();
    let mut is_optional = false;
    for step in path.steps() {
        if let FieldStep::Name(name) = step {
            is_optional = !required(schema).any(|field| field == name);
            schema = schema.properties.as_ref()?.get(name)?;
        } else {
            is_optional = false;
            schema = item(schema)?;
        }
    }

    // Even an empty object can turn a feature on.
    if is_optional && value == Some(&Value::Bool(false)) {
        return Some("it cannot be false; leave the field out instead".to_owned());
    }
    if required(schema).next().is_some() {
        return Some(format!("write it as {}", outline(schema)));
    }
    let fields: Vec<_> = schema.properties.as_ref()?.keys().map(String::as_str).collect();
    Some(format!("write it as lines of FIELD: VALUE, where FIELD is {}", alternatives(&fields)?))
}

/// Says where the schema has the unknown field at `path`.
pub(crate) fn for_unknown_field(kind: Kind, path: &FieldPath) -> Option<String> {
    let Some(FieldStep::Name(name)) = path.steps().last() else { return None };
    // A manifest's status is not applied, so moving a field from there would change what the object asks for.
    if matches!(path.steps().next(), Some(FieldStep::Name("status"))) {
        return None;
    }

    let mut places = Vec::new();
    if METADATA.contains(&name) {
        places.push(format!("metadata.{name}"));
    }
    find(kind.schema().properties.as_ref()?.get("spec")?, "spec", name, &mut places);

    if places.len() > MAX_PLACES {
        return None;
    }
    let places: Vec<_> = places.iter().map(String::as_str).collect();
    Some(format!("move it to {}", alternatives(&places)?))
}

/// Adds the path of each field `name` below `schema`, which is at `path`.
fn find(schema: &JSONSchemaProps, path: &str, name: &str, places: &mut Vec<String>) {
    if let Some(item) = item(schema) {
        find(item, &format!("{path}[]"), name, places);
    }
    for (field, schema) in schema.properties.iter().flatten() {
        let path = format!("{path}.{field}");
        find(schema, &path, name, places);
        if field == name {
            places.push(path);
        }
    }
}

/// The smallest valid form of a value, such as `{instanceRef: {name: VALUE}}`.
fn outline(schema: &JSONSchemaProps) -> String {
    let properties = schema.properties.iter().flatten();
    let fields = properties.filter(|(name, _)| required(schema).any(|field| field == *name));
    let fields: Vec<_> = fields.map(|(name, schema)| format!("{name}: {}", outline(schema))).collect();
    if fields.is_empty() { "VALUE".to_owned() } else { format!("{{{}}}", fields.join(", ")) }
}

fn required(schema: &JSONSchemaProps) -> impl Iterator<Item = &str> {
    schema.required.iter().flatten().map(String::as_str)
}

fn item(list: &JSONSchemaProps) -> Option<&JSONSchemaProps> {
    match list.items.as_ref()? {
        JSONSchemaPropsOrArray::Schema(item) => Some(item),
        JSONSchemaPropsOrArray::Schemas(_) => None,
    }
}

/// Joins `words` as `a, b or c`. `None` if there are none.
fn alternatives(words: &[&str]) -> Option<String> {
    let (last, others) = words.split_last()?;
    Some(if others.is_empty() { (*last).to_owned() } else { format!("{} or {last}", others.join(", ")) })
}

//! Normalises the generated CRDs to the form that the API server stores.

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::{
    CustomResourceDefinition, JSON, JSONSchemaProps, JSONSchemaPropsOrArray,
};
use serde_json::{Number, Value, json};

use super::Kind;

/// The maximum length of a Kubernetes object's name.
const MAX_NAME: i64 = 253;

/// Returns the kind's CRD as JSON, ready to install. The output is deterministic.
///
/// # Errors
///
/// Fails if the CRD cannot be serialized, which does not happen for any of the four kinds.
pub fn to_value(kind: Kind) -> Result<Value, serde_json::Error> {
    let mut value = serde_json::to_value(kind.crd())?;
    whole_numbers(&mut value);
    Ok(value)
}

/// The default `status` in the CRDs. An object has this status until the controller first writes one.
///
/// Tools that use kstatus, such as Helm and Flux, consider an object without a status healthy. `observedGeneration: 0` makes
/// them wait instead, because it differs from `metadata.generation`, which starts at 1.
pub(crate) fn default_status() -> Value {
    json!({"observedGeneration": 0})
}

/// Cleans up a CRD that `#[derive(CustomResource)]` has generated:
///
/// - Removes `nullable` from optional fields, because tools that diff applied and stored objects treat null and omitted
///   differently.
/// - Removes the defaults of the fields in `status`, which only the controller writes.
/// - Joins the lines of each paragraph in a description.
/// - Removes the title, which only repeats the kind.
pub(super) fn normalise(crd: &mut CustomResourceDefinition) {
    let schemas = crd.spec.versions.iter_mut().filter_map(|version| version.schema.as_mut());
    for root in schemas.filter_map(|schema| schema.open_api_v3_schema.as_mut()) {
        visit(root, &mut |node| {
            node.nullable = None;
            node.title = None;
            node.description = node.description.take().map(|text| unwrapped(&text));
            if let Some(values) = node.enum_.as_mut() {
                values.retain(|value| !value.0.is_null());
            }
        });

        let validates_name = root
            .x_kubernetes_validations
            .iter()
            .flatten()
            .any(|rule| rule.rule.contains("self.metadata.name"));
        let properties = root.properties.get_or_insert_default();
        if let Some(status) = properties.get_mut("status") {
            visit(status, &mut |node| node.default = None);
            status.default = Some(JSON(default_status()));
        }
        if validates_name {
            // Limit the length of `metadata.name`. Otherwise, a CEL rule that reads it exceeds the API server's cost limit.
            properties.insert("metadata".to_owned(), bounded_name());
        }
    }
}

/// A `metadata` schema that limits the name's length. A CRD may not restrict other metadata, except generateName.
fn bounded_name() -> JSONSchemaProps {
    let name = JSONSchemaProps {
        type_: Some("string".to_owned()),
        max_length: Some(MAX_NAME),
        ..JSONSchemaProps::default()
    };
    JSONSchemaProps {
        type_: Some("object".to_owned()),
        properties: Some([("name".to_owned(), name)].into()),
        ..JSONSchemaProps::default()
    }
}

fn visit(node: &mut JSONSchemaProps, change: &mut impl FnMut(&mut JSONSchemaProps)) {
    change(node);
    for child in node.properties.iter_mut().flat_map(|properties| properties.values_mut()) {
        visit(child, change);
    }
    match node.items.as_mut() {
        Some(JSONSchemaPropsOrArray::Schema(item)) => visit(item, change),
        Some(JSONSchemaPropsOrArray::Schemas(items)) => items.iter_mut().for_each(|item| visit(item, change)),
        None => {}
    }
}

/// Joins the lines of each paragraph into one line.
fn unwrapped(text: &str) -> String {
    let paragraphs =
        text.split("\n\n").map(|paragraph| paragraph.split_whitespace().collect::<Vec<_>>().join(" "));
    paragraphs.collect::<Vec<_>>().join("\n\n")
}

/// Rewrites whole floats such as `0.0` as integers, because the API server stores them that way.
fn whole_numbers(value: &mut Value) {
    match value {
        Value::Number(number) if number.is_f64() => {
            if let Some(whole) = number.as_f64().and_then(super::raw::whole) {
                *number = Number::from(whole);
            }
        }
        Value::Array(items) => items.iter_mut().for_each(whole_numbers),
        Value::Object(fields) => fields.values_mut().for_each(whole_numbers),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bounds_are_whole_numbers_and_nothing_is_nullable() {
        for kind in Kind::ALL {
            let text = to_value(kind).unwrap().to_string();
            assert!(!text.contains(".0,"), "{kind} prints a fraction");
            assert!(!text.contains(".0}"), "{kind} prints a fraction");
            assert!(!text.contains("nullable"), "{kind} has a field that may be null");
        }
    }

    #[test]
    fn a_description_keeps_its_paragraphs() {
        assert_eq!(unwrapped("One\n two.\n\nThree\nfour."), "One two.\n\nThree four.");
    }
}

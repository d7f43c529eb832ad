//! `covenant explain KIND.field`: prints a field's type, description, constraints and subfields from the CRD schema.

use std::fmt::Write as _;

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::{
    JSONSchemaProps, JSONSchemaPropsOrArray, JSONSchemaPropsOrBool,
};

use crate::api::Kind;
use crate::cli::exit::Failure;
use crate::cli::kinds::short_name;
use crate::cli::layout::{Style, paragraphs};
use crate::rules::suggestion::{misplaced_field, nearest};

/// Describes the field at `path`, or the kind itself if `path` is empty. Indices are ignored:
/// `spec.requiredKeys[2].name` means the `name` of any item.
pub(crate) fn explain(kind: Kind, path: &str) -> Result<String, Failure> {
    let mut schema = kind.schema();
    let mut required = false;
    let mut walked: Vec<String> = Vec::new();
    for name in steps(path) {
        let holder = inside(schema);
        let Some(next) = holder.properties.as_ref().and_then(|fields| fields.get(&name)) else {
            return Err(unknown(kind, &walked, &name, holder));
        };
        required = is_required(holder, &name);
        schema = next;
        walked.push(name);
    }

    let width = Style::of_output().width;
    let mut text = format!("KIND   {kind}, {}\n", kind.api_version());
    if !walked.is_empty() {
        let needed = if required { ", required" } else { "" };
        let _ = writeln!(text, "FIELD  {}  {}{needed}", walked.join("."), type_of(schema));
    }
    let _ = write!(text, "\n{}", paragraphs(&description(schema, walked.last()), 4, width));
    for line in constraints(schema) {
        let _ = write!(text, "{}", paragraphs(&line, 4, width));
    }

    let holder = inside(schema);
    for (name, field) in holder.properties.iter().flatten() {
        let needed = if is_required(holder, name) { ", required" } else { "" };
        let _ = write!(text, "\n    {name}  {}{needed}\n", type_of(field));
        text.push_str(&paragraphs(first_sentence(&description(field, Some(name))), 8, width));
    }
    Ok(text)
}

/// Lists the fields of all kinds whose path ends in `topic`, such as `maxOverlap` or `spec.rotation`.
pub(super) fn named(topic: &str) -> Option<String> {
    let end = format!(".{}", steps(topic).collect::<Vec<_>>().join(".")).to_ascii_lowercase();
    list("field", |path, _| path.to_ascii_lowercase().ends_with(&end))
}

/// Lists the fields that have `topic` among their allowed values.
pub(super) fn with_value(topic: &str) -> Option<String> {
    list("field that takes this value", |_, schema| {
        let mut values = schema.enum_.iter().flatten().filter_map(|value| value.0.as_str());
        values.any(|value| value.eq_ignore_ascii_case(topic))
    })
}

fn list(category: &str, is_meant: impl Fn(&str, &JSONSchemaProps) -> bool) -> Option<String> {
    let width = Style::of_output().width;
    let all = Kind::ALL.into_iter().flat_map(|kind| descendants(kind.schema(), short_name(kind)));
    let texts: Vec<String> = all
        .filter(|(path, schema)| is_meant(path, schema))
        .map(|(path, schema)| {
            let text = description(schema, steps(&path).last().as_ref());
            format!("{path}  ({category})\n\n{}", paragraphs(&text, 4, width))
        })
        .collect();
    if texts.is_empty() { None } else { Some(texts.join("\n")) }
}

/// Every field below the one at `path`, with its own path.
fn descendants<'a>(schema: &'a JSONSchemaProps, path: &str) -> Vec<(String, &'a JSONSchemaProps)> {
    let mut found = Vec::new();
    for (name, field) in inside(schema).properties.iter().flatten() {
        let path = format!("{path}.{name}");
        found.push((path.clone(), field));
        found.extend(descendants(field, &path));
    }
    found
}

/// Splits a field path into names and drops indices: `spec.requiredKeys[2].name` gives `spec`, `requiredKeys`, `name`.
fn steps(path: &str) -> impl Iterator<Item = String> {
    let names = path.split('.').map(|step| step.split('[').next().unwrap_or_default().to_owned());
    names.filter(|name| !name.is_empty())
}

/// The schema of a list's items or a map's values; otherwise `schema` itself.
fn inside(schema: &JSONSchemaProps) -> &JSONSchemaProps {
    match (&schema.items, &schema.additional_properties) {
        (Some(JSONSchemaPropsOrArray::Schema(items)), _) => inside(items),
        (_, Some(JSONSchemaPropsOrBool::Schema(values))) => inside(values),
        _ => schema,
    }
}

fn is_required(holder: &JSONSchemaProps, name: &str) -> bool {
    holder.required.iter().flatten().any(|required| required == name)
}

fn unknown(kind: Kind, walked: &[String], name: &str, holder: &JSONSchemaProps) -> Failure {
    let place = std::iter::once(kind.as_str()).chain(walked.iter().map(String::as_str));
    let place = place.collect::<Vec<_>>().join(".");
    let fields: Vec<&str> = holder.properties.iter().flatten().map(|(name, _)| name.as_str()).collect();
    let remedy = if let Some(remedy) = misplaced_field(name) {
        remedy.to_owned()
    } else if let Some(near) = nearest(name, fields.iter().copied()) {
        format!("do you mean {place}.{near}?")
    } else if fields.is_empty() {
        "it has no fields".to_owned()
    } else {
        format!("it has {}", fields.join(", "))
    };
    Failure::new(format!("{place} has no field {name:?}"), remedy)
}

/// Formats a field's type, such as `[]object`, `map[string]string` or `string`.
fn type_of(schema: &JSONSchemaProps) -> String {
    let own = schema.type_.as_deref().unwrap_or("any");
    match (&schema.items, &schema.additional_properties) {
        (Some(JSONSchemaPropsOrArray::Schema(items)), _) => format!("[]{}", type_of(items)),
        (_, Some(JSONSchemaPropsOrBool::Schema(values))) => format!("map[string]{}", type_of(values)),
        _ => own.to_owned(),
    }
}

/// The field's description, with a fallback for `metadata`, which a CRD schema may not describe.
fn description(schema: &JSONSchemaProps, name: Option<&String>) -> String {
    match (&schema.description, name.map(String::as_str)) {
        (Some(text), _) => text.clone(),
        (None, Some("metadata")) => "Name, namespace, labels and annotations, as on every object.".to_owned(),
        (None, Some("name")) => "Name of the object.".to_owned(),
        (None, _) => String::new(),
    }
}

fn first_sentence(text: &str) -> &str {
    let paragraph = text.split("\n\n").next().unwrap_or_default();
    let end = paragraph.find(". ").map_or(paragraph.len(), |end| end + 1);
    paragraph.get(..end).unwrap_or(paragraph)
}

/// The field's constraints, one sentence each.
fn constraints(schema: &JSONSchemaProps) -> Vec<String> {
    let range = |least: Option<String>, most: Option<String>, of: &str| match (least, most) {
        (Some(least), Some(most)) => Some(format!("{of}: {least} to {most}.")),
        (Some(least), None) => Some(format!("{of}: at least {least}.")),
        (None, Some(most)) => Some(format!("{of}: at most {most}.")),
        (None, None) => None,
    };
    let whole = |number: Option<i64>| number.map(|number| number.to_string());
    let number = |number: Option<f64>| number.map(|number| number.to_string());

    let words = schema.enum_.iter().flatten().map(|word| word.0.to_string()).collect::<Vec<_>>();
    let rules = schema.x_kubernetes_validations.iter().flatten().filter_map(|rule| {
        let message = rule.message.as_ref()?;
        Some(match &rule.field_path {
            Some(path) => format!("Rule for {}: {message}.", path.trim_start_matches('.')),
            None => format!("Rule: {message}."),
        })
    });
    let keys = schema.x_kubernetes_list_map_keys.as_ref().map(|keys| keys.join(", "));

    [
        (!words.is_empty()).then(|| format!("One of: {}.", words.join(", "))),
        range(number(schema.minimum), number(schema.maximum), "Value"),
        range(whole(schema.min_length), whole(schema.max_length), "Characters"),
        range(whole(schema.min_items), whole(schema.max_items), "Items"),
        schema.pattern.as_ref().map(|pattern| format!("Matches: {pattern}")),
        schema.default.as_ref().map(|default| format!("Default: {}.", default.0)),
        keys.map(|keys| format!("Each {keys} once.")),
    ]
    .into_iter()
    .flatten()
    .chain(rules)
    .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_field_of_every_kind_is_explained_with_the_schemas_own_text() {
        for kind in Kind::ALL {
            let fields = descendants(kind.schema(), "");
            assert!(fields.len() > 20, "{kind}");
            for (path, field) in fields {
                let description = description(field, steps(&path).last().as_ref());
                let text = explain(kind, &path).unwrap_or_else(|error| panic!("{error}"));
                let flat = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
                assert!(!description.is_empty(), "{kind}.{path}: {text}");
                assert!(flat(&text).contains(&flat(&description)), "{kind}.{path}: {text}");
            }
        }
    }

    #[test]
    fn a_field_comes_with_its_type_bounds_and_fields() {
        let text = explain(Kind::SecretContract, "spec.requiredKeys[3]").unwrap();
        assert!(
            text.starts_with(
                "KIND   SecretContract, secrets.codepop.tech/v1alpha1\nFIELD  spec.requiredKeys  []object\n"
            ),
            "{text}"
        );
        assert!(text.contains("Items: at most 256."), "{text}");
        assert!(text.contains("Each name once."), "{text}");
        assert!(text.contains("\n    name  string, required\n"), "{text}");
        assert!(text.contains("\n    minLength  integer\n"), "{text}");

        let format = explain(Kind::SecretContract, "spec.requiredKeys.format").unwrap();
        assert!(format.contains("One of: \"None\", \"JSON\", \"URI\", \"PEM\"."), "{format}");

        let error = explain(Kind::SecretContract, "spec.requiredKey").unwrap_err().to_string();
        assert_eq!(
            error,
            "SecretContract.spec has no field \"requiredKey\"; do you mean SecretContract.spec.requiredKeys?"
        );
    }
}

//! Generates `docs/reference/fields.md` from the CRD schemas.

use covenant::api::Kind;
use serde_json::Value;

use super::{Page, code};

#[test]
fn fields() {
    let mut page = Page::new(
        "Fields",
        "`covenant explain KIND.FIELD` and `kubectl explain` show the same texts. [Rules](rules.md) lists what is validated.",
    );

    for kind in Kind::ALL {
        let schema = serde_json::to_value(kind.schema()).unwrap();
        page.block(&format!("## {kind}\n\n`apiVersion: {}`", kind.api_version()));
        page.block(schema["description"].as_str().unwrap());
        for part in ["spec", "status"] {
            let mut rows = Vec::new();
            collect(&schema["properties"][part], part, &mut rows);
            page.table(["Field", "Type", "Description"], rows);
        }
    }

    page.assert_current("fields.md");
}

/// Adds a table row for each field nested in `schema`, recursively. `path` is the field path of `schema` itself.
fn collect(schema: &Value, path: &str, rows: &mut Vec<[String; 3]>) {
    if schema["items"].is_object() {
        return collect(&schema["items"], &format!("{path}[]"), rows);
    }
    for (name, field) in schema["properties"].as_object().into_iter().flatten() {
        let path = format!("{path}.{name}");
        let description =
            field["description"].as_str().unwrap_or_else(|| panic!("{path} has no description"));
        let is_required =
            schema["required"].as_array().is_some_and(|names| names.contains(&name.as_str().into()));
        let required = if is_required { ", required" } else { "" };
        rows.push([
            code(&path),
            format!("{}{required}", type_name(field)),
            format!("{description}{}", limits(field, description)),
        ]);
        // Do not list the fields of a condition, because they are the standard Kubernetes ones.
        if name != "conditions" {
            collect(field, &path, rows);
        }
    }
}

fn type_name(schema: &Value) -> String {
    match (schema["type"].as_str(), &schema["additionalProperties"]) {
        (Some("array"), _) => format!("list of {}", type_name(&schema["items"])),
        (_, values @ Value::Object(_)) => format!("map of {}", type_name(values)),
        (name, _) => name.unwrap_or("any").to_owned(),
    }
}

/// States the allowed values, the default and the upper bound of a field, unless its `description` already does.
fn limits(schema: &Value, description: &str) -> String {
    let plain =
        |value: &Value| value.as_str().map_or_else(|| value.to_string().replace(".0", ""), str::to_owned);
    let values = schema["enum"].as_array().map(|values| {
        let values: Vec<_> =
            values.iter().filter(|value| !value.is_null()).map(|value| code(plain(value))).collect();
        format!(" One of {}.", values.join(", "))
    });
    let default = schema.get("default").filter(|_| !description.contains("Default: "));
    let default = default.map(|value| format!(" Default: {}.", code(plain(value))));
    let bounds = [("maximum", ""), ("maxItems", " items"), ("maxProperties", " entries")];
    let most = bounds.into_iter().find_map(|(name, unit)| Some((plain(schema.get(name)?), unit)));
    let is_stated = |number: &str| description.split([' ', ',', '.', ';', ':']).any(|word| word == number);
    let most = most.filter(|(number, _)| !is_stated(number));
    let most = most.map(|(number, unit)| format!(" At most {number}{unit}."));
    [values, default, most].into_iter().flatten().collect()
}

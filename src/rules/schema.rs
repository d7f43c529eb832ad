//! Validates raw JSON against its CRD's schema, with the API server's messages.
//!
//! Types, required fields, enums, bounds and uniqueness are defined only in the schema. This module reads it so that the CLI
//! and controller report the same errors as the API server. CEL rules are not run here; each kind reimplements them in Rust.

use std::cell::OnceCell;
use std::collections::HashSet;

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::{
    JSONSchemaProps, JSONSchemaPropsOrArray, JSONSchemaPropsOrBool,
};
use serde_json::{Map, Number, Value};

use super::field::FieldPath;
use super::finding::{Finding, Findings, Shown};
use super::id::RuleId;
use super::suggestion;
use super::text::is_longer;
use crate::api::{Kind, raw};

/// Stop suggesting names for unknown fields once an object has this many findings.
const SUGGESTED: usize = 100;

/// Validates `object` against its kind's schema, except for `metadata`. Skips the contents of a value that has the wrong
/// type, but still checks its siblings. Keeps at most `most` findings, to bound memory on hostile input.
pub fn check(kind: Kind, object: &Value, most: usize) -> Findings {
    let mut findings = Findings::at_most(most);
    if let Value::Object(fields) = object {
        check_fields(kind.schema(), fields, None, &mut findings);
    }
    findings
}

/// The position of a value in the object, as a linked list of its parents. The field path is only built from it when there
/// is an error to report.
#[derive(Clone, Copy)]
struct Place<'a> {
    above: Option<&'a Place<'a>>,
    step: Step<'a>,
}

#[derive(Clone, Copy)]
enum Step<'a> {
    Field(&'a str),
    Item(&'a Item<'a>),
}

/// A list item, with the list's schema and the item's index.
struct Item<'a> {
    list: &'a JSONSchemaProps,
    index: usize,
    value: &'a Value,
    /// The result of `shown` as JSON text. Cached because it may be long, and every finding on this item needs it.
    key: OnceCell<Option<String>>,
}

impl<'a> Item<'a> {
    /// The values that must be unique within the list: the string itself for list type `set`, or the key fields for list
    /// type `map`.
    fn identity(&self) -> Option<Vec<&'a Value>> {
        match self.list.x_kubernetes_list_type.as_deref()? {
            "set" => self.value.is_string().then(|| vec![self.value]),
            "map" => self.key_names().map(|name| raw::field(Some(self.value), name)).collect(),
            _ => None,
        }
    }

    /// The item as the API server prints it in a "Duplicate value" error: the string itself, or an object with only the key
    /// fields.
    fn shown(&self) -> Option<Value> {
        let values = self.identity()?.into_iter().cloned();
        Some(if self.value.is_object() { self.key_names().zip(values).collect() } else { self.value.clone() })
    }

    fn key_names(&self) -> impl Iterator<Item = &String> {
        self.list.x_kubernetes_list_map_keys.iter().flatten()
    }
}

impl Place<'_> {
    fn path(&self) -> FieldPath {
        match (self.above.map(Place::path), self.step) {
            (Some(above), Step::Field(name)) => above.child(name.to_owned()),
            (None, Step::Field(name)) => FieldPath::root(name.to_owned()),
            (above, Step::Item(item)) => {
                // The fallback is never used: a path always starts with a field, not with a list item.
                let above = above.unwrap_or_else(|| FieldPath::root(""));
                match item.key.get_or_init(|| Some(item.shown()?.to_string())) {
                    Some(key) => above.keyed_item(item.index, key),
                    None => above.item(item.index),
                }
            }
        }
    }
}

fn check_value(schema: &JSONSchemaProps, value: &Value, place: Place<'_>, findings: &mut Findings) {
    match (schema.type_.as_deref(), value) {
        (Some("object"), Value::Object(fields)) => match &schema.additional_properties {
            Some(JSONSchemaPropsOrBool::Schema(entry)) => check_map(schema, entry, fields, &place, findings),
            _ => check_fields(schema, fields, Some(&place), findings),
        },
        (Some("array"), Value::Array(items)) => check_array(schema, items, &place, findings),
        (Some("string"), Value::String(text)) => check_text(schema, text, &place, findings),
        (Some("integer"), Value::Number(number)) if is_integer(number) => {
            check_number(schema, number, &place, findings);
        }
        (Some("boolean"), Value::Bool(_)) => {}
        (wanted, _) => {
            // Match the wording of newer API servers. If an integer field has a `format` and holds a fraction, they print Go
            // type names such as `int32` and `float64`.
            let (wanted, found) = match (wanted, &schema.format, value) {
                (Some("integer"), Some(format), Value::Number(_)) => (format.as_str(), "float64"),
                _ => (wanted.unwrap_or_default(), type_name(value)),
            };
            findings.push(Finding::wrong_type(place.path(), wanted, found).about(value));
        }
    }
}

fn is_integer(number: &Number) -> bool {
    // The API server accepts 3.0 as an integer, but not 3.5 or a float too large to be exact.
    const EXACT: f64 = 9_007_199_254_740_991.0;
    number.is_i64() || number.as_f64().is_some_and(|float| float.fract() == 0.0 && float.abs() <= EXACT)
}

pub(super) fn type_name(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "boolean",
        Value::Number(number) if is_integer(number) => "integer",
        Value::Number(_) => "number",
        Value::String(_) => "string",
        Value::Array(_) => "array",
        Value::Object(_) => "object",
    }
}

/// Validates an object's fields. `place` is `None` at the root, where apiVersion, kind and metadata are skipped.
fn check_fields(
    schema: &JSONSchemaProps,
    object: &Map<String, Value>,
    place: Option<&Place<'_>>,
    findings: &mut Findings,
) {
    let is_checked = |name: &str| place.is_some() || !matches!(name, "apiVersion" | "kind" | "metadata");
    let below = |name| Place { above: place, step: Step::Field(name) };
    let known = schema.properties.iter().flatten().filter(|(name, _)| is_checked(name));

    let mut checked = 0;
    for (name, schema_of_field) in known.clone() {
        let is_required = || schema.required.iter().flatten().any(|required| required == name);
        match object.get(name).filter(|value| !value.is_null()) {
            Some(value) => {
                checked += 1;
                check_value(schema_of_field, value, below(name), findings);
            }
            None if schema_of_field.default.is_none() && is_required() => {
                // The API server gives no detail here, which leaves the reader to guess the values.
                let detail = Finding::supported_values(&enum_values(schema_of_field));
                findings.push(Finding::required(RuleId::FieldRequired, below(name).path(), detail));
            }
            None => {}
        }
    }

    if checked == object.len() {
        return;
    }

    let is_known = |name: &str| schema.properties.as_ref().is_some_and(|fields| fields.contains_key(name));
    for name in object.keys().filter(|name| is_checked(name) && !is_known(name)) {
        if let Some(remedy) = suggestion::misplaced_field(name) {
            findings.push(Finding::misplaced_field(below(name).path(), remedy));
            continue;
        }

        // Searching for a similar field name is expensive. Skip it once there are too many errors to be typos.
        let names = known.clone().map(|(name, _)| name.as_str());
        let nearest = if findings.len() < SUGGESTED { suggestion::nearest(name, names) } else { None };
        findings.push(Finding::unknown_field(below(name).path(), nearest));
    }
}

/// Validates a map with user-defined keys. Null entries are skipped, because the API server drops them.
fn check_map(
    schema: &JSONSchemaProps,
    schema_of_entry: &JSONSchemaProps,
    entries: &Map<String, Value>,
    place: &Place<'_>,
    findings: &mut Findings,
) {
    if let Some(limit) = limit(schema.max_properties)
        && entries.len() as u64 > limit
    {
        findings.push(Finding::too_many(RuleId::FieldBounds, place.path(), entries.len(), limit));
        return;
    }
    for (key, value) in entries.iter().filter(|(_, value)| !value.is_null()) {
        check_value(schema_of_entry, value, Place { above: Some(place), step: Step::Field(key) }, findings);
    }
}

fn check_array(schema: &JSONSchemaProps, mut items: &[Value], place: &Place<'_>, findings: &mut Findings) {
    if let Some(limit) = limit(schema.max_items)
        && items.len() as u64 > limit
    {
        findings.push(Finding::too_many(RuleId::FieldBounds, place.path(), items.len(), limit));
        // Do not validate the items beyond the limit. There may be very many, and the list is already reported as too long.
        items = usize::try_from(limit).ok().and_then(|limit| items.get(..limit)).unwrap_or(items);
    }
    if let Some(limit) = limit(schema.min_items)
        && (items.len() as u64) < limit
    {
        let detail = format!("should have at least {limit} items");
        refuse(RuleId::FieldBounds, place, Shown::plain(items.len()), detail, findings);
    }

    let Some(JSONSchemaPropsOrArray::Schema(schema_of_item)) = &schema.items else { return };
    let mut seen = HashSet::with_capacity(items.len());
    for (index, value) in items.iter().enumerate() {
        let item = Item { list: schema, index, value, key: OnceCell::new() };
        let place = Place { above: Some(place), step: Step::Item(&item) };
        let is_duplicate = item.identity().is_some_and(|identity| !seen.insert(identity));
        if is_duplicate && let Some(shown) = item.shown() {
            findings.push(Finding::duplicate(RuleId::ListItemUnique, place.path(), Shown::json(&shown)));
        }
        check_value(schema_of_item, value, place, findings);
    }
}

fn enum_values(schema: &JSONSchemaProps) -> Vec<&str> {
    schema.enum_.iter().flatten().filter_map(|value| value.0.as_str()).collect()
}

fn check_text(schema: &JSONSchemaProps, text: &str, place: &Place<'_>, findings: &mut Findings) {
    if schema.enum_.is_some() {
        let supported = enum_values(schema);
        if !supported.contains(&text) {
            let shown = Shown::text(text);
            findings.push(Finding::not_supported(RuleId::FieldEnum, place.path(), shown, &supported));
        }
        return;
    }

    if let Some(limit) = limit(schema.max_length)
        && is_longer(text, limit)
    {
        let length = text.chars().count();
        // The API server counts code points, although its message says "bytes". Do the same.
        findings.push(Finding::too_long(RuleId::FieldBounds, place.path(), length, limit, "byte"));
    }
    if let Some(limit) = limit(schema.min_length)
        && limit > 0
        && !is_longer(text, limit - 1)
    {
        let detail = format!("should be at least {limit} chars long");
        refuse(RuleId::FieldBounds, place, Shown::text(text), detail, findings);
    }
}

fn check_number(schema: &JSONSchemaProps, number: &Number, place: &Place<'_>, findings: &mut Findings) {
    let Some(value) = number.as_f64() else { return };
    let detail = match (schema.minimum, schema.maximum) {
        (Some(minimum), _) if value < minimum => format!("should be greater than or equal to {minimum}"),
        (_, Some(maximum)) if value > maximum => format!("should be less than or equal to {maximum}"),
        _ => return,
    };
    refuse(RuleId::FieldBounds, place, Shown::plain(number), detail, findings);
}

fn refuse(rule: RuleId, place: &Place<'_>, shown: Shown, detail: String, findings: &mut Findings) {
    findings.push(Finding::invalid(rule, place.path(), shown, detail).in_body());
}

fn limit(bound: Option<i64>) -> Option<u64> {
    bound.and_then(|bound| u64::try_from(bound).ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assert_supported(schema: &JSONSchemaProps) {
        let kind = schema.type_.as_deref().unwrap();
        assert!(["object", "array", "string", "integer", "boolean"].contains(&kind), "{kind}");
        assert!(schema.pattern.is_none(), "{schema:?}");
        if let Some(JSONSchemaPropsOrBool::Schema(entry)) = &schema.additional_properties {
            assert_supported(entry);
        }
        for field in schema.properties.iter().flat_map(|fields| fields.values()) {
            assert_supported(field);
        }
        if let Some(JSONSchemaPropsOrArray::Schema(items)) = &schema.items {
            assert_supported(items);
        }
    }

    #[test]
    fn a_missing_enum_lists_its_values() {
        let tenant = serde_json::json!({"spec": {"grants": [{"tenantRef": {}}]}});
        let mut findings = Findings::default();
        check_fields(Kind::PostgreSQLTenant.schema(), tenant.as_object().unwrap(), None, &mut findings);
        assert_eq!(
            findings.errors().map(Finding::line).collect::<Vec<_>>(),
            [
                r#"spec.grants[0].access: Required value: supported values: "ReadOnly", "ReadWrite""#,
                "spec.grants[0].tenantRef.name: Required value"
            ]
        );
    }

    #[test]
    fn schemas_use_only_supported_keywords() {
        for kind in Kind::ALL {
            assert_supported(kind.schema());
        }
    }
}

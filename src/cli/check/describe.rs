//! Converts validation findings to report findings, adding the field's line and the rule's identifier.

use std::borrow::Cow;

use serde_json::Value;

use super::report::Finding;
use super::schema_hints;
use crate::api::Kind;
use crate::cli::input::object::Object;
use crate::cli::input::yaml::{lacks_space, lookalike};
use crate::rules;
use crate::rules::field::FieldStep;
use crate::rules::finding::{Severity, of_type};
use crate::rules::id::RuleId;
use crate::scan::redact;

/// Converts a validation finding about `object` into a report finding with a file position.
pub(crate) fn finding(kind: Kind, finding: &rules::finding::Finding, object: &Object) -> Finding {
    let field = finding.field.to_string();
    let path = finding.field.steps().map(|step| match step {
        FieldStep::Name(name) => Cow::Borrowed(name),
        FieldStep::Index(index) => Cow::Owned(index.to_string()),
    });
    let path: Vec<_> = path.collect();
    let place = object.place_of(&path);

    let problem = match finding.rule {
        RuleId::FieldType => "has the wrong type".to_owned(),
        RuleId::FieldUnknown => finding.detail.summary.to_string(),
        _ => finding.problem(),
    };
    // The manifest has no fault to correct, so this must not fail a pipeline that refuses warnings.
    let severity =
        if finding.rule == RuleId::DatabasePolicyDelete { Severity::Note } else { finding.severity };

    Finding {
        field: Some(field),
        message: finding.body(),
        rule: Some(finding.rule.identifier(kind)),
        place: Some(finding.field.identity()),
        hint: hint(kind, finding, &path, object.at(&path)),
        ..Finding::new(severity, finding.fault.cause(), &problem, &finding.detail.remedy).in_place(&place)
    }
}

/// A hint for an invalid value: the likely typo, how to write the expected type, or where the field belongs.
fn hint(
    kind: Kind,
    finding: &rules::finding::Finding,
    path: &[Cow<'_, str>],
    value: Option<&Value>,
) -> Option<String> {
    if finding.rule == RuleId::FieldUnknown
        && let Some(hint) = schema_hints::for_unknown_field(kind, &finding.field)
    {
        return Some(hint);
    }
    if let Some(lookalike) = value.and_then(Value::as_str).and_then(|text| text.chars().find_map(lookalike)) {
        return Some(lookalike.to_string());
    }

    let is_wanted = |type_| finding.detail == of_type(type_);
    let hint = if is_wanted("object") && value.and_then(Value::as_str).is_some_and(lacks_space) {
        "a space is missing after the colon"
    } else if is_wanted("object")
        && let Some(key) = bare_key(path, value)
    {
        return Some(format!("write it as - name: {key}"));
    } else if is_wanted("object")
        && let Some(hint) = schema_hints::for_object(kind, &finding.field, value)
    {
        return Some(hint);
    } else if is_wanted("object") {
        "write it as lines of FIELD: VALUE"
    } else if is_wanted("array") {
        "write each item after a dash (-)"
    } else if is_wanted("string") && value.is_some_and(Value::is_boolean) {
        "in YAML 1.1, as kubectl reads it, a plain y, yes, on, n, no or off is a boolean; quote it"
    } else {
        return None;
    };
    Some(hint.to_owned())
}

/// The item of `requiredKeys` at `path`, if it is only the name of a key.
fn bare_key<'a>(path: &[Cow<'_, str>], value: Option<&'a Value>) -> Option<&'a str> {
    let [_, list, _] = path else { return None };
    let key = value?.as_str()?;
    // Other text would need quotes in YAML, or is no key at all.
    let is_plain =
        key.starts_with(|first: char| first.is_ascii_alphabetic() || first == '.') && redact::key(key) == key;
    (list == "requiredKeys" && is_plain).then_some(key)
}

//! Finds the fields that an ExternalSecret's Go template reads, such as `user` in `{{ .user }}`. This is not a full parser.
//! It stops at the first `range`, `with`, `define` or `block`, because these can change what `.` means.

use std::collections::BTreeSet;

use serde_json::Value;

use super::pointer::{find_strings, value_at};
use super::{ObjectRef, entries_at, items_at, keys_at, word_at};
use crate::api::Message;
use crate::rules::facts::produced_keys;

pub(crate) const TEMPLATE: &str = "/spec/target/template/data";

pub(super) fn has_template(external_secret: &Value) -> bool {
    value_at(external_secret, "/spec/target/template").is_some()
}

/// The `secretKey` of each entry in the ExternalSecret's `spec.data`.
pub(super) fn fetched(external_secret: &Value) -> BTreeSet<&str> {
    items_at(external_secret, "/spec/data").filter_map(|item| word_at(item, "/secretKey")).collect()
}

/// The keys in the ExternalSecret's `spec.data` that will not be in the Secret, because its template defines other keys
/// instead.
pub(super) fn replaced_keys(external_secret: &Value, secret: &str) -> BTreeSet<String> {
    let Some(made) = produced_keys(external_secret, secret) else { return BTreeSet::new() };
    fetched(external_secret).into_iter().filter(|key| !made.contains(*key)).map(str::to_owned).collect()
}

/// Describes an ExternalSecret whose template replaces the fetched values, and reads none of them. `None` for any other object.
pub(crate) fn unread_values(object: &Value, reference: &ObjectRef) -> Option<Message> {
    let template = value_at(object, "/spec/target/template").filter(|_| reference.is_external_secret())?;
    let has_items = |list| items_at(object, list).next().is_some();
    let is_replacing = keys_at(object, TEMPLATE).next().is_some()
        && word_at(template, "/mergePolicy").is_none_or(|policy| policy == "Replace")
        && !has_items("/spec/target/template/templateFrom");
    let has_action = |text: &str| text.contains("{{");
    let reads = keys_at(object, TEMPLATE).any(|key| has_action(key))
        || !find_strings(template, &has_action).is_empty();
    if !is_replacing || reads || !(has_items("/spec/data") || has_items("/spec/dataFrom")) {
        return None;
    }

    let summary = format!(
        "the template of {reference} reads none of the fetched values, so the Secret gets none of them"
    );
    let remedy = "set spec.target.template.mergePolicy to Merge, or list the fetched keys in the template";
    Some(Message { summary: summary.into(), remedy: remedy.into() })
}

/// Finds the fields that the ExternalSecret's template reads but `spec.data` does not fetch. Returns (template key, field)
/// pairs.
pub(super) fn unknown_fields(external_secret: &Value) -> Vec<(&str, &str)> {
    if items_at(external_secret, "/spec/dataFrom").next().is_some() {
        return Vec::new();
    }
    let fetched = fetched(external_secret);
    let mut unknown = Vec::new();
    for (key, text) in entries_at(external_secret, TEMPLATE) {
        let fields = fields(text.as_str().unwrap_or_default());
        unknown.extend(fields.difference(&fetched).map(|field| (key.as_str(), *field)));
    }
    unknown
}

/// Finds the fields with a hyphen, as in `{{ .api-key }}`, which Go cannot parse. Returns (template key, field) pairs.
pub(super) fn hyphenated_fields(external_secret: &Value) -> Vec<(&str, &str)> {
    let mut found = Vec::new();
    for (key, text) in entries_at(external_secret, TEMPLATE) {
        let mut fields = BTreeSet::new();
        let mut rest = text.as_str().unwrap_or_default();
        while let Some((_, action)) = rest.split_once("{{") {
            rest = read_action(action, &mut fields);
        }
        found.extend(
            fields.into_iter().filter(|field| field.contains('-')).map(|field| (key.as_str(), field)),
        );
    }
    found
}

/// Finds the fields that lack their dot, as in `{{ TOKEN }}`. Go takes that for a function, and none has a name in capitals.
/// Returns (template key, field) pairs.
pub(super) fn undotted_fields(external_secret: &Value) -> BTreeSet<(&str, &str)> {
    let mut found = BTreeSet::new();
    for (key, text) in entries_at(external_secret, TEMPLATE) {
        let mut rest = text.as_str().unwrap_or_default();
        while let Some((_, action)) = rest.split_once("{{") {
            let word = action.split(['}', '|']).next().unwrap_or_default().trim_matches('-').trim();
            if word.starts_with(|first: char| first.is_ascii_uppercase())
                && word.chars().all(|letter| matches!(letter, 'A'..='Z' | '0'..='9' | '_'))
            {
                found.insert((key.as_str(), word));
            }
            rest = read_action(action, &mut BTreeSet::new());
        }
    }
    found
}

/// Collects the top-level fields that a Go template reads, such as `user` in `{{ .user }}`. Stops at the first action that
/// rebinds `.`. A field that a condition looks up by name is left out, because the template expects that it may be missing.
fn fields(template: &str) -> BTreeSet<&str> {
    let mut fields = BTreeSet::new();
    let mut optional = BTreeSet::new();
    let mut rest = template;
    while let Some((_, action)) = rest.split_once("{{") {
        rest = action.trim_start_matches('-').trim_start();
        if ["range", "with", "define", "block"].iter().any(|keyword| rest.starts_with(keyword)) {
            break;
        }
        fields.extend(indexed_field(rest));
        optional.extend(tested_names(rest));
        rest = read_action(rest, &mut fields);
    }
    &fields - &optional
}

/// The quoted names in an action such as `if index . "port"` or `else if hasKey . "port"`. Empty for other actions.
fn tested_names(text: &str) -> impl Iterator<Item = &str> {
    let action = text.split_once("}}").map_or(text, |(action, _)| action);
    let is_condition = action.trim_start_matches("else").trim_start().starts_with("if");
    let condition = if is_condition { action } else { "" };
    condition.split(['"', '`']).skip(1).step_by(2)
}

/// Extracts `name` from a template action that starts with `index . "name"`. Returns `None` if the action uses `default`,
/// because the author then expects that the field may be missing.
fn indexed_field(text: &str) -> Option<&str> {
    let (action, _) = text.split_once("}}")?;
    let argument = action.strip_prefix("index")?.trim_start().strip_prefix(['.', '$'])?.trim_start();
    let (name, rest) = argument.strip_prefix(['"', '`'])?.split_once(['"', '`'])?;
    (!name.contains('\\') && !rest.contains("default")).then_some(name)
}

/// Scans one template action, starting after its `{{`, and adds the fields that it reads to `fields`. Returns the remaining
/// text.
fn read_action<'a>(text: &'a str, fields: &mut BTreeSet<&'a str>) -> &'a str {
    let is_name = |letter: char| letter.is_alphanumeric() || letter == '_';
    let after = |text: &'a str, end| text.split_once::<&str>(end).map_or("", |(_, rest)| rest);

    let mut rest = text;
    let mut previous = ' ';
    loop {
        let mut letters = rest.chars();
        let Some(letter) = letters.next() else { return "" };
        rest = letters.as_str();

        match letter {
            '}' if rest.starts_with('}') => return rest,
            '/' if rest.starts_with('*') => rest = after(rest, "*/"),
            '`' => rest = after(rest, "`"),
            '"' | '\'' => {
                while let Some(next) = letters.next().filter(|next| *next != letter) {
                    if next == '\\' {
                        letters.next();
                    }
                }
                rest = letters.as_str();
            }
            // A dot after a name or `)` selects a nested field, as in `.a.b`. Only top-level fields are collected.
            '.' if !is_name(previous) && previous != ')' => {
                let name = rest.split(|letter| !is_name(letter) && letter != '-').next().unwrap_or_default();
                let name = name.trim_end_matches('-');
                if name.starts_with(|first: char| !first.is_ascii_digit()) {
                    fields.insert(name);
                }
            }
            _ => {}
        }
        previous = letter;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_fields_of_the_fetched_data_are_found() {
        for (template, expected) in [
            ("postgres://{{ .user }}:{{.password|urlquery}}@db.example.com", &["password", "user"][..]),
            ("{{- if .a -}} x.y {{ $.b }}{{ end }}", &["a", "b"]),
            ("{{ (fromJson .a).b }} {{ .c.d }} {{ $e.f }} {{ mul 1.5 .5 }}", &["a", "c"]),
            (r#"{{ index . "db.host" }} {{ printf "\" .a }}" .b }} {{ `{{ .c }}` }}"#, &["b", "db.host"]),
            (r#"{{ index $ `a` | b64dec }} {{ index . "b" | default "x" }} {{ if index . "c" }}"#, &["a"]),
            (r#"{{ index .a "b" }} {{ index $c "d" }}"#, &["a"]),
            ("{{/* .a */}}{{ .b }}{{ range .c }}{{ .d }}{{ end }}", &["b"]),
            (
                r#"{{ .a }}{{ if index . "b" }}{{ .b }}{{ else if hasKey . "c" }}{{ .c }}{{ .d }}{{ end }}"#,
                &["a", "d"],
            ),
            ("{{ \"open", &[]),
        ] {
            assert_eq!(Vec::from_iter(fields(template)), expected, "{template}");
        }
    }
}

//! Reads the lines of a template as YAML fields, and marks the keys of Secrets that a guess can change as unknown.

use std::rc::Rc;

use super::flow::{Line, PRINTED, Trace};
use super::inputs::Guess;
use crate::cli::input::yaml::Node;
use crate::cli::repository::unlisted_keys::with_unlisted_keys;
use crate::scan::makers::{is_maker_kind, rows_of};
use crate::scan::unknown::{GUESSED_KEY, is_unknown, may_be};

/// A line such as `key: password`.
struct Field<'a> {
    /// The kind of the object, if an earlier line states it.
    kind: &'a str,
    /// The name of the field that holds this one.
    parent: &'a str,
    /// [`PRINTED`] for an action that can print any fields.
    name: &'a str,
    value: &'a str,
    line: &'a Line,
}

impl Field<'_> {
    fn guess(&self) -> Option<Guess> {
        self.line.condition.or(self.content())
    }

    /// The guess in the text of this field. A line in flow style has other fields too.
    fn content(&self) -> Option<Guess> {
        let has_action = self.name.contains(PRINTED) || self.value.contains(PRINTED);
        if has_action { self.line.content } else { None }
    }

    /// Whether this line can have printed `value`.
    fn may_print(&self, value: &str) -> bool {
        may_be(self.value, value)
    }
}

/// The fields that one template can print, including those of the named templates that it calls.
#[derive(Default)]
pub(crate) struct Fields<'a>(Vec<Field<'a>>);

impl<'a> Fields<'a> {
    pub(crate) fn of(traces: &'a [Rc<Trace<'_>>]) -> Self {
        let mut fields = Self::default();
        for trace in traces {
            fields.add(&trace.lines);
        }
        fields
    }

    fn add(&mut self, lines: &'a [Line]) {
        let unquoted = |text: &'a str| text.trim().trim_matches(['"', '\'']);
        let mut parents: Vec<(usize, &str)> = Vec::new();
        let mut kind = "";
        for line in lines {
            let text = line.text.trim_start_matches([' ', '-']);
            let indentation = line.text.len() - text.len();
            if text.trim().is_empty() || text.starts_with('#') {
                continue;
            }

            // An action that stands alone indents its output itself.
            if text.contains(':') {
                parents.retain(|(outer, _)| *outer < indentation);
            }
            let mut parent = parents.last().map_or("", |(_, name)| name);

            // A line in flow style, such as `secretKeyRef: {name: db, key: password}`, has several fields.
            for entry in text.split(" #").next().unwrap_or_default().split(", ") {
                let (mut name, mut value) = entry.split_once(':').unwrap_or((entry, ""));
                while let Some((inner, rest)) = flow_map(value).and_then(|map| map.split_once(':')) {
                    parent = unquoted(name);
                    (name, value) = (inner, rest);
                }

                let name = unquoted(name);
                let value = unquoted(without_closing_brackets(value));
                if (indentation, name) == (0, "kind") {
                    kind = value;
                }
                if value.is_empty() && entry.contains(':') {
                    parents.push((indentation, name));
                }
                self.0.push(Field { kind, parent, name, value, line });
            }
        }
    }

    /// The guess that can add a maker to the `rendered` objects, or change the name of a Secret.
    pub(crate) fn guess_about_names(&self, rendered: &[Node]) -> Option<Guess> {
        // A guessed value leaves its placeholder in the name.
        let renames = |field: &Field<'_>| field.content().filter(|guess| *guess != Guess::Value);
        self.0.iter().find_map(|field| {
            if field.parent.is_empty() && field.name == "kind" && is_maker_kind(field.value) {
                let written =
                    self.0.iter().filter(|it| (it.parent, it.name, it.value) == ("", "kind", field.value));
                let printed = rendered.iter().filter(|it| it.text_at(&["kind"]) == field.value);
                return if printed.count() < written.count() { field.line.condition } else { None };
            }
            if rendered.is_empty() {
                return None;
            }
            match (field.parent, field.name) {
                ("metadata" | "target", "name") if is_maker_kind(field.kind) => renames(field),
                ("secretKeyRef" | "secretRef" | "secret", "name") | (_, "secretName") => renames(field),
                _ => None,
            }
        })
    }

    /// Whether a guess decides the keys of the template's only Secret. Several Secrets could not be told apart.
    pub(crate) fn guess_fills_secret(&self) -> bool {
        let kinds = self.0.iter().filter(|it| (it.parent, it.name, it.value) == ("", "kind", "Secret"));
        let fills = |field: &Field<'_>| match (field.kind, field.parent, field.name) {
            ("Secret", "", "data" | "stringData") => field.guess().is_some(),
            ("Secret", "data" | "stringData", _) => field.line.condition.or(field.line.name).is_some(),
            _ => false,
        };
        kinds.map(|kind| kind.line.condition).eq([None]) && self.0.iter().any(fills)
    }

    /// Gives a maker unlisted keys if a guess can give it a key that it lacks.
    pub(crate) fn mark_made_keys(&self, object: &mut Node) -> Option<Guess> {
        let kind = object.text_at(&["kind"]);
        let (path, guess) = rows_of(kind).flat_map(|row| row.key_lists).find_map(|path| {
            let list = object.field(path)?;
            let mut fields = self.0.iter().filter(|field| field.kind.is_empty() || field.kind == kind);
            Some((*path, fields.find_map(|field| adds_key(field, path.last()?, list))?))
        })?;

        *object = with_unlisted_keys(object, path);
        Some(guess)
    }

    /// Returns a copy that has [`GUESSED_KEY`] in each reference that a guess can change or remove, if there is any.
    pub(crate) fn mark_used_keys(&self, object: &Node) -> Option<(Node, Guess)> {
        let mut guess = None;
        self.with_guessed_keys(object, &mut guess).zip(guess)
    }

    fn with_guessed_keys(&self, node: &Node, found: &mut Option<Guess>) -> Option<Node> {
        let mut mark = |reference: &Node, parent: &str| {
            let key = reference.get("key")?;
            *found = Some(
                self.decides(parent, "key", reference).or_else(|| self.decides(parent, "name", reference))?,
            );
            Some(reference.with("key", key.with_text(GUESSED_KEY)))
        };

        if let Some(reference) = node.get("secretKeyRef") {
            return Some(node.with("secretKeyRef", mark(reference, "secretKeyRef")?));
        }
        if let Some(items) = node.field(&["secret", "items"]) {
            return Some(
                node.with_field(&["secret", "items"], items.with_children(|item| mark(item, "items"))?),
            );
        }
        node.with_children(|child| self.with_guessed_keys(child, found))
    }

    /// The guess behind the field `name` of `reference`. There is none if a line that needs no guess spells out its value.
    fn decides(&self, parent: &str, name: &str, reference: &Node) -> Option<Guess> {
        let value = reference.text_at(&[name]);
        let mut fields =
            self.0.iter().filter(|it| (it.parent, it.name) == (parent, name) && it.may_print(value));
        if is_unknown(value) || fields.clone().any(|field| field.guess().is_none() && field.value == value) {
            return None;
        }
        // A reference that is conditional as a whole is recognized by its key, which is spelled out more often.
        fields.find_map(|field| if name == "key" { field.guess() } else { field.content() })
    }
}

/// The guess by which `field` can add a key to `list`, the rendered value of the field `parent`.
fn adds_key(field: &Field<'_>, parent: &str, list: &Node) -> Option<Guess> {
    if field.name == parent {
        return field.content();
    }
    if field.name == "secretKey" && !list.is_map() {
        let is_listed = list.items().iter().any(|it| it.text_at(&["secretKey"]) == field.value);
        return if is_listed { None } else { field.guess() };
    }

    if field.parent != parent {
        return None;
    }

    // A guess in the value does not change the key.
    if field.name.contains(PRINTED) {
        return field.line.condition.or(field.line.name);
    }
    let is_listed = field.line.condition.is_none() || list.is_list() || list.get(field.name).is_some();
    if is_listed { None } else { field.guess() }
}

/// The text after the opening brace, if `value` is a map in flow style or a list of them.
fn flow_map(value: &str) -> Option<&str> {
    let value = value.trim_start_matches([' ', '[']);
    if value.starts_with(PRINTED) {
        return None;
    }
    value.strip_prefix('{')
}

/// Removes the brackets that end maps and lists in flow style, but not those of [`PRINTED`].
fn without_closing_brackets(mut value: &str) -> &str {
    while !value.ends_with(PRINTED)
        && let Some(rest) = value.strip_suffix(['}', ']', ' ', '\r'])
    {
        value = rest;
    }
    value
}

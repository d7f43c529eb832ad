//! From documents to Kubernetes objects: lists are taken apart, and every object says where it stands.

use std::sync::Arc;

use serde_json::{Value, json};

use super::source;
use super::yaml::{Document, Lines, MISSING_SPACE, RepeatedKey, Root, lacks_space, repeated_keys};
use crate::api::Message;
use crate::cli::text_at;

/// Where something stands in the input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Place {
    /// The file, as it was named; `-` is standard input.
    pub file: Arc<str>,
    /// Which document of the file, from 1. Items of a list have the list's.
    pub document: u32,
    /// Line in the file, from 1.
    pub line: u32,
}

impl Place {
    /// `at secret.yaml:7`, which editors and terminals follow; `on line 7` within standard input, if that is `file` too.
    pub fn relative_to(&self, file: &str) -> String {
        let Self { file: own, line, .. } = self;
        if **own == *file && file == "-" { format!("on line {line}") } else { format!("at {own}:{line}") }
    }

    /// `a.yaml:5`, or the file alone for its first line.
    pub fn file_and_line(&self) -> String {
        let name = source::display_name(&self.file);
        if self.line > 1 { format!("{}:{}", self.file, self.line) } else { name.to_owned() }
    }
}

/// One object. It may be a Secret, so it cannot be printed.
pub struct Object {
    /// Where it begins.
    pub place: Place,
    /// All of it.
    pub value: Value,
    /// Where its parts stand.
    pub lines: Lines,
    /// Keys that a map of it has several times.
    pub repeated: Vec<RepeatedKey>,
}

impl Object {
    /// `apiVersion`; empty if there is none.
    pub fn api_version(&self) -> &str {
        text_at(&self.value, "/apiVersion")
    }

    /// `kind`; empty if there is none.
    pub fn kind(&self) -> &str {
        text_at(&self.value, "/kind")
    }

    /// `metadata.name`, if there is one.
    pub fn name(&self) -> Option<&str> {
        Some(text_at(&self.value, "/metadata/name")).filter(|name| !name.is_empty())
    }

    /// `metadata.namespace`, if there is one.
    pub fn namespace(&self) -> Option<&str> {
        Some(text_at(&self.value, "/metadata/namespace")).filter(|namespace| !namespace.is_empty())
    }

    /// A part of it, if all steps of `path` exist.
    pub fn at<S: AsRef<str>>(&self, path: impl IntoIterator<Item = S>) -> Option<&Value> {
        path.into_iter().try_fold(&self.value, |value, step| match value {
            Value::Array(items) => items.get(step.as_ref().parse::<usize>().ok()?),
            value => value.get(step.as_ref()),
        })
    }

    /// Where a part of it stands.
    pub fn place_of<S: AsRef<str>>(&self, path: impl IntoIterator<Item = S>) -> Place {
        Place { line: self.lines.line_of(path), ..self.place.clone() }
    }
}

/// What one document, or an item of a list, turns out to be.
pub enum Item {
    /// An object.
    Object(Object),
    /// Some fields of an object, which kustomize adds to the rest.
    Patch(Object, Message),
    /// What Helm makes an object from.
    Template(Place, Message),
    /// Something of another tool: a list of patches, say.
    Other,
    /// A document that cannot be read. The message quotes nothing of it.
    Broken(Place, Message),
    /// A whole file or folder that cannot be read.
    UnreadableFile(Place, Message),
}

/// How deep lists of lists are followed.
const MAX_LISTS: usize = 8;

const NOT_AN_OBJECT: Message =
    Message::new("is no Kubernetes object", "those begin with apiVersion and kind");
const NO_KIND: Message =
    Message::new("objects stand in a list without a kind", "write each after a line of ---");
const LISTS_TOO_DEEP: Message =
    Message::new("lists stand in lists too many times", "take the inner ones out");
const NO_ITEMS: Message =
    Message::new("a List must have items: a list of objects, each after a dash (-)", "");
const ITEM_IS_NO_OBJECT: Message =
    Message::new("an item of this list is no object", "remove it, or fix its indentation");

/// Gives what one document of `file` holds.
pub fn items(document: Document, file: &Arc<str>, mut visit: impl FnMut(Item)) {
    let place = |line| Place { file: Arc::clone(file), document: document.number, line };
    let broken = |line, problem: Message| Item::Broken(place(line), problem);
    let Root { value, lines, repeated } = match document.root {
        Ok(root) => root,
        Err(error) => return visit(broken(error.line, error.problem)),
    };
    match &value {
        Value::Object(_) => {
            if let Some(key) = repeated.iter().find(|key| key.is_type_field) {
                return visit(broken(key.line, repeated_keys(&repeated)));
            }
            unpack(Object { place: place(lines.line), value, lines, repeated }, 0, &mut visit);
        }
        Value::Array(items) => {
            let is_object = |item: &Value| item["apiVersion"].is_string() && item["kind"].is_string();
            let has_objects = items.iter().any(is_object);
            visit(if has_objects { broken(lines.line, NO_KIND) } else { Item::Other });
        }
        Value::String(text) if lacks_space(text) => {
            visit(broken(lines.line, MISSING_SPACE));
        }
        _ => visit(broken(lines.line, NOT_AN_OBJECT)),
    }
}

/// Gives an object, or each item of a list.
fn unpack(mut object: Object, depth: usize, visit: &mut impl FnMut(Item)) {
    let (api_version, kind) = (object.api_version().to_owned(), object.kind().to_owned());
    match (kind.strip_suffix("List"), object.value.get("items")) {
        (Some(_), Some(items)) if !items.is_array() && !items.is_null() => {
            return visit(Item::Broken(object.place_of(["items"]), NO_ITEMS));
        }
        (Some(""), None) if matches!(api_version.as_str(), "" | "v1") => {
            return visit(Item::Broken(object.place, NO_ITEMS));
        }
        (Some(_), Some(_)) if depth >= MAX_LISTS => return visit(Item::Broken(object.place, LISTS_TOO_DEEP)),
        (Some(_), Some(_)) => {}
        _ => return visit(Item::Object(object)),
    }
    let items = object.value.get_mut("items").map(Value::take);
    let Some(Value::Array(items)) = items else { return };
    let mut lines = object.lines.take("items");
    let mut lines = (0..items.len()).map(|index| lines.take(&index.to_string())).peekable();
    for item in items {
        let Some(lines_of_item) = lines.next() else { return };
        let place = Place { line: lines_of_item.line, ..object.place.clone() };
        let Value::Object(mut fields) = item else {
            visit(Item::Broken(place, ITEM_IS_NO_OBJECT));
            continue;
        };
        // The items of a typed list need not say what they are.
        if kind != "List" && !fields.contains_key("kind") {
            fields.insert("apiVersion".to_owned(), json!(api_version));
            fields.insert("kind".to_owned(), json!(kind.trim_end_matches("List")));
        }
        let next = lines.peek().map_or(u32::MAX, |next| next.line);
        let is_own = |key: &&RepeatedKey| (place.line..=next).contains(&key.line);
        let repeated = object.repeated.iter().filter(is_own).copied().collect();
        let value = Value::Object(fields);
        unpack(Object { place, value, lines: lines_of_item, repeated }, depth + 1, visit);
    }
}

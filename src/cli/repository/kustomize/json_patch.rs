//! Applies JSON patches (RFC 6902) to YAML nodes, so that each value keeps its file and line.
//!
//! This follows kustomize where it departs from the RFC: `replace` may set a field that does not exist, a negative index
//! counts from the end, and `/metadata/annotations` always exists.

use super::build::{Steps, Stop, check_size};
use crate::api::Message;
use crate::cli::budget;
use crate::cli::input::yaml::Node;

const NO_PATH: Message =
    Message::new("the path of this JSON patch operation does not exist in the target object", "");
const TEST_FAILED: Message = Message::new("this test operation fails", "");
const INVALID: Message = Message::new(
    "a JSON patch operation needs a valid op, such as add or replace, and a path that begins with /",
    "",
);

const ANNOTATIONS: [&str; 2] = ["metadata", "annotations"];

/// The result of applying a JSON patch: the patched object, or else the operation that failed and an error message.
pub(crate) type Patched<'a> = Result<Node, (&'a Node, Message)>;

pub(crate) fn apply<'a>(
    object: &Node,
    operations: &'a [Node],
    steps: &mut Steps,
) -> Result<Patched<'a>, Stop> {
    let mut object = object.clone();
    if object.field(&ANNOTATIONS).is_none_or(Node::is_null) {
        object = object.with_field(&ANNOTATIONS, object.nearest(["metadata"]).with_entries([]));
    }

    for operation in operations {
        let mut editor = Editor { copied: 1 };
        object = match editor.operate(&object, operation) {
            Ok(object) => object,
            Err(message) => return Ok(Err((operation, message))),
        };
        steps.spend(editor.copied, operation)?;
        check_size(&object, operation)?;
    }

    if object.entries_at(&ANNOTATIONS).is_empty()
        && let Some(metadata) = object.get("metadata")
    {
        object = object.with("metadata", metadata.without("annotations"));
    }
    Ok(Ok(object))
}

enum Change {
    Add(Node),
    Replace(Node),
    Remove,
}

struct Editor {
    /// The number of values copied or compared, which is charged against the build's work limit.
    copied: usize,
}

impl Editor {
    fn operate(&mut self, object: &Node, operation: &Node) -> Result<Node, Message> {
        let path = pointer(operation.text_at(&["path"]))?;
        let value = || {
            operation.get("value").cloned().unwrap_or_else(|| operation.with_value(serde_json::Value::Null))
        };

        match operation.text_at(&["op"]) {
            "add" => self.edit(object, &path, Change::Add(value())),
            "replace" => self.edit(object, &path, Change::Replace(value())),
            "remove" => self.edit(object, &path, Change::Remove),
            "test" => {
                let found = lookup(object, &path);
                let wanted = value();
                self.copied += wanted.weight() / 64;
                let is_equal = found.map_or(wanted.is_null(), |found| *found == wanted);
                if is_equal { Ok(object.clone()) } else { Err(TEST_FAILED) }
            }
            name @ ("copy" | "move") => {
                let from = pointer(operation.text_at(&["from"]))?;
                let value = lookup(object, &from).ok_or(NO_PATH)?.clone();
                if name == "copy" {
                    budget::spend_on_excess(value.weight())?;
                }
                let object =
                    if name == "move" { self.edit(object, &from, Change::Remove)? } else { object.clone() };
                self.edit(&object, &path, Change::Add(value))
            }
            _ => Err(INVALID),
        }
    }

    fn edit(&mut self, node: &Node, path: &[String], change: Change) -> Result<Node, Message> {
        let Some((step, rest)) = path.split_first() else {
            return if let Change::Replace(value) = change { Ok(value) } else { Err(INVALID) };
        };

        let change = if rest.is_empty() {
            change
        } else {
            Change::Replace(self.edit(child(node, step).ok_or(NO_PATH)?, rest, change)?)
        };
        self.copied += node.entries().len() + node.items().len();

        if node.is_map() {
            return match change {
                Change::Add(value) | Change::Replace(value) => Ok(node.with(step, value)),
                Change::Remove => node.get(step).map(|_| node.without(step)).ok_or(NO_PATH),
            };
        }
        if !node.is_list() {
            return Err(NO_PATH);
        }

        let mut items = node.items().to_vec();
        let length = items.len();
        match change {
            Change::Add(value) if step == "-" => items.push(value),
            Change::Add(value) => items.insert(index(step, length + 1).ok_or(NO_PATH)?, value),
            Change::Replace(value) => {
                *index(step, length).and_then(|at| items.get_mut(at)).ok_or(NO_PATH)? = value;
            }
            Change::Remove => drop(items.remove(index(step, length).ok_or(NO_PATH)?)),
        }
        Ok(node.with_items(items))
    }
}

/// Splits a JSON pointer into unescaped segments. Like kustomize, this ignores any text before the first slash.
fn pointer(text: &str) -> Result<Vec<String>, Message> {
    if !text.is_empty() && !text.contains('/') {
        return Err(INVALID);
    }
    Ok(text.split('/').skip(1).map(|step| step.replace("~1", "/").replace("~0", "~")).collect())
}

/// Parses a list index. A negative index counts from the end. Returns `None` if the index is invalid or out of range.
fn index(step: &str, length: usize) -> Option<usize> {
    let index = match step.strip_prefix('-') {
        Some(from_end) => length.checked_sub(from_end.parse().ok()?)?,
        None => step.parse().ok()?,
    };
    (index < length).then_some(index)
}

fn child<'a>(node: &'a Node, step: &str) -> Option<&'a Node> {
    if node.is_list() { node.items().get(index(step, node.items().len())?) } else { node.get(step) }
}

fn lookup<'a>(node: &'a Node, path: &[String]) -> Option<&'a Node> {
    path.iter().try_fold(node, |node, step| child(node, step))
}

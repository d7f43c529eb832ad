//! Reads YAML and JSON text into documents, the way the API server's tools read them.
//!
//! - Each document becomes a JSON value, with the line of every part of it. One that cannot be read does not hide the
//!   next.
//! - Scalars are read as in YAML 1.1, see `resolve`: `yes` and `on` are booleans.
//! - Anchors, aliases and merge keys are followed within one document, up to a limit that no honest document meets.
//! - No text of a document is in any message, and a [`Document`] cannot be printed: it may hold a Secret.

mod compose;
mod node;
mod problem;
mod resolve;

use std::sync::Arc;

use serde::de::IgnoredAny;
use serde_json::Value;

use crate::api::Message;

pub(crate) use compose::{MAX_DEPTH, Tree};
pub(crate) use node::Entry;
pub use node::Node;
use node::Origin;
pub(crate) use problem::TEMPLATE;
pub use problem::{
    MISSING_SPACE, RepeatedKey, Unreadable, lacks_space, lookalike, lookalike_before, repeated_keys,
};

/// Where the parts of a value were written.
pub type Lines = Node;

/// One document of a text.
pub struct Document {
    /// Which one, from 1; empty documents count.
    pub number: u32,
    /// Its root, or why it cannot be read.
    pub root: Result<Root, Unreadable>,
}

/// What a document holds.
pub struct Root {
    /// Its value. For duplicate keys the last one wins, as in kubectl.
    pub value: Value,
    /// The positions of its fields.
    pub lines: Lines,
    /// Duplicate keys in its maps.
    pub repeated: Vec<RepeatedKey>,
}

/// The documents of a text, read one by one. Empty ones are left out, but counted in `number`.
pub fn documents(text: &str) -> impl Iterator<Item = Document> {
    let root = |Tree { node, repeated }| Root { value: node.to_value(), lines: node, repeated };
    trees(text, None).map(move |(number, tree)| Document { number, root: tree.map(root) })
}

/// The documents of a text as trees, each with its number. Their nodes remember `file`.
pub(crate) fn trees(
    text: &str,
    file: Option<Arc<str>>,
) -> impl Iterator<Item = (u32, Result<Tree, Unreadable>)> {
    let mut document = 0;
    let mut origin = move || {
        document += 1;
        file.clone().map(|file| Arc::new(Origin { file, document }))
    };
    let trees: Box<dyn Iterator<Item = Result<Tree, Unreadable>>> = match json_values(text) {
        Some(Ok(values)) => {
            Box::new(values.into_iter().map(move |(line, value)| json(line, value, origin())))
        }
        Some(Err(error)) => Box::new(std::iter::once(Err(error))),
        None => match hidden_separator(text) {
            Some(error) => Box::new(std::iter::once(Err(error))),
            None => Box::new(compose::trees(text, 1, origin)),
        },
    };
    (1..).zip(trees).filter(|(_, tree)| !tree.as_ref().is_ok_and(|tree| tree.node.is_null()))
}

/// The warning about a text that only some releases of kubectl read.
pub fn portability_warning(text: &str) -> Option<Message> {
    (text.trim_start().starts_with('{') && json_values(text).is_none()).then_some(problem::YAML_LIKE_JSON)
}

/// Finds a `---` after a lone CR. It ends a document in YAML, but kubectl splits its input only after LF.
fn hidden_separator(text: &str) -> Option<Unreadable> {
    let is_separator = |(start, found): &(usize, &str)| {
        text.as_bytes().get(start + found.len()).is_some_and(u8::is_ascii_whitespace)
    };
    let (start, _) = text.match_indices("\r---").find(is_separator)?;
    Some(Unreadable { line: 1 + line_breaks(text.get(..=start)?), problem: problem::CARRIAGE_RETURN })
}

/// The JSON values of a text, each with its line; none when the text is YAML. JSON with a typical mistake is an error,
/// although it may be valid YAML: comments, for example, would become a part of keys and values.
fn json_values(text: &str) -> Option<Result<Vec<(u32, &str)>, Unreadable>> {
    if !text.trim_start().starts_with(['{', '[']) {
        return None;
    }
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
    let (mut parts, mut line, mut start) = (Vec::new(), 1, 0);
    while let Some(value) = values.next() {
        if let Err(error) = value {
            return json_mistake(text, &error, parts.len()).map(Err);
        }
        let part = text.get(start..values.byte_offset())?;
        let value = part.trim_start();
        line += line_breaks(part.strip_suffix(value)?);
        parts.push((line, value));
        line += line_breaks(value);
        start = values.byte_offset();
    }
    Some(Ok(parts))
}

/// Recognizes typical JSON mistakes. `complete` is the number of values parsed before `error`.
fn json_mistake(text: &str, error: &serde_json::Error, complete: usize) -> Option<Unreadable> {
    let line_start: usize =
        text.split_inclusive('\n').take(error.line().saturating_sub(1)).map(str::len).sum();
    let (before, rest) = text.split_at_checked(line_start + error.column().saturating_sub(1))?;
    let (before, problem) = if rest.starts_with("//") || rest.starts_with("/*") {
        (before, problem::COMMENT)
    } else if rest.starts_with(['}', ']']) && before.trim_end().ends_with(',') {
        (before.trim_end(), problem::TRAILING_COMMA)
    } else if complete > 1 {
        (before, problem::NOT_JSON)
    } else {
        return None;
    };
    Some(Unreadable { line: 1 + line_breaks(before), problem })
}

/// Parses JSON as YAML to get line numbers. JSON allows longer keys and more characters than YAML; in those cases only
/// the first line is known.
fn json(line: u32, text: &str, origin: Option<Arc<Origin>>) -> Result<Tree, Unreadable> {
    let read = compose::trees(text, line, || origin.clone()).next();
    read.unwrap_or(Err(Unreadable { line, problem: problem::SYNTAX })).or_else(|error| {
        let value =
            serde_json::from_str(text).ok().filter(|_| error.problem != problem::DEPTH).ok_or(error)?;
        Ok(Tree { node: Node::written(origin, line, 0).with_value(value), repeated: Vec::new() })
    })
}

/// Counts line breaks. A lone carriage return counts too, as in YAML and in editors.
pub fn line_breaks(text: &str) -> u32 {
    let ends = text.matches(['\n', '\r']).count() - text.matches("\r\n").count();
    u32::try_from(ends).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests;

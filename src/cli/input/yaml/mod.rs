//! Reads YAML and JSON text into documents, the way the API server's tools read them.
//!
//! - Each document becomes a JSON value, with the line of every part of it. One that cannot be read does not hide the
//!   next.
//! - Scalars are read as in YAML 1.1, see `resolve`: `yes` and `on` are booleans.
//! - Anchors, aliases and merge keys are followed within one document, up to a limit that no honest document meets.
//! - No text of a document is in any message, and a [`Document`] cannot be printed: it may hold a Secret.

mod compose;
mod lines;
mod problem;
mod resolve;

use serde::de::IgnoredAny;
use serde_json::Value;

pub use lines::Lines;
pub use problem::{
    MISSING_SPACE, RepeatedKey, Unreadable, lacks_space, lookalike, lookalike_before, repeated_keys,
};

/// One document of a text.
pub struct Document {
    /// Which one, from 1; empty documents count.
    pub number: u32,
    /// Its root, or why it cannot be read.
    pub root: Result<Root, Unreadable>,
}

/// What a document holds.
pub struct Root {
    /// Its value. Of a key that a map has several times the last one counts, as for kubectl.
    pub value: Value,
    /// Where everything in it stands.
    pub lines: Lines,
    /// The keys that a map has several times.
    pub repeated: Vec<RepeatedKey>,
}

/// The documents of a text, read one by one. Empty ones are left out, but counted in `number`.
pub fn documents(text: &str) -> impl Iterator<Item = Document> {
    let roots: Box<dyn Iterator<Item = Result<Root, Unreadable>>> = match json_values(text) {
        Some(Ok(values)) => Box::new(values.into_iter().map(|(line, value)| json(line, value))),
        Some(Err(error)) => Box::new(std::iter::once(Err(error))),
        None => Box::new(compose::roots(text, 1)),
    };
    let is_empty = |root: &Result<Root, _>| root.as_ref().is_ok_and(|root| root.value.is_null());
    (1..).zip(roots).filter(move |(_, root)| !is_empty(root)).map(|(number, root)| Document { number, root })
}

/// The JSON values of a text, each with its line; none when the text is anything but JSON. With comments it is nothing: as
/// YAML they would become a part of keys and values.
fn json_values(text: &str) -> Option<Result<Vec<(u32, &str)>, Unreadable>> {
    if !text.trim_start().starts_with(['{', '[']) {
        return None;
    }
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
    let (mut parts, mut line, mut start) = (Vec::new(), 1, 0);
    while let Some(value) = values.next() {
        if let Err(error) = value {
            let place = text.lines().nth(error.line() - 1)?.get(error.column() - 1..)?;
            let is_comment = place.starts_with("//") || place.starts_with("/*");
            let line = u32::try_from(error.line()).ok()?;
            return is_comment.then_some(Err(Unreadable { line, problem: problem::COMMENT }));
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

/// JSON is read as YAML, for its lines. It may have longer keys than YAML, and other characters: then only the line on
/// which it begins is known.
fn json(line: u32, text: &str) -> Result<Root, Unreadable> {
    let read =
        compose::roots(text, line).next().unwrap_or(Err(Unreadable { line, problem: problem::SYNTAX }));
    match (read, serde_json::from_str(text)) {
        (Err(error), Ok(value)) if error.problem != problem::DEPTH => {
            Ok(Root { value, lines: Lines::at(line), repeated: Vec::new() })
        }
        (read, _) => read,
    }
}

/// How many lines end in a text. As for YAML, and the editors that people read it in, a carriage return ends one too.
pub fn line_breaks(text: &str) -> u32 {
    let ends = text.matches(['\n', '\r']).count() - text.matches("\r\n").count();
    u32::try_from(ends).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests;

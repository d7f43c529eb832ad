//! From the parser's events to the value of a document: anchors, merge keys, repeated keys, limits.

use std::collections::{HashMap, HashSet};

use granit_parser::{Event, Options, Parser, ScalarStyle, Span, StrInput, StructureStyle};
use serde_json::{Map, Value};

use super::Root;
use super::lines::Lines;
use super::problem::{self, RepeatedKey, Unreadable};
use super::resolve;
use crate::api::Message;

/// How deep lists and maps may nest. Kubernetes objects stay below a hundred levels; the largest are other people's
/// CustomResourceDefinitions.
const MAX_DEPTH: usize = 200;
/// How much a document may grow through aliases: bytes of text, and [`NODE_WEIGHT`] for every value. A small document
/// that unfolds to gigabytes is refused long before.
const MAX_ALIAS_WEIGHT: usize = 16 << 20;
/// What one value counts for, whatever it holds.
const NODE_WEIGHT: usize = 64;

type Found<'a> = (Event<'a>, Span);

/// A value and its lines.
type Node = (Value, Lines);

/// The documents of a YAML text that begins on `first_line` of its file.
pub(super) fn roots(text: &str, first_line: u32) -> impl Iterator<Item = Result<Root, Unreadable>> {
    let mut options = Options::default();
    options.set_emit_comments(false);
    let mut remaining = Some(Parser::new_from_str_with_options(text, options));
    std::iter::from_fn(move || {
        let parser = remaining.as_mut()?;
        let root = loop {
            match parser.next_event()? {
                Ok((Event::DocumentStart(..), _)) => {
                    let (anchors, repeated) = (HashMap::new(), Vec::new());
                    break Composer { parser, text, first_line, anchors, alias_weight: 0, repeated }.root();
                }
                Ok((Event::StreamEnd, _)) => return None,
                Ok(_) => {}
                Err(error) => break Err(Unreadable::scan(&error, text, first_line)),
            }
        };
        // What is left of a broken document is skipped up to the next `---`.
        if root.is_err() && !matches!(parser.proceed_next_document(), Ok(true)) {
            remaining = None;
        }
        Some(root.map_err(|error| error.explained(text, first_line)))
    })
}

/// Reads the values of one document.
struct Composer<'p, 'a> {
    parser: &'p mut Parser<'a, StrInput<'a>>,
    text: &'a str,
    /// The document may be a part of its file.
    first_line: u32,
    anchors: HashMap<usize, Node>,
    alias_weight: usize,
    repeated: Vec<RepeatedKey>,
}

impl<'a> Composer<'_, 'a> {
    /// The root of the document whose start was just read, and the end of that document.
    fn root(mut self) -> Result<Root, Unreadable> {
        let first = self.next()?;
        let (value, lines) = self.node(first, 0)?;
        match self.next()? {
            (Event::DocumentEnd, _) => Ok(Root { value, lines, repeated: self.repeated }),
            (_, span) => Err(self.at(&span, problem::SYNTAX)),
        }
    }

    fn next(&mut self) -> Result<Found<'a>, Unreadable> {
        match self.parser.next_event() {
            Some(Ok(found)) => Ok(found),
            Some(Err(error)) => Err(Unreadable::scan(&error, self.text, self.first_line)),
            None => Err(Unreadable { line: self.first_line, problem: problem::SYNTAX }),
        }
    }

    fn line(&self, span: &Span) -> u32 {
        line_of(span.start.line(), self.first_line)
    }

    fn at(&self, span: &Span, problem: Message) -> Unreadable {
        Unreadable { line: self.line(span), problem }
    }

    fn node(&mut self, (event, span): Found<'a>, depth: usize) -> Result<Node, Unreadable> {
        if depth > MAX_DEPTH {
            return Err(self.at(&span, problem::DEPTH));
        }
        let mut lines = Lines::at(self.line(&span));
        let (value, anchor) = match event {
            Event::Scalar(text, style, anchor, tag) => {
                let value = resolve::resolve(&text, style, tag.as_deref());
                (value.map_err(|problem| self.at(&span, problem))?, anchor)
            }
            Event::SequenceStart(_, anchor, _) => (self.list(&mut lines, depth)?, anchor),
            Event::MappingStart(StructureStyle::Block, ..) if self.follows_tab(&span) => {
                return Err(self.at(&span, problem::TAB));
            }
            Event::MappingStart(_, anchor, _) => (self.map(&mut lines, depth)?, anchor),
            Event::Alias(id) => return self.alias(id, &span, depth),
            _ => return Err(self.at(&span, problem::SYNTAX)),
        };
        let node = (value, lines);
        if anchor != 0 {
            self.keep(anchor, &node, &span)?;
        }
        Ok(node)
    }

    /// Whether only white space with a tab stands before a value on its line. The parser lets that pass at the top
    /// level; kubectl's does not.
    fn follows_tab(&self, span: &Span) -> bool {
        let before = span.start.byte_offset().and_then(|offset| self.text.get(..offset)).unwrap_or_default();
        let indentation = before.rsplit('\n').next().unwrap_or_default();
        indentation.contains('\t') && indentation.trim().is_empty()
    }

    fn list(&mut self, lines: &mut Lines, depth: usize) -> Result<Value, Unreadable> {
        let mut items = Vec::new();
        loop {
            match self.next()? {
                (Event::SequenceEnd, _) => return Ok(Value::Array(items)),
                found => {
                    let line = self.line(&found.1);
                    let (item, below) = self.node(found, depth + 1)?;
                    lines.set(&items.len().to_string(), line, below);
                    items.push(item);
                }
            }
        }
    }

    fn map(&mut self, lines: &mut Lines, depth: usize) -> Result<Value, Unreadable> {
        let mut fields = Map::new();
        // Keys that came with a merge, and may be written again.
        let mut merged = HashSet::new();
        loop {
            let (event, span) = match self.next()? {
                (Event::MappingEnd, _) => return Ok(Value::Object(fields)),
                found => found,
            };
            let Event::Scalar(text, style, anchor, tag) = event else {
                return Err(self.at(&span, problem::KEY));
            };
            let plain = style == ScalarStyle::Plain;
            let line = self.line(&span);
            if plain && tag.is_none() && text == "<<" {
                let found = self.next()?;
                let source = self.node(found, depth + 1)?;
                for (key, (value, below)) in merge(source).ok_or_else(|| self.at(&span, problem::MERGE))? {
                    lines.set(&key, below.line, below);
                    fields.insert(key.clone(), value);
                    merged.insert(key);
                }
                continue;
            }
            let key =
                resolve::key(&text, style, tag.as_deref()).ok_or_else(|| self.at(&span, problem::KEY))?;
            if let Some(lookalike) = problem::lookalike_before(&key).filter(|_| plain) {
                return Err(self.at(&span, lookalike));
            }
            if anchor != 0 {
                self.keep(anchor, &(Value::String(key.clone()), Lines::at(line)), &span)?;
            }
            let found = self.next()?;
            let (value, below) = self.node(found, depth + 1)?;
            if fields.contains_key(&key) && !merged.remove(&key) {
                self.repeated.push(RepeatedKey {
                    first: lines.line_of([&key]),
                    line,
                    is_type_field: depth == 0 && matches!(key.as_str(), "apiVersion" | "kind"),
                });
            }
            lines.set(&key, line, below);
            fields.insert(key, value);
        }
    }

    fn alias(&mut self, id: usize, span: &Span, depth: usize) -> Result<Node, Unreadable> {
        let node = self.anchors.get(&id).cloned().ok_or_else(|| self.at(span, problem::ALIAS))?;
        let (weight, inner) = measure(&node.0);
        self.grow(weight, span)?;
        if depth + inner > MAX_DEPTH { Err(self.at(span, problem::DEPTH)) } else { Ok(node) }
    }

    fn keep(&mut self, anchor: usize, node: &Node, span: &Span) -> Result<(), Unreadable> {
        let (weight, _) = measure(&node.0);
        self.grow(weight, span)?;
        self.anchors.insert(anchor, node.clone());
        Ok(())
    }

    fn grow(&mut self, weight: usize, span: &Span) -> Result<(), Unreadable> {
        self.alias_weight = self.alias_weight.saturating_add(weight);
        if self.alias_weight > MAX_ALIAS_WEIGHT { Err(self.at(span, problem::ALIASES)) } else { Ok(()) }
    }
}

/// `<<: *other`: the entries of another map, which later ones of this map may replace. Like kubectl's reader, and unlike
/// YAML's own text, an entry that was written before the `<<` is replaced too. Of several maps the first counts.
fn merge((value, mut lines): Node) -> Option<Vec<(String, Node)>> {
    match value {
        Value::Object(fields) => {
            let entries = fields.into_iter().map(|(key, value)| {
                let below = lines.take(&key);
                (key, (value, below))
            });
            Some(entries.collect())
        }
        Value::Array(maps) if maps.iter().all(Value::is_object) => {
            let maps = maps.into_iter().enumerate().rev();
            let entries = maps.filter_map(|(index, map)| merge((map, lines.take(&index.to_string()))));
            Some(entries.flatten().collect())
        }
        _ => None,
    }
}

/// The parser's line (from 1) as a line of the file.
pub(super) fn line_of(line: usize, first_line: u32) -> u32 {
    u32::try_from(line.max(1) - 1).unwrap_or(u32::MAX).saturating_add(first_line)
}

/// Weight and depth of a value.
fn measure(value: &Value) -> (usize, usize) {
    let (bytes, below): (usize, Vec<_>) = match value {
        Value::String(text) => (text.len(), Vec::new()),
        Value::Array(items) => (0, items.iter().map(measure).collect()),
        Value::Object(fields) => {
            (fields.keys().map(String::len).sum(), fields.values().map(measure).collect())
        }
        _ => (0, Vec::new()),
    };
    let weight = bytes + below.iter().map(|(weight, _)| weight).sum::<usize>();
    (weight + NODE_WEIGHT, below.iter().map(|(_, depth)| depth + 1).max().unwrap_or_default())
}

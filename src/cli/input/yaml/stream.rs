//! Splits a YAML text at its `---` lines and parses each section by itself, as kubectl does. So the work of correcting or
//! explaining an error depends on the size of its document, not of the file.

use std::borrow::Cow;
use std::collections::HashSet;
use std::sync::Arc;

use super::compose::{Composer, Tree, parser_of};
use super::node::{Node, Origin};
use super::problem::{self, Unreadable, line_breaks};
use super::resolve::Dialect;
use super::{lenient, strict};
use crate::cli::budget;

/// Reads the sections of one text, in order.
pub(super) struct Reader {
    file: Option<Arc<str>>,
    dialect: Dialect,
    /// Whether to refuse valid YAML that neither kubectl nor kustomize can parse. Kustomize accepts a little more, and Flux
    /// uses it even for plain files.
    is_strict: bool,
    /// The number of documents read so far.
    documents: u32,
    /// The strings that the documents share.
    texts: HashSet<Arc<str>>,
}

impl Reader {
    pub(crate) fn new(file: Option<Arc<str>>, dialect: Dialect, is_strict: bool) -> Self {
        Self { file, dialect, is_strict, documents: 0, texts: HashSet::new() }
    }

    /// Parses a section that starts on `line` of its file. A section of comments has no document, and one with `...` lines
    /// may have several.
    pub(crate) fn yaml(&mut self, line: u32, section: &str) -> Vec<Result<Tree, Unreadable>> {
        let before = self.documents;
        let mut section = Cow::Borrowed(section);
        let mut trees = self.parse(line, &section);
        if matches!(trees.last(), Some(Err(error)) if lenient::may_correct(error))
            && let Some(corrected) = lenient::corrected(&section)
        {
            self.documents = before;
            section = Cow::Owned(corrected);
            trees = self.parse(line, &section);
        }

        if let Some(Err(error)) = trees.last_mut() {
            *error = error.clone().explained(&section, line);
        } else if self.is_strict
            && let Some(error) = strict::first_error(&section, line, Dialect::Kustomize)
        {
            self.documents = before + 1;
            return vec![Err(error)];
        }
        trees
    }

    /// Parses the documents of a section, up to its first error.
    fn parse(&mut self, line: u32, section: &str) -> Vec<Result<Tree, Unreadable>> {
        let parser = &mut parser_of(section);
        let mut trees = Vec::new();
        while !matches!(trees.last(), Some(Err(_))) {
            let origin = self.origin();
            let composer = Composer::new(parser, section, line, self.dialect, origin, &mut self.texts);
            let Some(tree) = composer.document() else { break };
            self.documents += 1;
            trees.push(tree);
        }
        trees
    }

    /// Parses one JSON value with the YAML parser, to get line numbers. Falls back to the JSON parser if the YAML parser
    /// fails, for example on a very long key. All fields then get the value's first line.
    pub(crate) fn json(&mut self, line: u32, text: &str) -> Result<Tree, Unreadable> {
        let origin = self.origin();
        self.documents += 1;
        let parser = &mut parser_of(text);
        let read =
            Composer::new(parser, text, line, self.dialect, origin.clone(), &mut self.texts).document();
        read.unwrap_or(Err(Unreadable::new(line, problem::SYNTAX))).or_else(|error| {
            if error.kind == problem::UnreadableKind::Limit || budget::is_exhausted() {
                return Err(error);
            }
            let value = serde_json::from_str(text).map_err(|_| error)?;
            Ok(Tree { node: Node::written(origin, line, 0).with_value(value), repeated: Vec::new() })
        })
    }

    /// The origin of the next document.
    fn origin(&self) -> Option<Arc<Origin>> {
        self.file.clone().map(|file| Arc::new(Origin { file, document: self.documents + 1 }))
    }
}

/// Splits `text` before each `---` line, or before the directives above that line. Gives each section with its first line.
pub(super) fn sections(mut text: &str) -> impl Iterator<Item = (u32, &str)> {
    let mut next_line = 1;
    std::iter::from_fn(move || {
        if text.is_empty() {
            return None;
        }
        let (section, rest) = text.split_at_checked(section_length(text))?;
        let line = next_line;
        text = rest;
        next_line += line_breaks(section);
        Some((line, section))
    })
}

fn section_length(text: &str) -> usize {
    let mut length = 0;
    let mut follows_directive = false;
    for line in text.split_inclusive('\n') {
        let is_directive = line.starts_with("%YAML ") || line.starts_with("%TAG ");
        if is_directive || is_separator(line) {
            if length > 0 && !follows_directive {
                break;
            }
            follows_directive = is_directive;
        }
        length += line.len();
    }
    length
}

/// Whether `line` begins a new document.
pub(crate) fn is_separator(line: &str) -> bool {
    line.strip_prefix("---").is_some_and(|rest| rest.is_empty() || rest.starts_with([' ', '\t', '\r', '\n']))
}

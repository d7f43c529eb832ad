//! Finds what YAML allows but Go's YAML libraries refuse, so that no file passes here and then fails in kubectl. `lenient`
//! handles the opposite case.

use std::ops::Range;

use granit_parser::{ScalarStyle, Scanner, StrInput, TokenType};

use super::compose::options;
use super::problem::{self, Unreadable, line_breaks};
use super::resolve::Dialect;

/// Checks a valid document that starts on `first_line` of its file.
pub(super) fn first_error(text: &str, first_line: u32, dialect: Dialect) -> Option<Unreadable> {
    // Most documents need no second scan.
    if !["\t", "?", " :", "[:", "{:", ",:"].iter().any(|mark| text.contains(mark)) {
        return None;
    }

    let error = |offset: usize, problem| {
        Some(Unreadable::new(first_line + line_breaks(text.get(..offset)?), problem))
    };

    let mut block_columns = Vec::new();
    let mut flow_depth = 0_usize;
    let mut gap = Gap::default();
    for token in Scanner::with_options(StrInput::new(text), options()) {
        let (span, kind) = token.ok()?.into_parts();
        let Range { start, end } = span.byte_range()?;

        let mut plain_indentation = None;
        match &kind {
            TokenType::BlockMappingStart { .. } | TokenType::BlockSequenceStart { .. } => {
                block_columns.push(span.start.col());
                continue;
            }
            TokenType::BlockEnd { .. } => {
                block_columns.pop();
                continue;
            }
            TokenType::FlowMappingStart { .. } | TokenType::FlowSequenceStart { .. } => flow_depth += 1,
            TokenType::FlowMappingEnd { .. } | TokenType::FlowSequenceEnd { .. } => {
                flow_depth = flow_depth.saturating_sub(1);
            }
            TokenType::Scalar { style: ScalarStyle::Plain { .. }, value, .. } => {
                if flow_depth > 0 && (value.contains('?') || value.starts_with(':')) {
                    return error(start, problem::INDICATOR);
                }

                let indentation = block_columns.last().map_or(0, |column| column + 1);
                let is_too_early =
                    |at: &usize| before_tab(text, *at).is_some_and(|it| it.len() < indentation);
                if let Some(tab) = (start..end).find(is_too_early) {
                    return error(tab, problem::STRAY_TAB);
                }
                plain_indentation = Some(indentation);
            }
            TokenType::Scalar {
                style: ScalarStyle::Literal { .. } | ScalarStyle::Folded { .. },
                value,
                ..
            } => {
                // Without a number in its header, the first line determines the block's indentation.
                let header = text.get(gap.start..start).unwrap_or_default();
                if value.trim_start_matches('\n').starts_with('\t') && !header.contains(char::is_numeric) {
                    return error(start, problem::STRAY_TAB);
                }
            }
            TokenType::Scalar { .. } => {}
            _ => continue,
        }

        if let Some(tab) = gap.refused_tab(text, start, dialect) {
            return error(tab, problem::STRAY_TAB);
        }
        gap = Gap { start: end, plain_indentation, is_in_flow: flow_depth > 0 };
    }

    error(gap.refused_tab(text, text.len(), dialect)?, problem::STRAY_TAB)
}

/// The text between two scalars or brackets: white space, comments, and indicators such as `-` and `:`.
#[derive(Default)]
struct Gap {
    start: usize,
    /// After a plain scalar, the indentation of a line that would continue it. Go skips tabs from that column on.
    plain_indentation: Option<usize>,
    is_in_flow: bool,
}

impl Gap {
    /// The offset of the first tab that Go takes for indentation, if the gap ends at `end`.
    fn refused_tab(&self, text: &str, end: usize, dialect: Dialect) -> Option<usize> {
        let gap = text.get(self.start..end)?;
        let blank_length = gap.len() - gap.trim_start().len();
        let first_comment = gap.find('#').unwrap_or(gap.len());
        let last_comment = gap.rfind('#').unwrap_or(0);

        let is_refused = |at: &usize| {
            let Some(before) = before_tab(text, self.start + at) else { return false };
            if *at < blank_length
                && let Some(indentation) = self.plain_indentation
            {
                return before.len() < indentation;
            }
            // Kustomize's newer library reads successive comments as one, with the white space between them.
            let is_in_comment = dialect == Dialect::Kustomize && (first_comment..last_comment).contains(at);
            !self.is_in_flow && !is_in_comment
        };

        (0..gap.len()).find(is_refused).map(|at| self.start + at)
    }
}

/// If a tab is at `offset`, and its line has only spaces and the dashes of list items before it, returns those.
fn before_tab(text: &str, offset: usize) -> Option<&str> {
    if text.as_bytes().get(offset) != Some(&b'\t') {
        return None;
    }
    let above = text.get(..offset)?.trim_end_matches([' ', '-']);
    let before = text.get(above.len()..offset)?;
    let is_line_start = above.is_empty() || above.ends_with(['\n', '\r']);
    (is_line_start && !before.contains("--")).then_some(before)
}

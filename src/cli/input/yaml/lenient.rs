//! Rewrites what Go's YAML libraries accept although YAML forbids it, so that the parser reads what kubectl, kustomize and
//! Helm read. Every line keeps its number.

use granit_parser::{ErrorKind, Parser, ScanError};

/// The document is parsed again after each correction, so their number is limited.
const MAX_CORRECTIONS: usize = 100;
const MAX_BYTES: usize = 2 << 20;

/// Corrects the document around the 0-based `line` of `text`. Returns its first line and its text, or `None` if there is
/// nothing to correct, or too much.
pub fn corrected_document(text: &str, line: u32) -> Option<(u32, String)> {
    let (first_line, document) = document_around(text, line).filter(|(_, it)| it.len() <= MAX_BYTES)?;
    let mut document = correct_first_error(document)?;
    for _ in 0..MAX_CORRECTIONS {
        match correct_first_error(&document) {
            Some(corrected) => document = corrected,
            None => return Some((first_line, document)),
        }
    }
    None
}

fn document_around(text: &str, wanted: u32) -> Option<(u32, &str)> {
    let mut first_line = 0;
    let mut range = 0..0;
    for (line, number) in text.split_inclusive('\n').zip(0..) {
        if line.strip_prefix("---").is_some_and(|rest| rest.chars().next().is_none_or(char::is_whitespace)) {
            if number > wanted {
                break;
            }
            first_line = number;
            range.start = range.end;
        }
        range.end += line.len();
    }
    Some((first_line, text.get(range)?))
}

fn correct_first_error(text: &str) -> Option<String> {
    let error = first_error(text)?;
    let (before, rest) = text.split_at_checked(error.marker().byte_offset()?)?;
    let rest = match error.kind() {
        // "text"# comment
        ErrorKind::CommentNotSeparated => format!(" #{}", rest.strip_prefix('#')?),
        // [cat, -]
        ErrorKind::PlainScalarStartsWithDashFlowIndicator => format!("'-'{}", rest.strip_prefix('-')?),
        // "it\'s"
        ErrorKind::UnknownQuotedScalarEscape => without_escaped_apostrophes(rest)?,
        _ => return None,
    };
    Some(before.to_owned() + &rest)
}

fn first_error(text: &str) -> Option<ScanError> {
    Parser::new_from_str(text).find_map(Result::err)
}

/// Replaces each `\'` in the quoted string at the start of `text`. Returns `None` if there is none.
fn without_escaped_apostrophes(text: &str) -> Option<String> {
    let mut result = String::from('"');
    let mut letters = text.strip_prefix('"')?.chars();
    loop {
        match letters.next()? {
            '"' => break,
            '\\' => match letters.next()? {
                '\'' => result.push('\''),
                other => result.extend(['\\', other]),
            },
            other => result.push(other),
        }
    }
    result.extend(["\"", letters.as_str()]);
    (result.len() < text.len()).then_some(result)
}

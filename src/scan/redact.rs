//! Decides which names and keys of Secrets may be printed. An invalid one may be a pasted password.
//!
//! A text that only resembles a placeholder gets the benefit of the doubt twice: `collect` does not call it invalid, and this
//! module does not show it.

use super::makers::is_maker_kind;
use crate::format::{is_dns_subdomain, is_secret_key};

const REDACTED: &str = "(not shown)";

/// The marks around an expression, such as `${ENV:=dev}`, which may stand anywhere in a text.
const EXPRESSION_MARKS: [(&str, &str); 3] = [("${", "}"), ("{{", "}}"), ("$(", ")")];

/// The marks around a variable. Passwords have them too, so they count only around whole words in one case.
const VARIABLE_MARKS: [(&str, &str); 6] =
    [("((", "))"), ("{", "}"), ("<", ">"), ("%", "%"), ("@", "@"), ("__", "__")];

const SEPARATORS: [char; 2] = ['-', '.'];

/// The name of a Secret as it may be printed.
pub(crate) fn name(text: &str) -> &str {
    // An empty value in a chart, or a `generateName`, leaves a separator at one end.
    redact(text, |name| is_dns_subdomain(name.trim_matches(SEPARATORS)))
}

/// The key of a Secret as it may be printed.
pub(crate) fn key(text: &str) -> &str {
    redact(text, is_secret_key)
}

/// The name of an object as it may be printed. A maker often passes its own name on to its Secret.
pub(crate) fn object_name<'a>(kind: &str, text: &'a str) -> &'a str {
    if is_maker_kind(kind) { name(text) } else { text }
}

fn redact(text: &str, is_valid: fn(&str) -> bool) -> &str {
    // The limit also bounds the search for closing marks.
    const MAX_BYTES: usize = 512;
    let is_template = || text.len() <= MAX_BYTES && is_valid(&fill_placeholders(text));
    if text.is_empty() || is_valid(text) || is_template() { text } else { REDACTED }
}

/// Replaces each well-formed placeholder with a letter.
fn fill_placeholders(mut text: &str) -> String {
    let mut filled = String::new();
    loop {
        let starts_word = filled.is_empty() || filled.ends_with(SEPARATORS);
        let mut after_placeholder = strip_expression(text);
        if after_placeholder.is_none() && starts_word {
            after_placeholder = strip_variable(text);
        }
        if let Some(rest) = after_placeholder {
            filled.push('x');
            text = rest;
        } else {
            let mut letters = text.chars();
            let Some(letter) = letters.next() else { return filled };
            filled.push(letter);
            text = letters.as_str();
        }
    }
}

fn strip_expression(text: &str) -> Option<&str> {
    EXPRESSION_MARKS.iter().find_map(|(start, end)| Some(text.strip_prefix(start)?.split_once(end)?.1))
}

fn strip_variable(text: &str) -> Option<&str> {
    let (variable, rest) = match text.strip_prefix('$') {
        Some(text) => text.split_at_checked(text.find(SEPARATORS).unwrap_or(text.len()))?,
        None => VARIABLE_MARKS.iter().find_map(|(start, end)| text.strip_prefix(start)?.split_once(end))?,
    };
    let letters = || variable.bytes().filter(|letter| !b"-_. ".contains(letter));
    let has_one_case =
        letters().all(|it| it.is_ascii_lowercase()) || letters().all(|it| it.is_ascii_uppercase());
    let ends_word = rest.is_empty() || rest.starts_with(SEPARATORS);
    (!variable.is_empty() && has_one_case && ends_word).then_some(rest)
}

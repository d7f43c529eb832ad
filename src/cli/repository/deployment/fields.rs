//! Reports the fields of Flux and Argo CD objects that the scan does not follow.
//!
//! Each kind lists the fields that are followed or that cannot change what is applied. Any other field is reported, including
//! one that a later version of the tool adds.

use crate::cli::input::yaml::Node;
use crate::cli::repository::problem::{Problem, ProblemKind, message};

/// Returns a problem for each field of `map` that is set and not in `known`. `path` is the name of `map` in messages.
pub(crate) fn unknown<'a>(
    map: &'a Node,
    path: &'a str,
    known: &'a [&str],
) -> impl Iterator<Item = Problem> + 'a {
    let unknown = map.entries().iter().filter(|(key, value)| !known.contains(&&**key) && is_set(value));
    unknown.map(move |(key, value)| not_followed(value, &format!("{path}.{}", printable(key))))
}

/// Returns a problem if `map` sets `field`.
pub(crate) fn if_set(map: &Node, field: &str, what: &str) -> Option<Problem> {
    map.get(field).filter(|value| is_set(value)).map(|value| not_followed(value, what))
}

pub(crate) fn not_followed(node: &Node, what: &str) -> Problem {
    Problem::at(ProblemKind::Plugin, node, message(format!("{what} is not followed"), ""))
}

/// Whether `value` has any content. Null, `false`, and empty strings, lists and maps mean the same as a missing field.
pub(crate) fn is_set(value: &Node) -> bool {
    value.scalar().is_some_and(|text| !text.is_empty() && text != "false")
        || !value.items().is_empty()
        || value.entries().iter().any(|(_, inner)| is_set(inner))
}

/// Returns `key` if it looks like the name of a field. Any other key may be part of a value with a typo in its YAML.
pub(crate) fn printable(key: &str) -> &str {
    let is_name = key.len() <= 40 && key.bytes().all(|byte| byte.is_ascii_alphanumeric());
    if is_name { key } else { "(unnamed)" }
}

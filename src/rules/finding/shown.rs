//! How a message shows a value.

use serde_json::Value;

use crate::go::quote;

/// A value as a message shows it: strings in Go's `%q`, numbers and booleans plain, everything else as Go's JSON; at
/// most 64 characters of it. Built only from what users write in our own kinds, never from a Secret.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Shown {
    /// No value at all (`field.OmitValueType`).
    Omitted,
    /// A string, quoted when shown.
    Text(String),
    /// A number, a boolean or JSON, without quotes.
    Plain(String),
}

impl Shown {
    /// No value at all.
    pub const fn omitted() -> Self {
        Self::Omitted
    }

    /// A string.
    pub fn text(value: &str) -> Self {
        Self::Text(value.to_owned())
    }

    /// A number or other value that is printed without quotes.
    pub fn plain(value: impl ToString) -> Self {
        Self::Plain(value.to_string())
    }

    /// Any JSON value.
    pub fn json(value: &Value) -> Self {
        match value {
            Value::String(text) => Self::text(text),
            Value::Number(number) => Self::Plain(match number.as_f64().filter(|_| number.is_f64()) {
                Some(float) => go_float(float),
                None => number.to_string(),
            }),
            other => Self::Plain(quote::json(other)),
        }
    }

    /// The value as printed in the message, truncated.
    pub(super) fn render(&self) -> Option<String> {
        match self {
            Self::Omitted => None,
            Self::Text(text) => Some(quote::quote_bounded(text)),
            Self::Plain(text) => Some(match text.char_indices().nth(quote::QUOTED_CHARACTERS) {
                Some((end, _)) => format!("{}…", text.get(..end).unwrap_or_default()),
                None => text.clone(),
            }),
        }
    }
}

/// A number as Go's `%v` writes it: shortest, with an exponent of at least two digits below 1e-4 and from 1e6 on.
fn go_float(float: f64) -> String {
    let scientific = format!("{float:e}");
    let parts =
        scientific.split_once('e').and_then(|(digits, power)| Some((digits, power.parse::<i32>().ok()?)));
    match parts {
        Some((digits, power)) if float != 0.0 && !(-4..6).contains(&power) => {
            let sign = if power < 0 { '-' } else { '+' };
            format!("{digits}e{sign}{:02}", power.abs())
        }
        _ => float.to_string(),
    }
}

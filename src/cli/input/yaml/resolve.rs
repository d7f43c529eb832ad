//! Resolves scalars by YAML 1.1, as kubectl does.
//!
//! kubectl converts YAML to JSON before sending it, and reads a plain `yes`, `on`, `y`, `0777` or `1_000` as a boolean
//! or a number. We do the same, to validate what the cluster will see. If the author meant a string, as in YAML 1.2,
//! schema validation reports a type error.

use base64::Engine as _;
use granit_parser::{ScalarKind, Tag};
use serde_json::{Number, Value};

use super::problem;
use crate::api::Message;

/// The tool whose reading of YAML to reproduce.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Dialect {
    /// `yes`, `on` and `y` are booleans, and a merge key overrides the keys above it.
    Kubectl,
    /// How kustomize reads resources: only `true` and `false` are booleans, a merge key overrides nothing, and the first
    /// of two equal keys counts.
    Kustomize,
    /// Like kubectl's, but without its extra refusals, because Helm trims each document of a template first.
    Helm,
}

/// Resolves a scalar. Without a tag, a plain scalar's type is inferred and a quoted scalar is a string.
pub(super) fn resolve(
    text: &str,
    style: ScalarKind,
    tag: Option<&Tag>,
    dialect: Dialect,
) -> Result<Value, Message> {
    let guess_as = |fits: fn(&Value) -> bool| {
        let value = guess(text)?;
        if fits(&value) { Ok(value) } else { Err(problem::TAG) }
    };
    match tag.and_then(|tag| tag.suffix_in_namespace("tag:yaml.org,2002:")).as_deref() {
        None if tag.is_none() && style == ScalarKind::Plain => match guess(text)? {
            Value::Bool(flag)
                if dialect == Dialect::Kustomize && !text.eq_ignore_ascii_case(&flag.to_string()) =>
            {
                Ok(Value::String(text.to_owned()))
            }
            value => Ok(value),
        },
        Some("bool") => guess_as(Value::is_boolean),
        Some("null") => guess_as(Value::is_null),
        Some("int") if integer(&text.replace('_', "")).is_none() => Err(problem::TAG),
        Some("int" | "float") => guess_as(Value::is_number),
        Some("binary") => {
            let packed: String = text.split_ascii_whitespace().collect();
            let bytes = base64::engine::general_purpose::STANDARD.decode(packed).map_err(|_| problem::TAG)?;
            String::from_utf8(bytes).map(Value::String).map_err(|_| problem::TAG)
        }
        // Everything else is a string, including values tagged `!!str`, `!!timestamp` or with a custom tag.
        _ => Ok(Value::String(text.to_owned())),
    }
}

/// Converts a mapping key to a JSON key, or `None` if it cannot be one.
pub(super) fn key(text: &str, style: ScalarKind, tag: Option<&Tag>, dialect: Dialect) -> Option<String> {
    match resolve(text, style, tag, dialect).ok()? {
        Value::String(text) => Some(text),
        Value::Bool(flag) => Some(flag.to_string()),
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    }
}

fn guess(text: &str) -> Result<Value, Message> {
    match text {
        "" | "~" | "null" | "Null" | "NULL" => return Ok(Value::Null),
        "y" | "Y" | "yes" | "Yes" | "YES" | "true" | "True" | "TRUE" | "on" | "On" | "ON" => {
            return Ok(Value::Bool(true));
        }
        "n" | "N" | "no" | "No" | "NO" | "false" | "False" | "FALSE" | "off" | "Off" | "OFF" => {
            return Ok(Value::Bool(false));
        }
        _ => {}
    }

    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    if matches!(unsigned, ".inf" | ".Inf" | ".INF") || matches!(text, ".nan" | ".NaN" | ".NAN") {
        return Err(problem::NOT_FINITE);
    }
    Ok(number(text).map_or_else(|| Value::String(text.to_owned()), Value::Number))
}

fn number(text: &str) -> Option<Number> {
    match text.bytes().next()? {
        // Like kubectl, ignore underscores if the number starts with a digit or a sign. They are not ignored after a leading
        // `.`.
        b'0'..=b'9' | b'+' | b'-' => {
            let digits = text.replace('_', "");
            integer(&digits).or_else(|| float(&digits))
        }
        b'.' => float(text),
        _ => None,
    }
}

/// Parses an integer with Go's radix prefixes: `0x`, `0o`, `0b`, or a leading `0` for octal.
fn integer(text: &str) -> Option<Number> {
    let (negative, digits) = match text.strip_prefix('-') {
        Some(digits) => (true, digits),
        None => (false, text.strip_prefix('+').unwrap_or(text)),
    };
    let (radix, digits) = match digits.as_bytes() {
        [b'0', b'x' | b'X', ..] => (16, digits.get(2..)?),
        [b'0', b'o' | b'O', ..] => (8, digits.get(2..)?),
        [b'0', b'b' | b'B', ..] => (2, digits.get(2..)?),
        [b'0', _, ..] => (8, digits.get(1..)?),
        _ => (10, digits),
    };

    // Reject a second sign here, because `from_str_radix` would accept it.
    if digits.is_empty() || !digits.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
        return None;
    }

    let magnitude = u64::from_str_radix(digits, radix).ok()?;
    match i64::try_from(magnitude) {
        Ok(value) if negative => Some(Number::from(-value)),
        Ok(value) => Some(Number::from(value)),
        Err(_) if negative && magnitude == i64::MIN.unsigned_abs() => Some(Number::from(i64::MIN)),
        // The API server stores integers as int64, and larger ones as floats.
        Err(_) if !text.starts_with(['+', '-']) => approximate(magnitude),
        Err(_) => None,
    }
}

#[expect(clippy::cast_precision_loss, reason = "the API server loses the same digits")]
fn approximate(magnitude: u64) -> Option<Number> {
    Number::from_f64(magnitude as f64)
}

/// The largest `f64` that fits in an `i64`. Larger whole numbers stay floats, as they do in Go's JSON round trip.
const WHOLE: f64 = 9_223_372_036_854_774_784.0;

/// Parses a decimal float. Whole values become integers, because JSON does not distinguish them.
fn float(text: &str) -> Option<Number> {
    // Apart from `inf` and `nan`, Rust's float syntax is the same as kubectl's.
    let value: f64 = text.parse().ok().filter(|value: &f64| value.is_finite())?;
    if value.fract() == 0.0 && value.abs() <= WHOLE {
        #[expect(clippy::cast_possible_truncation, reason = "whole and within 64 bits")]
        return Some(Number::from(value as i64));
    }
    Number::from_f64(value)
}

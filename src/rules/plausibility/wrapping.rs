//! Detects quotes or spaces around a token or a URL, as `kubectl create secret --from-env-file` keeps them.
//!
//! Some programs remove them, and a generated password can begin or end with them. So they are never a violation.

use super::{Implausible, is_text_file, url};

/// Reports quotes or spaces around the value, unless it has symbols that suggest a generated password.
pub(crate) fn inspect(key: &str, value: &[u8]) -> Option<Implausible> {
    let inner = strip(value);
    if inner.len() == value.len() || is_text_file(key) || !(is_token(inner) || is_url(inner)) {
        return None;
    }
    let is_quoted = inner.len() < trim_spaces(value).len();
    Some(if is_quoted { Implausible::Quoted } else { Implausible::Padded })
}

/// The value without the spaces around it, and then without one pair of quotes.
pub(crate) fn strip(value: &[u8]) -> &[u8] {
    match trim_spaces(value) {
        [b'"', inner @ .., b'"'] | [b'\'', inner @ .., b'\''] => inner,
        trimmed => trimmed,
    }
}

fn trim_spaces(mut value: &[u8]) -> &[u8] {
    while let [b' ', rest @ ..] | [rest @ .., b' '] = value {
        value = rest;
    }
    value
}

fn is_token(value: &[u8]) -> bool {
    value.iter().all(|byte| byte.is_ascii_alphanumeric() || b"-_.+/=:@".contains(byte))
        && value.iter().any(u8::is_ascii_alphanumeric)
}

fn is_url(value: &[u8]) -> bool {
    str::from_utf8(value).is_ok_and(|text| url::has_scheme(text) && !text.contains([' ', '\n', '"', '\'']))
}

//! Recognizes the forms of values that a generated contract keeps, so that it refuses a tool's error message in their place.

use crate::format::json;
use crate::rules::limits;
use crate::rules::plausibility::url;

/// A form that later values of a key will have too.
///
/// PEM is not among them, because `format: PEM` would refuse a renewed certificate that comes with comments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Form {
    /// One line that begins with a scheme. It need not pass `format: URI`, which refuses passwords that clients accept.
    Url,
    /// Other JSON does not count, because a password can be a number by chance.
    JsonObject,
}

impl Form {
    pub fn of(value: &[u8]) -> Option<Self> {
        // A contract could not evaluate a rule for a larger value.
        if value.len() > limits::VALUE_BYTES {
            return None;
        }
        let text = str::from_utf8(value).ok()?;
        if url::has_scheme(text) && !text.trim_end().contains('\n') {
            Some(Self::Url)
        } else if text.trim_start().starts_with('{') && json::is_valid(value) {
            Some(Self::JsonObject)
        } else {
            None
        }
    }
}

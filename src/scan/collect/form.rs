//! Recognizes the forms of values that a generated contract keeps, so that it refuses a tool's error message in their place.

use crate::format::json;
use crate::rules::limits;
use crate::rules::plausibility::{is_sops_ciphertext, url};

/// How the references begin that a tool replaces with the real value: those of vals, 1Password, Keeper, Berglas and Vault.
const REFERENCES: [&str; 7] = ["ref+", "secretref+", "op://", "keeper://", "berglas://", "sm://", "vault://"];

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
    pub(crate) fn of(key: &str, value: &[u8]) -> Option<Self> {
        // A contract could not evaluate a rule for a larger value.
        if value.len() > limits::VALUE_BYTES {
            return None;
        }
        let text = str::from_utf8(value).ok()?;
        if is_stand_in(text) {
            return None;
        }

        if url::has_scheme(text) && !text.trim_end().contains('\n') {
            Some(Self::Url)
        } else if is_object_with_fields(text) && !is_named_like_yaml(key) {
            Some(Self::JsonObject)
        } else {
            None
        }
    }
}

/// Whether the text only stands for the real value, and so says nothing about its form.
fn is_stand_in(text: &str) -> bool {
    is_sops_ciphertext(text) || REFERENCES.iter().any(|start| text.starts_with(start))
}

/// `{}` does not count, because it is also how an empty YAML file is written.
fn is_object_with_fields(text: &str) -> bool {
    let inside = text.trim_start().strip_prefix('{');
    inside.is_some_and(|inside| inside.trim() != "}") && json::is_valid(text.as_bytes())
}

/// JSON is YAML too, so the next value of such a key need not be JSON.
fn is_named_like_yaml(key: &str) -> bool {
    let key = key.to_ascii_lowercase();
    key.contains("yaml") || key.contains("yml")
}

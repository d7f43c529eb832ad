//! Detects Secret values that were base64-encoded twice by mistake.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::de::IgnoredAny;
use zeroize::Zeroizing;

use crate::format::uri;

/// Keys whose names contain one of these words are expected to hold base64. For example, tunnel tokens and licences are
/// often base64-encoded JSON.
const ENCODED_ON_PURPOSE: [&str; 6] = ["base64", "b64", "encoded", "token", "licen", "1password-credentials"];

/// Decodes base64, ignoring line breaks.
pub(crate) fn decode_base64(value: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
    // Allocate both buffers at full size. A reallocation would leave a copy of the secret in memory that is never zeroed.
    let [mut letters, mut decoded] = [(); 2].map(|()| Zeroizing::new(Vec::with_capacity(value.len() + 3)));
    letters.extend(value.iter().filter(|byte| !b"\r\n".contains(byte)));
    STANDARD.decode_vec(&*letters, &mut decoded).ok().map(|()| decoded)
}

/// Whether the value is base64 that decodes to PEM, a JSON object or a URL. Other base64 is not reported, because many
/// secrets are base64 by design.
pub(crate) fn is_encoded_twice(key: &str, value: &[u8]) -> bool {
    let Some(decoded) = decode_base64(value) else { return false };
    let key = key.to_ascii_lowercase();
    let inner = decoded.trim_ascii();
    let is_json = || inner.starts_with(b"{") && serde_json::from_slice::<IgnoredAny>(inner).is_ok();
    let is_url = || inner.windows(3).any(|window| window == b"://") && uri::is_valid(inner);
    !ENCODED_ON_PURPOSE.iter().any(|part| key.contains(part))
        && (inner.starts_with(b"-----BEGIN ") || is_json() || is_url())
}

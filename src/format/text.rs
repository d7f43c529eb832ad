//! Decodes the content of a text file, such as a manifest or a kubeconfig.

/// Why bytes could not be decoded. There is no `Debug`, because the text may hold credentials.
pub(crate) enum InvalidText {
    /// The bytes are not UTF-8. Holds the text before the first invalid byte.
    Utf8(String),
    /// The bytes start with a byte-order mark of UTF-16, but the rest is not UTF-16.
    Utf16,
}

/// Decodes UTF-8, or UTF-16 with a byte-order mark, which PowerShell writes. Drops the byte-order mark.
pub(crate) fn decode(bytes: Vec<u8>) -> Result<String, InvalidText> {
    match bytes.as_slice() {
        [0xff, 0xfe, rest @ ..] => decode_utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => decode_utf16(rest, u16::from_be_bytes),
        _ => decode_utf8(bytes),
    }
}

fn decode_utf8(bytes: Vec<u8>) -> Result<String, InvalidText> {
    match String::from_utf8(bytes) {
        Ok(text) => Ok(text.strip_prefix('\u{feff}').map(str::to_owned).unwrap_or(text)),
        Err(error) => {
            let valid = error.as_bytes().get(..error.utf8_error().valid_up_to()).unwrap_or_default();
            Err(InvalidText::Utf8(String::from_utf8_lossy(valid).into_owned()))
        }
    }
}

fn decode_utf16(bytes: &[u8], to_unit: fn([u8; 2]) -> u16) -> Result<String, InvalidText> {
    let (pairs, rest) = bytes.as_chunks::<2>();
    if !rest.is_empty() {
        return Err(InvalidText::Utf16);
    }
    let units: Vec<u16> = pairs.iter().copied().map(to_unit).collect();
    String::from_utf16(&units).map_err(|_| InvalidText::Utf16)
}

//! Checks PEM syntax (RFC 7468, with the headers of RFC 1421), without decoding the content. Covenant's own certificates are
//! parsed in `pki`.
//!
//! This check is stricter than most PEM parsers. They skip text that they do not understand, so they would not report a
//! truncated block or a stray line.

use std::iter::from_fn;

/// Whether `value` consists of one or more PEM blocks, with only whitespace (space, tab, CR, LF) around them.
///
/// A block has these parts:
///
/// 1. a `-----BEGIN label-----` line;
/// 2. optionally, `Key: value` lines followed by a blank line;
/// 3. padded base64, which may be empty and may contain whitespace;
/// 4. an `-----END label-----` line with the same label.
///
/// The BEGIN and END lines must not be indented, but may have trailing whitespace. Lines end in LF or CR LF. The check takes
/// linear time.
pub fn is_valid(value: &[u8]) -> bool {
    // Splitting at LF is enough for CR LF too: the trailing CR is later accepted as whitespace.
    let mut lines = value.split(|&byte| byte == b'\n').peekable();
    let mut has_block = false;
    while let Some(begin) = lines.find(|line| !is_blank(line)) {
        let Some(label) = boundary(begin, b"-----BEGIN ") else { return false };
        let headers = from_fn(|| lines.next_if(|line| is_header(line))).count();
        if headers > 0 && !lines.next().is_some_and(is_blank) {
            return false;
        }

        let body = from_fn(|| lines.next_if(|line| !line.starts_with(b"-"))).flatten().copied();
        if !is_base64(body) || lines.next().and_then(|end| boundary(end, b"-----END ")) != Some(label) {
            return false;
        }
        has_block = true;
    }
    has_block
}

/// Whether `body` is padded base64. Only checks and counts the characters, without decoding them.
fn is_base64(body: impl Iterator<Item = u8>) -> bool {
    let mut letters = 0_usize;
    let mut padding = 0;
    for byte in body.filter(|&byte| !is_space(byte)) {
        match byte {
            b'A'..=b'Z' | b'a'..=b'z' | b'0'..=b'9' | b'+' | b'/' if padding == 0 => letters += 1,
            b'=' if padding < 2 => padding += 1,
            _ => return false,
        }
    }
    (letters + padding).is_multiple_of(4)
}

fn is_space(byte: u8) -> bool {
    matches!(byte, b' ' | b'\t' | b'\r')
}

fn is_blank(line: &[u8]) -> bool {
    line.iter().all(|&byte| is_space(byte))
}

/// Parses a BEGIN or END line that starts with `opening`, and returns its label, such as `CERTIFICATE`.
fn boundary<'a>(line: &'a [u8], opening: &[u8]) -> Option<&'a [u8]> {
    let rest = line.strip_prefix(opening)?;
    let end = rest.windows(5).position(|five| five == b"-----")?;
    let (label, closing) = rest.split_at_checked(end)?;
    (is_label(label) && is_blank(closing.strip_prefix(b"-----")?)).then_some(label)
}

/// Whether `label` is valid under RFC 7468: either empty, or visible ASCII characters separated by single hyphens or spaces.
fn is_label(label: &[u8]) -> bool {
    label.is_empty()
        || label
            .split(|&byte| byte == b'-' || byte == b' ')
            .all(|part| !part.is_empty() && part.iter().all(u8::is_ascii_graphic))
}

/// Whether `line` is a `Key: value` header. Headers that continue on an indented line are not supported.
fn is_header(line: &[u8]) -> bool {
    let Some(colon) = line.iter().position(|&byte| byte == b':') else {
        return false;
    };
    let (key, value) = line.split_at(colon);
    !key.is_empty()
        && key.iter().all(u8::is_ascii_graphic)
        && value.iter().all(|&byte| is_space(byte) || !byte.is_ascii_control())
}

/// Whether a PEM boundary in `value` is followed by the characters `\n` or `\r\n`, as in a value copied from JSON.
pub(crate) fn has_escaped_line_breaks(value: &[u8]) -> bool {
    str::from_utf8(value).is_ok_and(|text| text.contains(r"-----\n") || text.contains(r"-----\r\n"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const VALID: &[&str] = &[
        "-----BEGIN CERTIFICATE-----\nTUlJQg==\n-----END CERTIFICATE-----\n",
        "-----BEGIN CERTIFICATE-----\nTUlJQg==\n-----END CERTIFICATE-----",
        "-----BEGIN CERTIFICATE-----\r\nTUlJQg==\r\n-----END CERTIFICATE-----\r\n",
        "\n \t\r\n-----BEGIN A-----\nTUlJ\n-----END A-----  \t\n\n\n-----BEGIN B C-----\nTUlJ\n-----END B C-----\n ",
        "-----BEGIN A-----\n-----END A-----\n",
        "-----BEGIN A-----\n\n-----END A-----\n",
        "-----BEGIN -----\nTUlJ\n-----END -----\n",
        "-----BEGIN X.509-2 #1-----\nTUlJ\n-----END X.509-2 #1-----\n",
        "-----BEGIN A-----\nT\nU l\tJ\n  Q\ng\n=\n=\n-----END A-----\n",
        "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,00\n\nTUlJ\n-----END RSA PRIVATE KEY-----\n",
        "-----BEGIN A-----\nKey:\n \nTUlJ\n-----END A-----\n",
        "-----BEGIN A-----\nKey: value\r\n\r\n-----END A-----\r\n",
    ];

    const INVALID: &[&str] = &[
        "",
        " \n",
        "TUlJ",
        "-----BEGIN A-----",
        "-----BEGIN A-----\n",
        "-----BEGIN A-----\nTUlJ\n",
        "-----END A-----\n",
        "x\n-----BEGIN A-----\nTUlJ\n-----END A-----\n",
        "-----BEGIN A-----\nTUlJ\n-----END A-----\nx",
        "-----BEGIN A-----\nTUlJ\n-----END A-----\n-----BEGIN B-----\n",
        "\u{feff}-----BEGIN A-----\nTUlJ\n-----END A-----\n",
        " -----BEGIN A-----\nTUlJ\n-----END A-----\n",
        "-----BEGIN A-----\nTUlJ\n -----END A-----\n",
        "-----BEGIN A-----\rTUlJ\r-----END A-----\r",
        "-----BEGIN A----- TUlJ -----END A-----",
        "-----BEGIN A-----TUlJ\n-----END A-----\n",
        "-----BEGIN A-----\nTUlJ-----END A-----\n",
        "-----BEGIN A-----\nTUlJ\n-----END A----------BEGIN B-----\nTUlJ\n-----END B-----\n",
        "-----BEGIN A-----\nTUlJ\n-----END B-----\n",
        "-----BEGIN A-----\nTUlJ\n-----END A----\n",
        "----BEGIN A-----\nTUlJ\n-----END A-----\n",
        "-----BEGIN A------\nTUlJ\n-----END A-----\n",
        "-----BEGIN A--B-----\nTUlJ\n-----END A--B-----\n",
        "-----BEGIN  A-----\nTUlJ\n-----END  A-----\n",
        "-----BEGIN A -----\nTUlJ\n-----END A -----\n",
        "-----BEGIN é-----\nTUlJ\n-----END é-----\n",
        "-----BEGIN A-----\nTUl\n-----END A-----\n",
        "-----BEGIN A-----\nTUlJQg=\n-----END A-----\n",
        "-----BEGIN A-----\nTUlJQ===\n-----END A-----\n",
        "-----BEGIN A-----\nTUlJ====\n-----END A-----\n",
        "-----BEGIN A-----\nTU==TUlJ\n-----END A-----\n",
        "-----BEGIN A-----\nTU=J\n-----END A-----\n",
        "-----BEGIN A-----\nTU-_\n-----END A-----\n",
        "-----BEGIN A-----\nTUlJ\u{b}\n-----END A-----\n",
        "-----BEGIN A-----\nTUlJ\n-----BEGIN B-----\nTUlJ\n-----END B-----\n-----END A-----\n",
        "-----BEGIN A-----\nKey: value\nTUlJ\n-----END A-----\n",
        "-----BEGIN A-----\nKey: value\n-----END A-----\n",
        "-----BEGIN A-----\nKey: value\n folded\n\nTUlJ\n-----END A-----\n",
        "-----BEGIN A-----\n: value\n\nTUlJ\n-----END A-----\n",
        "-----BEGIN A-----\nA key: value\n\nTUlJ\n-----END A-----\n",
        "-----BEGIN A-----\nTUlJ\nKey: value\n\nTUlJ\n-----END A-----\n",
    ];

    #[test]
    fn accepts_only_complete_blocks() {
        for text in VALID {
            assert!(is_valid(text.as_bytes()), "{text:?}");
        }
        for text in INVALID {
            assert!(!is_valid(text.as_bytes()), "{text:?}");
        }
    }

    #[test]
    fn handles_a_megabyte_line() {
        let body = "TUlJ".repeat(1 << 18);
        assert!(is_valid(format!("-----BEGIN A-----\n{body}\n-----END A-----\n").as_bytes()));
        assert!(!is_valid("-----BEGIN ".repeat(1 << 16).as_bytes()));
        assert!(!is_valid("-----BEGIN A-----\n".repeat(1 << 16).as_bytes()));
    }

    proptest! {
        #[test]
        fn arbitrary_input_does_not_panic(value in "(-----(BEGIN|END) A-----|[-\n\r :=A]|TUlJ){0,12}") {
            is_valid(value.as_bytes());
        }

        #[test]
        fn a_truncated_block_is_refused(bytes in prop::collection::vec(any::<u8>(), 0..80), cut in any::<prop::sample::Index>()) {
            use base64::Engine as _;
            let body = base64::engine::general_purpose::STANDARD.encode(bytes);
            let whole = format!("-----BEGIN KEY-----\n{body}\n-----END KEY-----");
            prop_assert!(is_valid(whole.as_bytes()));
            let end = cut.index(whole.len());
            prop_assert!(!is_valid(&whole.as_bytes()[..end]));
        }
    }
}

//! SQL quoting for the statements that Covenant's messages suggest. Users run these statements as a superuser, so a name
//! that was read from a server must not be able to inject SQL or break the line.

use std::fmt::Write as _;

use crate::go::quote::visible;

/// Quotes `name` as a PostgreSQL identifier, and escapes unprintable characters.
pub(crate) fn identifier(name: &str) -> String {
    let quoted = name.replace('"', "\"\"");
    if visible(name) == name {
        return format!("\"{quoted}\"");
    }
    format!("U&\"{}\"", escaped(&quoted, "\\+", 6))
}

/// Quotes `text` as a PostgreSQL string literal. The result is correct with `standard_conforming_strings` on or off.
pub(crate) fn literal(text: &str) -> String {
    let quoted = text.replace('\'', "''");
    if visible(text) == text && !text.contains('\\') {
        return format!("'{quoted}'");
    }
    format!("E'{}'", escaped(&quoted, "\\U", 8))
}

/// Escapes `text` for SQL. Each backslash is doubled. Each unprintable character becomes `prefix` followed by the
/// character's code point in hex. `digits` is the width to which the hex number is padded with zeros.
///
/// Characters outside ASCII are escaped too. A database's owner can set a `client_encoding` in which they swallow a backslash.
fn escaped(text: &str, prefix: &str, digits: usize) -> String {
    let mut escaped = String::new();
    for character in text.chars() {
        let plain = character.to_string();
        if character == '\\' {
            escaped.push_str("\\\\");
        } else if character.is_ascii() && visible(&plain) == plain {
            escaped.push(character);
        } else {
            let _ = write!(escaped, "{prefix}{:0digits$X}", u32::from(character));
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_texts_stay_inside_their_quotes_and_on_one_line() {
        for (text, as_identifier, as_literal) in [
            ("größe", r#""größe""#, "'größe'"),
            (r#"a"; b'; --"#, r#""a""; b'; --""#, r#"'a"; b''; --'"#),
            (r"a\'", r#""a\'""#, r"E'a\\'''"),
            ("a\n\\\"", r#"U&"a\+00000A\\""""#, r#"E'a\U0000000A\\"'"#),
        ] {
            assert_eq!((identifier(text).as_str(), literal(text).as_str()), (as_identifier, as_literal));
        }
    }
}

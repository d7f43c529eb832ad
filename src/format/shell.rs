//! Quoting for the commands that messages suggest. People paste them, so a name from the input must stay one word of text.

use std::borrow::Cow;
use std::fmt::Write as _;

use crate::go::quote::visible;

/// `text` as one word of a shell command, on one line. It is quoted only where it has to be.
pub fn quote(text: &str) -> Cow<'_, str> {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_./:@+,".contains(&byte);
    if !text.is_empty() && text.bytes().all(is_plain) {
        return text.into();
    }
    if visible(text) == text {
        return format!("'{}'", text.replace('\'', r"'\''")).into();
    }
    // A line break or an unprintable character needs the escapes of $'…'. With the quote itself escaped as a number, a
    // shell without them still sees one quoted word.
    let mut word = String::from("$'");
    for byte in text.bytes() {
        if is_plain(byte) {
            word.push(char::from(byte));
        } else {
            let _ = write!(word, "\\{byte:03o}");
        }
    }
    (word + "'").into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_a_shell_would_interpret_is_quoted() {
        for (text, expected) in [
            ("./deploy/prod-1", "./deploy/prod-1"),
            ("", "''"),
            ("prod (old)", "'prod (old)'"),
            ("$(touch x)`id`;*", "'$(touch x)`id`;*'"),
            ("~", "'~'"),
            ("it's", r"'it'\''s'"),
            ("größe", "'größe'"),
            ("a\n'b", r"$'a\012\047b'"),
        ] {
            assert_eq!(quote(text), expected);
        }
    }
}

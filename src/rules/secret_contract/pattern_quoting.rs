//! Recognizes characters that YAML has put into a pattern. The pattern then matches no real value, so as a `forbiddenPattern`
//! it forbids nothing.

use crate::api::Message;

const BACKSPACE: char = '\u{8}';

/// Describes a character that the author of `pattern` has probably not meant.
pub(crate) fn mistake(pattern: &str) -> Option<Message> {
    if pattern.contains('\n') && has_stray_line_break(pattern) {
        return Some(Message::new(
            "has a line break, so it matches only values that also have one",
            r"write it on one line in single quotes, with \n if you mean one",
        ));
    }
    if pattern.contains(BACKSPACE) && has_stray_backspace(pattern) {
        return Some(Message::new(
            r"has a backspace, which is what \b means in double quotes",
            "use single quotes",
        ));
    }
    None
}

/// Whether a line break is where a YAML block leaves one: at the end, or between two alternatives. A line break that is an
/// alternative of its own is meant.
fn has_stray_line_break(pattern: &str) -> bool {
    if pattern.ends_with('\n') && ends_in_text(pattern) {
        return true;
    }
    let mut neighbours = pattern.lines().zip(pattern.lines().skip(1));
    neighbours.any(|(line, next)| {
        (line.ends_with('|') && starts_with_text(next))
            || (ends_in_text(line) && next.trim_start().starts_with('|'))
    })
}

/// Whether the last alternative of `line` has begun to match something other than white space.
fn ends_in_text(line: &str) -> bool {
    let line = line.trim_end_matches(|last: char| last.is_whitespace() || "^?:".contains(last));
    match line.strip_suffix(['|', '(', '[']) {
        Some(before) => before.ends_with('\\'),
        None => !line.is_empty(),
    }
}

fn starts_with_text(line: &str) -> bool {
    line.trim_start().starts_with(|first: char| !"|)]$?*+{".contains(first))
}

/// A backspace that ends a range of control characters, as in `[\x00-\x08]`, is meant.
fn has_stray_backspace(pattern: &str) -> bool {
    let opens_range =
        |text: &str| text.strip_suffix('-').is_some_and(|text| text.ends_with(char::is_control));
    pattern.rsplit(BACKSPACE).skip(1).any(|before| !opens_range(before))
}

#[cfg(test)]
mod tests {
    use super::mistake;

    #[test]
    fn what_a_block_or_double_quotes_leave_is_a_mistake() {
        for pattern in ["^sk_test_\n", "^a$\n\n", "^https?:\n", "a\\|\n", "\\n$\n", "^a|\n^b", "^a\n  |^b"] {
            assert!(mistake(pattern).unwrap().summary.contains("line break"), "{pattern:?}");
        }
        for pattern in ["\u{8}test", "test-\u{8}"] {
            assert!(mistake(pattern).unwrap().summary.contains("backspace"), "{pattern:?}");
        }
    }

    #[test]
    fn a_line_break_or_backspace_that_is_meant_is_no_mistake() {
        for pattern in [
            r"\n$",
            r"\btest\b",
            "\n",
            "\n$",
            "\n+$",
            "^\n",
            "\r?\n",
            "^a\n$",
            "^a\nb$",
            "^[^\n]+$",
            "a|\n",
            "\n|a",
            "a|\n$",
            "(?:\n|\r)",
            "^a(\n|$)",
            "(^|\n)a",
            "[\n|]",
            "[\0-\u{8}]",
        ] {
            assert_eq!(mistake(pattern), None, "{pattern:?}");
        }
    }
}

//! Texts of bounded length.

use std::fmt::Write as _;

/// The suffix of a truncated text.
const ELLIPSIS: &str = "…";

/// `text`, cut to at most `limit` bytes at the end of a character; a cut text ends in `…`.
pub fn cut(mut text: String, limit: usize) -> String {
    if text.len() <= limit {
        return text;
    }
    text.truncate(text.floor_char_boundary(limit.saturating_sub(ELLIPSIS.len())));
    text.push_str(ELLIPSIS);
    text
}

/// Whether `text` has more than `limit` characters. Each has one to four bytes, so most texts need not be counted.
pub fn is_longer(text: &str, limit: u64) -> bool {
    let bytes = text.len() as u64;
    bytes > limit && (bytes / 4 > limit || text.chars().count() as u64 > limit)
}

/// `1 key`, `2 keys`: a count with its noun, whose plural has an `s`.
pub fn counted(count: usize, noun: &str) -> String {
    if count == 1 { format!("1 {noun}") } else { format!("{count} {noun}s") }
}

/// Names in quotes, separated by commas; after `most` of them, how many more there are.
pub fn listed<'a>(names: impl ExactSizeIterator<Item = &'a str>, most: usize) -> String {
    first_of(names.map(|name| format!("\"{name}\"")), most)
}

/// The first `most` of the items, separated by commas, and how many more there are.
pub fn first_of(items: impl ExactSizeIterator<Item = String>, most: usize) -> String {
    let total = items.len();
    let mut text = items.take(most).collect::<Vec<_>>().join(", ");
    if total > most {
        let _ = write!(text, " and {} more", total - most);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cuts_at_characters() {
        assert_eq!(cut("abc".into(), 3), "abc");
        assert_eq!(cut("abcdef".into(), 5), "ab…");
        assert_eq!(cut("äöü".into(), 5), "ä…");
        assert_eq!(cut("äöü€".into(), 6), "ä…");
        assert!(cut("€".repeat(1000), 1024).len() <= 1024);
    }

    #[test]
    fn is_longer_by_its_characters() {
        for (text, characters) in [("", 0), ("a", 1), ("äö", 2), ("€€€", 3), ("𝄞𝄞", 2), ("abcdefghi", 9)]
        {
            for limit in 0..12 {
                assert_eq!(is_longer(text, limit), characters > limit, "{text} {limit}");
            }
        }
    }

    #[test]
    fn counts_and_lists() {
        assert_eq!(counted(1, "key"), "1 key");
        assert_eq!(counted(0, "key"), "0 keys");
        let names = ["a", "b", "c"];
        assert_eq!(listed(names.into_iter(), 2), "\"a\", \"b\" and 1 more");
        assert_eq!(listed(names.into_iter(), 3), "\"a\", \"b\", \"c\"");
    }
}

//! Finds the shell commands and SQL statements in a message, so that they are never wrapped or cut. Also finds its notes.
//!
//! A condition's message is a plain string, so a command is recognised by its wording.

use std::ops::Range;

use super::text;
use crate::api::stored_phrases::NOTE_SEPARATOR;

/// The beginnings of shell commands. A message introduces them with a colon. Only earlier releases wrote the last one.
const PROGRAMS: [&str; 4] = ["kubectl ", "helm ", "covenant ", "request=$("];

/// The beginnings of SQL statements.
const STATEMENTS: [&str; 10] = [
    "ALTER ",
    "COMMENT ON ",
    "CREATE ",
    "DO ",
    "DROP ",
    "GRANT ",
    "REASSIGN OWNED ",
    "REVOKE ",
    "ROLLBACK PREPARED ",
    "SELECT ",
];

/// The words that introduce an SQL statement. Elsewhere, as in "a DROP DATABASE was interrupted", it is only mentioned.
const BEFORE_STATEMENT: [&str; 4] = [": ", " run ", " runs ", " out with "];

/// The beginnings of prose that continues after a command.
const AFTER_COMMAND: [&str; 4] = [" (", " [", " Note:", " in the database "];

/// A message, divided at its first command.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Split<'a> {
    pub(crate) before: &'a str,
    /// The command, without the punctuation of the sentence around it.
    pub(crate) command: &'a str,
    pub(crate) after: &'a str,
}

/// Divides `text` at its first command. Returns `None` if there is no command.
pub(crate) fn split(text: &str) -> Option<Split<'_>> {
    // Skip double quotes, so that a name from a manifest is never presented as a command.
    let (before, rest) = unquoted(text, &["\""]).find(|(before, rest)| is_start(before, rest))?;
    let is_sql = starts_with_any(rest, &STATEMENTS);
    let mut positions = unquoted(rest, &["\"", "'", "$$"]);
    let end = positions.find_map(|(command, after)| Some((command, prose_after(command, after, is_sql)?)));
    let (command, after) = end.unwrap_or((rest, ""));
    Some(Split { before: before.trim_end(), command, after: after.trim_start() })
}

/// Ends `message` with a full stop, so that another sentence can follow. Adds none after the semicolon of an SQL statement.
pub(crate) fn with_full_stop(message: &str) -> String {
    if message.ends_with(['.', ';']) { message.to_owned() } else { format!("{message}.") }
}

/// Like [`text::cut`], but leaves out the whole sentence of a command that does not fit. Half a command may still run, and do
/// something else.
pub(crate) fn cut(mut message: String, limit: usize) -> String {
    if message.len() <= limit {
        return message;
    }
    let end = message.floor_char_boundary(limit.saturating_sub(text::ELLIPSIS.len()));
    let broken = sentences(&message)
        .map(|(sentence, _)| sentence)
        .find(|sentence| (sentence.start..=sentence.end).contains(&end));
    message.truncate(broken.map_or(end, |sentence| sentence.start));
    message + text::ELLIPSIS
}

/// Puts external text on one line by replacing its control characters, and [`cut`]s it to `limit` bytes.
pub(crate) fn bounded(text: &str, limit: usize) -> String {
    cut(text.chars().map(|letter| if letter.is_control() { ' ' } else { letter }).collect(), limit)
}

/// The notes that follow `message`. A quoted name cannot begin or end one.
pub(crate) fn notes(message: &str) -> Vec<&str> {
    let mut notes = Vec::new();
    let mut next = split_at_note(message);
    while let Some((_, rest)) = next {
        next = split_at_note(rest);
        notes.push(next.map_or(rest, |(note, _)| note));
    }
    notes
}

/// The errors of a spec that `message` has joined, for showing each on its own line.
pub(crate) fn spec_errors(message: &str) -> Vec<&str> {
    let mut errors = Vec::new();
    let mut rest = message;
    while let Some((error, next)) = unquoted(rest, &["\""]).find(|(_, next)| next.starts_with("; spec.")) {
        errors.push(error);
        rest = next.trim_start_matches([';', ' ']);
    }
    errors.push(if errors.is_empty() { rest } else { rest.strip_suffix('.').unwrap_or(rest) });
    errors
}

fn split_at_note(message: &str) -> Option<(&str, &str)> {
    unquoted(message, &["\""]).find_map(|(before, rest)| Some((before, rest.strip_prefix(NOTE_SEPARATOR)?)))
}

/// Whether `message` suggests a shell command.
pub(crate) fn has_shell_command(message: &str) -> bool {
    shell_sentence(message).is_some()
}

/// Prepares `message` to be shown together with `other`. A reader should have one thing to run, so if `other` has a shell
/// command, `message` loses the sentence with its own.
pub(crate) fn yield_to(mut message: String, other: &str) -> String {
    while has_shell_command(other)
        && let Some(sentence) = shell_sentence(&message)
    {
        message.replace_range(sentence, "");
        message.truncate(message.trim_end().len());
    }
    message
}

fn shell_sentence(message: &str) -> Option<Range<usize>> {
    sentences(message).find(|(_, command)| starts_with_any(command, &PROGRAMS)).map(|(sentence, _)| sentence)
}

/// Each command, with the position of the sentence that leads up to it. The first sentence of a message says what is wrong,
/// so there the position covers only the command.
fn sentences(message: &str) -> impl Iterator<Item = (Range<usize>, &str)> {
    let mut rest = message;
    std::iter::from_fn(move || {
        let Split { before, command, after } = split(rest)?;
        let offset = message.len() - rest.len();
        let start = match before.rfind(". ") {
            Some(stop) => offset + stop + ". ".len(),
            None if offset == 0 => before.len() + " ".len(),
            None => offset,
        };
        rest = after;
        Some((start..message.len() - after.len(), command))
    })
}

fn is_start(before: &str, rest: &str) -> bool {
    if starts_with_any(rest, &PROGRAMS) {
        return before.ends_with(": ");
    }
    starts_with_any(rest, &STATEMENTS) && BEFORE_STATEMENT.iter().any(|words| before.ends_with(words))
}

/// If the command ends between `command` and `after`, returns the prose that follows it.
fn prose_after<'a>(command: &str, after: &'a str, is_sql: bool) -> Option<&'a str> {
    if is_sql && command.ends_with(';') {
        let has_next_statement = starts_with_any(after.trim_start(), &STATEMENTS);
        if has_next_statement {
            return None;
        }
        return Some(after.strip_prefix('.').unwrap_or(after));
    }

    if !is_sql && let Some(prose) = after.strip_prefix("; ") {
        return Some(prose);
    }

    // A dot can also be a path, as in `helm template ..`.
    let is_path = command.ends_with([' ', '.', '/']);
    let is_full_stop = !is_path && (after == "." || after.starts_with(". "));
    if is_full_stop {
        return after.strip_prefix('.');
    }
    starts_with_any(after, &AFTER_COMMAND).then_some(after)
}

/// Iterates over the positions in `text` that are outside `quotes`. Each item is the text before and after the position.
fn unquoted<'a>(text: &'a str, quotes: &'static [&str]) -> impl Iterator<Item = (&'a str, &'a str)> {
    let mut position = 0;
    std::iter::from_fn(move || {
        let (before, rest) = text.split_at_checked(position)?;
        let first = rest.chars().next()?;
        position += quotes.iter().find_map(|quote| quoted_length(rest, quote)).unwrap_or(first.len_utf8());
        Some((before, rest))
    })
}

/// The length of the quotation that `text` starts with, including both quotes.
fn quoted_length(text: &str, quote: &str) -> Option<usize> {
    let content = text.strip_prefix(quote)?;
    let is_escaped = |end: usize| {
        let inside = content.get(..end).unwrap_or_default();
        let backslashes = inside.chars().rev().take_while(|letter| *letter == '\\').count();
        quote == "\"" && backslashes % 2 == 1
    };
    let (end, _) = content.match_indices(quote).find(|(end, _)| !is_escaped(*end))?;
    Some(end + 2 * quote.len())
}

fn starts_with_any(text: &str, beginnings: &[&str]) -> bool {
    beginnings.iter().any(|beginning| text.starts_with(beginning))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn command_is_separated_from_its_sentence() {
        for (text, command, after) in [
            ("To free it: kubectl delete pgdb a.b.", "kubectl delete pgdb a.b", ""),
            ("Run: kubectl get a. Then wait.", "kubectl get a", "Then wait."),
            ("Run: kubectl get a; then wait", "kubectl get a", "then wait"),
            (
                "Run: kubectl patch -p '[{\"a\": \"b. C\"}]' (why).",
                "kubectl patch -p '[{\"a\": \"b. C\"}]'",
                "(why).",
            ),
            ("render it: helm template . | covenant scan .", "helm template . | covenant scan .", ""),
            ("render it: helm template a [Name]", "helm template a", "[Name]"),
            (
                "It runs: REVOKE a FROM b; DROP OWNED BY b; Then go.",
                "REVOKE a FROM b; DROP OWNED BY b;",
                "Then go.",
            ),
            (
                "It runs: DO 'BEGIN DROP OWNED BY b; END'; Then go.",
                "DO 'BEGIN DROP OWNED BY b; END';",
                "Then go.",
            ),
            ("It runs: DO $$BEGIN a; IN (b); END$$;.", "DO $$BEGIN a; IN (b); END$$;", ""),
            ("It runs: ALTER ROLE \"a; b\" LOGIN Note: more.", "ALTER ROLE \"a; b\" LOGIN", "Note: more."),
            (
                "it runs CREATE EXTENSION \"a\" in the database \"b\"",
                "CREATE EXTENSION \"a\"",
                "in the database \"b\"",
            ),
        ] {
            let found = split(text).unwrap();
            assert_eq!((found.command, found.after), (command, after), "{text}");
        }
    }

    #[test]
    fn mentions_and_quoted_names_are_not_commands() {
        for text in [
            "a DROP DATABASE was interrupted",
            "as kubectl reads it",
            r#"the key "a: kubectl delete ns b" is missing"#,
            r#"the key "a\": kubectl delete ns b" is missing"#,
        ] {
            assert_eq!(split(text), None);
        }
    }

    #[test]
    fn no_limit_cuts_a_command() {
        let commands = ["DROP OWNED BY a, b; DROP ROLE a;", "covenant revoke pgdb/orders-2"];
        let message = format!(
            "Für sie, run: {} It stays. To end it: {}. Then wait a moment.",
            commands[0], commands[1]
        );
        for limit in 3..=message.len() {
            let short = cut(message.clone(), limit);
            assert!(short.len() <= limit);
            assert!(sentences(&short).all(|(_, command)| commands.contains(&command)), "{short}");
        }
        assert!(cut(message.clone(), message.len() - 1).contains(commands[1]));
        assert!(cut(message.clone(), message.len() - 25).ends_with("It stays. …"));
    }

    #[test]
    fn only_a_shell_command_displaces_another() {
        let message = "It is kept. To end it: covenant revoke pgdb/a. Then wait.";
        assert_eq!(yield_to(message.to_owned(), "First: kubectl get a"), "It is kept. Then wait.");
        assert_eq!(yield_to(message.to_owned(), "First: DROP ROLE a;"), message);
    }
}

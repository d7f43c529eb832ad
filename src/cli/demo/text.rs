//! Prints the demo's text so that it fits the terminal.

use std::fmt::Display;
use std::io::{self, IsTerminal as _, Write as _};
use std::path::Path;

use crate::cli::layout::{self, Paint, Style};
use crate::format::shell;

/// What kubectl puts between the columns of a table.
const COLUMN_GAP: &str = "   ";

/// The width of the terminal, or 80 columns if the output is redirected.
pub(super) fn width() -> usize {
    if io::stdout().is_terminal() { Style::of_output().width } else { 80 }
}

/// Prints one line as it is. Write errors, such as a closed pipe, are ignored.
pub(super) fn say(line: impl Display) {
    let _ = writeln!(io::stdout(), "{line}");
}

/// Wraps `text`, and leaves `margin` columns free on the right.
pub(super) fn wrap(text: &str, margin: usize) -> String {
    layout::wrapped(text, 0, 0, width().saturating_sub(margin))
}

pub(super) fn prose(text: &str) {
    say(wrap(text, 0));
}

pub(super) fn heading(text: &str) {
    say(format_args!("\n{}", Style::of_output().paint(Paint::Bold, &wrap(text, 0))));
}

/// The last line of a tour with `count` unexpected results.
pub(super) fn unexpected(count: usize) -> String {
    let things = if count == 1 { "thing was" } else { "things were" };
    format!("{count} {things} not as expected, see above.")
}

/// Prints the output of a command. Long messages are wrapped, and the rows of tables are not.
pub(super) fn output(text: &str) {
    let width = width();
    for line in text.trim_end().lines() {
        let words = line.trim_start();
        if line.chars().count() <= width || words.contains(COLUMN_GAP) {
            say(line);
        } else {
            say(layout::fault(words, line.len() - words.len(), width).trim_end());
        }
    }
}

/// A path as one word of a shell command.
pub(super) fn quote(path: &Path) -> String {
    shell::quote(&path.to_string_lossy()).into_owned()
}

/// Breaks a shell command into continued lines that fit behind the prompt `$ `.
pub(super) fn command(line: &str) -> String {
    continued(line, width())
}

fn continued(line: &str, width: usize) -> String {
    const CONTINUATION: &str = " \\";
    const INDENTATION: &str = "    ";

    // Inside single quotes, a backslash does not continue the line.
    let mut is_quoted = false;
    let mut words = line.split(|letter| {
        is_quoted ^= letter == '\'';
        letter == ' ' && !is_quoted
    });

    let mut text = words.next().unwrap_or_default().to_owned();
    let mut column = "$ ".len() + text.len();
    for word in words {
        if column + 1 + word.len() + CONTINUATION.len() > width {
            text.extend([CONTINUATION, "\n", INDENTATION, word]);
            column = INDENTATION.len() + word.len();
        } else {
            text.extend([" ", word]);
            column += 1 + word.len();
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_unexpected_result_is_singular() {
        assert!(unexpected(1).starts_with("1 thing was "));
        assert!(unexpected(2).starts_with("2 things were "));
    }

    #[test]
    fn command_is_continued_outside_single_quotes() {
        let line = "psql -c 'SELECT 1, 2' -At";
        assert_eq!(continued(line, 80), line);
        assert_eq!(continued(line, 20), "psql -c \\\n    'SELECT 1, 2' \\\n    -At");
    }
}

//! Colours and line wrapping for text output.

use std::io::{self, IsTerminal as _};

use terminal_size::{Width, terminal_size};

/// The line width, in characters, if the output is not a terminal.
const WIDTH: usize = 100;

/// The markers that introduce a suggested shell command in a message. The rest of the message is the command, and is not
/// wrapped.
const COMMANDS: [&str; 3] = [": kubectl ", ": helm ", ": covenant "];

/// The colour and width settings for text output.
#[derive(Clone, Copy, Debug)]
pub struct Style {
    /// Whether to use ANSI colours.
    pub colour: bool,
    /// The maximum line width, in characters.
    pub width: usize,
}

impl Style {
    /// The style for standard output: the terminal's width and colours, or plain text if it is redirected.
    pub fn of_output() -> Self {
        let is_terminal = io::stdout().is_terminal();
        let terminal = if is_terminal { terminal_size() } else { None };
        // Some terminals report 0 if the width is unknown.
        let columns = terminal.map(|(Width(columns), _)| usize::from(columns)).filter(|columns| *columns > 0);
        let colour = is_terminal
            && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty())
            && std::env::var_os("TERM").is_none_or(|terminal| terminal != "dumb");
        Self { colour, width: columns.unwrap_or(WIDTH) }
    }

    /// Wraps `text` in ANSI colour codes, if colours are enabled.
    pub fn paint(self, paint: Paint, text: &str) -> String {
        let code = match paint {
            Paint::Bold => "1",
            Paint::Red => "1;31",
            Paint::Yellow => "1;33",
            Paint::Cyan => "36",
        };
        if self.colour { format!("\u{1b}[{code}m{text}\u{1b}[0m") } else { text.to_owned() }
    }
}

/// The colours of text output.
#[derive(Clone, Copy, Debug)]
pub enum Paint {
    /// Headings.
    Bold,
    /// Errors.
    Red,
    /// Warnings.
    Yellow,
    /// Shell commands.
    Cyan,
}

/// Formats a problem with a hanging indent. Text with a kubectl command is not wrapped, so that it can be copied.
pub fn fault(text: &str, indentation: usize, width: usize) -> String {
    let width = if text.contains("kubectl ") { usize::MAX } else { width };
    format!("{:indentation$}{}\n", "", wrapped(text, indentation, indentation + 2, width))
}

/// Formats a remedy, to be printed below its problem.
pub fn remedy(text: &str, indentation: usize, width: usize) -> String {
    let words = wrapped(text, indentation + 2, indentation + 2, width);
    format!("{:indentation$}→ {words}\n", "")
}

/// Wraps `text` at spaces to `width`. The first line starts at column `taken`, the others at `indentation`. Words and
/// suggested commands are never split. No final line break is added.
pub fn wrapped(text: &str, taken: usize, indentation: usize, width: usize) -> String {
    let commands = COMMANDS.iter().filter_map(|start| text.find(start));
    let (prose, command) =
        commands.min().and_then(|colon| text.split_at_checked(colon + 1)).unwrap_or((text, ""));
    let mut lines = String::with_capacity(text.len());
    let mut column = taken;
    for (place, word) in prose.split(' ').chain(command.strip_prefix(' ')).enumerate() {
        let length = word.chars().count();
        if place > 0 {
            // Never start a line with "::", because GitHub Actions would run it as a workflow command.
            let may_begin_line = !word.is_empty() && !word.starts_with("::");
            if may_begin_line && column + 1 + length > width && column > indentation {
                lines.push('\n');
                lines.extend(std::iter::repeat_n(' ', indentation));
                column = indentation;
            } else {
                lines.push(' ');
                column += 1;
            }
        }
        lines.push_str(word);
        column += length;
    }
    lines
}

/// Wraps and indents paragraphs that are separated by blank lines. Every line ends in a line break.
pub fn paragraphs(text: &str, indentation: usize, width: usize) -> String {
    let paragraphs = text.split("\n\n").map(|paragraph| {
        let words = paragraph.split_whitespace().collect::<Vec<_>>().join(" ");
        let lines = wrapped(&words, indentation, indentation, width);
        format!("{:indentation$}{lines}\n", "")
    });
    paragraphs.collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_broken_at_spaces_and_words_stay_whole() {
        assert_eq!(wrapped("one two three", 4, 2, 11), "one two\n  three");
        assert_eq!(wrapped("one  two", 0, 2, 80), "one  two", "what is quoted keeps its spaces");
        assert_eq!(wrapped("much-too-long x", 0, 2, 5), "much-too-long\n  x");
        assert_eq!(wrapped("é é é", 0, 0, 3), "é é\né", "characters count, not bytes");
        assert_eq!(wrapped("", 3, 2, 80), "");
    }

    #[test]
    fn a_command_stays_whole() {
        assert_eq!(remedy("make it, or look", 2, 14), "  → make it,\n    or look\n");
        assert_eq!(
            fault("run kubectl get secret a-long-name", 2, 14),
            "  run kubectl get secret a-long-name\n"
        );
    }

    #[test]
    fn a_suggested_command_is_one_line_and_no_line_is_a_workflow_command() {
        assert_eq!(
            wrapped("do this: helm template 'a b' | c", 0, 1, 9),
            "do this:\n helm template 'a b' | c"
        );
        assert_eq!(wrapped("one  ::error::x two", 0, 1, 3), "one  ::error::x\n two");
    }

    #[test]
    fn paragraphs_stay_apart() {
        assert_eq!(paragraphs("one\ntwo three\n\nfour", 2, 9), "  one two\n  three\n\n  four\n");
    }
}

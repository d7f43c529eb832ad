//! How a command ends: one line for a person, one code for a pipeline.

use std::fmt::Display;
use std::io::{self, Write as _};
use std::process::ExitCode;

use crate::go::quote;

/// The exit codes of every command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Code {
    /// Done, nothing to complain about.
    Good = 0,
    /// Done, and something is wrong with what was looked at.
    Found = 1,
    /// A flag is wrong, or something that is needed cannot be read or had.
    Unusable = 2,
}

impl From<Code> for ExitCode {
    fn from(code: Code) -> Self {
        Self::from(code as u8)
    }
}

/// Why a command does not do, or not finish, its work. The text is one line that names what is wrong and what to do.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{text}")]
pub struct Failure {
    code: Code,
    text: String,
}

impl Failure {
    /// Nothing was done: `what` is wrong, `remedy` is what to do about it. Exit code 2.
    pub fn new(what: impl Display, remedy: impl Display) -> Self {
        Self::unusable(format!("{what}; {remedy}"))
    }

    /// An error that no input should cause. Exit code 2.
    pub fn internal(what: impl Display) -> Self {
        Self::new(what, "this is a fault of the program; please report it")
    }

    /// Nothing was done, for a reason that says what to do. Exit code 2.
    pub fn unusable(why: impl Display) -> Self {
        Self { code: Code::Unusable, text: one_line(&why.to_string()) }
    }

    /// Something went wrong on the way. Exit code 1.
    pub fn stopped(what: impl Display) -> Self {
        Self { code: Code::Found, text: one_line(&what.to_string()) }
    }

    /// The exit code.
    pub const fn code(&self) -> Code {
        self.code
    }
}

/// Tells a person on standard error. Where that cannot be written, as when its reader has gone or the disk is full, the work
/// goes on: the report and the exit code still count.
pub fn tell(what: impl Display) {
    let _ = writeln!(io::stderr(), "covenant: {}", printable(&what.to_string()));
}

/// The text on one line: whatever breaks a line becomes a space, and nothing steers the terminal.
fn one_line(text: &str) -> String {
    printable(&crate::process::exit::one_line(text))
}

/// Text from a file or a cluster must not steer the terminal, nor read as something else than it is: what does not print,
/// line breaks too, is written as an escape. So is a leading colon: the text may begin a line, and GitHub Actions runs a
/// line that begins with `::` as a workflow command. So is the start of `##[` and `##vso[`, which GitHub Actions and Azure
/// Pipelines run anywhere in a line.
pub fn printable(text: &str) -> String {
    let mut visible = quote::visible(text);
    if visible.contains("##") {
        visible = visible.replace("##[", r"#\x23[").replace("##vso[", r"#\x23vso[");
    }
    if visible.trim_start().starts_with(':') { visible.replacen(':', r"\x3a", 1) } else { visible }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_from_the_input_is_no_command_of_a_ci_system() {
        for (text, printed) in [
            (" ::error::x", r" \x3a:error::x"),
            ("a ##[error]b ###[group]", r"a #\x23[error]b ##\x23[group]"),
            ("a ##vso[task.complete]", r"a #\x23vso[task.complete]"),
            ("## a::b #[c]", "## a::b #[c]"),
        ] {
            assert_eq!(printable(text), printed);
        }
    }
}

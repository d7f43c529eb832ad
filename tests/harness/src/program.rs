//! Runs a program and captures its exit code and output.

use std::fmt;
use std::io::Write as _;
use std::path::Path;
use std::process::{self, Stdio};

use serde_json::Value;

use crate::environment::Command;
use crate::{binary, program};

/// The exit code, stdout and stderr of a finished program.
pub struct Run {
    pub code: i32,
    pub out: String,
    pub err: String,
}

impl Run {
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.out).unwrap_or_else(|error| panic!("{error}: {}{}", self.out, self.err))
    }

    #[track_caller]
    pub fn assert_code(&self, code: i32) -> &Self {
        assert_eq!(self.code, code, "the exit code\n{self}");
        self
    }

    /// Asserts that stdout contains `text`.
    #[track_caller]
    pub fn assert_prints(&self, text: &str) -> &Self {
        assert!(self.out.contains(text), "stdout lacks {text:?}\n{self}");
        self
    }

    /// Asserts that stdout does not contain `text`. It may still be in stderr.
    #[track_caller]
    pub fn assert_stdout_lacks(&self, text: &str) -> &Self {
        assert!(!self.out.contains(text), "stdout has {text:?}\n{self}");
        self
    }

    #[track_caller]
    pub fn assert_stderr_has(&self, text: &str) -> &Self {
        assert!(self.err.contains(text), "stderr lacks {text:?}\n{self}");
        self
    }
}

impl fmt::Display for Run {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "stdout:\n{}\nstderr:\n{}", self.out, self.err)
    }
}

/// Runs `command` with `input` on its stdin, and waits for it to exit.
pub fn run(command: &mut process::Command, input: &str) -> Run {
    let mut child =
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    // Ignore a broken pipe: the program exits without reading its input if the flags are invalid.
    let _ = child.stdin.take().unwrap().write_all(input.as_bytes());
    let output = child.wait_with_output().unwrap();
    Run {
        code: output.status.code().unwrap(),
        out: String::from_utf8(output.stdout).unwrap(),
        err: String::from_utf8(output.stderr).unwrap(),
    }
}

pub fn covenant(kubeconfig: &Path, arguments: &[&str], input: &str) -> Run {
    let mut command = Command::new(binary("covenant"));
    command.args(arguments).env("KUBECONFIG", kubeconfig);
    program::run(&mut command, input)
}

/// Collapses all whitespace to single spaces, so that assertions do not depend on line wrapping.
pub fn unwrapped(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

//! Builds and queries the Go program in `tests/assets/go-oracle`.

use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::OnceLock;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use harness::environment::Command;
use serde::Deserialize;

/// One input for the Go program to evaluate, such as a pattern or a duration.
pub struct Question(serde_json::Value);

impl Question {
    pub fn new(kind: &str, text: &[u8]) -> Self {
        Self(serde_json::json!({ "kind": kind, "text": STANDARD.encode(text) }))
    }

    pub fn with_values(mut self, values: &[Vec<u8>]) -> Self {
        self.0["values"] = values.iter().map(|value| STANDARD.encode(value)).collect();
        self
    }
}

/// The Go program's result for one `Question`. Fields that do not apply to that kind of question are empty.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct Answer {
    pub error: String,
    pub matches: Vec<bool>,
    pub nanoseconds: String,
    pub written: String,
    pub json: String,
    pub valid: bool,
}

/// The compiled Go program, whose results the tests treat as correct.
pub struct Oracle {
    program: PathBuf,
}

impl Oracle {
    /// Returns the shared oracle, building the Go program on first use.
    pub fn get() -> &'static Self {
        static ORACLE: OnceLock<Oracle> = OnceLock::new();
        ORACLE.get_or_init(|| {
            Self::build().unwrap_or_else(|why| panic!("needs go 1.27 or later on the PATH: {why}"))
        })
    }

    fn build() -> Result<Self, String> {
        let program = Path::new(env!("CARGO_TARGET_TMPDIR")).join("go-oracle");
        let built = Command::downloading("go")
            .args(["build", "-o"])
            .arg(&program)
            .arg(".")
            .current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/assets/go-oracle"))
            .output()
            .map_err(|error| error.to_string())?;
        if !built.status.success() {
            return Err(String::from_utf8_lossy(&built.stderr).trim().to_owned());
        }
        Ok(Self { program })
    }

    /// Runs the Go program on all `questions`, and returns the answers in the same order.
    pub fn ask(&self, questions: &[Question]) -> Vec<Answer> {
        let mut child =
            Command::new(&self.program).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let mut input = child.stdin.take().unwrap();
        let output = BufReader::new(child.stdout.take().unwrap());
        let answers: Vec<Answer> = std::thread::scope(|scope| {
            // Write from another thread. Otherwise this process and the Go program would deadlock when the pipes fill up.
            scope.spawn(move || {
                for question in questions {
                    writeln!(input, "{}", question.0).unwrap();
                }
            });
            output.lines().map(|line| serde_json::from_str(&line.unwrap()).unwrap()).collect()
        });
        assert!(child.wait().unwrap().success());
        assert_eq!(answers.len(), questions.len(), "Go stopped before it had answered everything");
        answers
    }
}

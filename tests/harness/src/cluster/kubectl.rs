//! The one way to run `kubectl`. A command that fails is no panic: the test calls `success` or `failure` on the result.

use covenant::controlplane::Output;
use serde_json::Value;

use super::Cluster;

impl Cluster {
    /// Runs `kubectl` as the administrator.
    #[must_use]
    pub fn kubectl(&self, arguments: &[&str]) -> Output {
        self.kubectl_with_input(arguments, "")
    }

    /// Like [`Self::kubectl`], with `input` on its standard input, for `-f -`.
    #[must_use]
    pub fn kubectl_with_input(&self, arguments: &[&str], input: &str) -> Output {
        let stream = list_as_stream(input);
        let output =
            self.plane.kubectl(arguments, Some(stream.as_deref().unwrap_or(input))).expect("kubectl runs");
        if !arguments.iter().any(|argument| *argument == "get" || argument.starts_with("--dry-run")) {
            self.wait_for_reported(&output.stdout);
        }
        output
    }
}

/// The items of a JSON `List`, one after the other. For a `List`, kubectl makes the API server build its whole OpenAPI v2
/// document, and gives up after 32 seconds. Single objects are validated by the server.
fn list_as_stream(input: &str) -> Option<String> {
    let list: Value = serde_json::from_str(input).ok()?;
    let items: Vec<String> = list.get("items")?.as_array()?.iter().map(Value::to_string).collect();
    (!items.is_empty()).then(|| items.join("\n"))
}

/// Assertions on the result of a command.
pub trait Finished {
    /// Asserts that the command succeeded, and returns its stdout.
    fn success(self) -> String;
    /// Asserts that the command failed, and returns its stderr.
    fn failure(self) -> String;
}

impl Finished for Output {
    #[track_caller]
    fn success(self) -> String {
        assert!(self.is_success(), "the command failed: {self:#?}");
        self.stdout
    }

    #[track_caller]
    fn failure(self) -> String {
        assert!(!self.is_success(), "the command succeeded: {self:#?}");
        self.stderr
    }
}

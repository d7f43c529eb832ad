//! The report entries and findings of `check` and `scan`, and their shared output formats: SARIF, JUnit and GitHub
//! annotations.

mod annotations;
mod entry;
mod files;
mod junit;
mod sarif;

use std::io::{self, IsTerminal as _};

use schemars::JsonSchema;

pub(crate) use self::entry::Identity;
pub(crate) use self::entry::{
    Condition, Entry, Finding, Part, Verdict, Violation, WorkloadFinding, findings,
};
use self::files::FileNames;
use super::exit::{Code, Failure};
use super::layout::{Paint, Style};
use super::stdout::{print, print_json};
pub(crate) use super::words::CheckReason;
use crate::rules::finding::Severity;

/// The `apiVersion` of the JSON output of `check`, `scan` and `status`.
pub(crate) const API_VERSION: &str = "covenant/v1";

/// The exit code for a report: 2 if any input was unreadable, 1 if there are errors, otherwise 0.
pub(crate) fn exit_code(entries: &[Entry]) -> Code {
    if entries.iter().any(Entry::is_unreadable) {
        Code::Unusable
    } else if findings(entries).any(|(_, finding)| finding.severity == Severity::Error) {
        Code::Found
    } else {
        Code::Good
    }
}

/// Whether the output goes to the log of a GitHub Actions workflow, where annotations are the default.
pub(crate) fn is_for_workflow() -> bool {
    std::env::var_os("GITHUB_ACTIONS").is_some_and(|value| value == "true") && !io::stdout().is_terminal()
}

/// The workflow commands that annotate the findings in GitHub.
pub(crate) fn annotations(entries: &[Entry]) -> String {
    annotations::render(entries, &FileNames::of_process())
}

/// Prints the findings as a SARIF log.
pub(crate) fn print_sarif(entries: &[Entry]) -> Result<Code, Failure> {
    print_json(&sarif::log(entries, &FileNames::of_process()))
}

/// Prints the entries as the JUnit report of `command`.
pub(crate) fn print_junit(command: &str, entries: &[Entry]) -> Result<Code, Failure> {
    print(&junit::render(command, entries).map_err(Failure::internal)?)
}

/// The JSON Schema of a report, generated from its types.
pub(crate) fn schema<T: JsonSchema>() -> String {
    let settings = schemars::generate::SchemaSettings::draft2020_12().for_serialize();
    format!("{:#}\n", settings.into_generator().into_root_schema_for::<T>().to_value())
}

/// Colours `word` by severity: red for errors, yellow for warnings.
pub(crate) fn painted(word: &str, severity: Severity, style: Style) -> String {
    match severity {
        Severity::Error => style.paint(Paint::Red, word),
        Severity::Warning => style.paint(Paint::Yellow, word),
        Severity::Note => word.to_owned(),
    }
}

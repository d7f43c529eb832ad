//! Generates `docs/reference/findings.md`, which shows each finding of `covenant scan` with an example from
//! `examples/REASON.diff`.
//!
//! An example starts with a `$ ` command line, followed by files that each begin with a line `# NAME`. Lines marked `-` are
//! only in the broken version, and lines marked `+` only in the fixed version.

use covenant::rules::scan::ScanReason;
use harness::environment::Command;
use harness::program::run;

use super::{Page, read};
use crate::check::harness::Folder;
use crate::repository::GIT_ENVIRONMENT;
use crate::tools::{HELMS, path_with};

/// The findings that only occur in a live cluster, each with its remedy. They have no example file; `tests/apiserver` covers
/// them.
const CLUSTER_ONLY: [(ScanReason, &str); 5] = [
    (ScanReason::StalePods, "Restart the workload, as the note says."),
    (ScanReason::NotReadable, "Ask for the permission, or scan one namespace with `-n`."),
    (
        ScanReason::MakerFailing,
        "Repair that object, or the store or issuer that the warning names. For a Tenant, run `covenant status`.",
    ),
    (ScanReason::HostNotCovered, "Issue a certificate for those hosts, or name another Secret."),
    (ScanReason::PullLoginMissing, "If the image is private, add credentials for its exact host and port."),
];

#[test]
fn findings() {
    let mut page = Page::new(
        "Findings of covenant scan",
        "In each example, the lines with `-` cause the finding, and the lines with `+` remove it. A line `# NAME` begins a file.\n\
         [Scan](../scan/scan.md) describes the command.",
    );

    for reason in ScanReason::ALL {
        let meaning = reason.explain().split_whitespace().collect::<Vec<_>>().join(" ");
        page.block(&format!("## {reason}\n\n{meaning}"));
        if let Some((_, remedy)) = CLUSTER_ONLY.iter().find(|(known, _)| known == reason) {
            page.block(&format!("Only `--server` reports it. {remedy}"));
            continue;
        }
        // An example has only one commit.
        if *reason == ScanReason::BaseNotAncestor {
            page.block("Pass `--base \"$(git merge-base origin/main HEAD)\"`, or rebase your branch.");
            continue;
        }

        let example = read(format!("tests/cli/reference/examples/{reason}.diff"));
        let (severity, message) = run_example(*reason, &example);
        page.block(&format!("```diff\n{example}```\n\n```text\n{severity}: {message}\n```"));
    }

    page.assert_current("findings.md");
}

/// Returns the severity and message of the finding that `example` demonstrates.
///
/// An example has a fixed and a broken version, and this function scans both. It commits the fixed version to Git first, so
/// that `--base` has a revision to compare with.
fn run_example(reason: ScanReason, example: &str) -> (String, String) {
    let folder = Folder::new(&format!("example-{reason}"));
    let scan = |left_out: char| {
        let lines = example.lines().filter(|line| !line.starts_with(left_out));
        let text = lines.flat_map(|line| [line.get(1..).unwrap_or_default(), "\n"]).collect::<String>();
        let mut parts = text.split("\n# ");
        let arguments: Vec<_> =
            parts.next().unwrap().strip_prefix("$ covenant ").unwrap().split(' ').collect();
        for (name, content) in parts.map(|file| file.split_once('\n').unwrap()) {
            folder.file(name, format!("{content}\n"));
        }
        if left_out == '-' {
            for command in [&["init", "-q"][..], &["add", "."], &["commit", "-qm", "right"]] {
                assert!(
                    Command::new("git")
                        .args(command)
                        .current_dir(&folder.path)
                        .envs(GIT_ENVIRONMENT)
                        .status()
                        .unwrap()
                        .success()
                );
            }
        }
        let mut command = Command::new(env!("CARGO_BIN_EXE_covenant"));
        command
            .args(arguments)
            .args(["-o", "json"])
            .current_dir(&folder.path)
            .env("PATH", path_with(&HELMS[1]));
        run(&mut command, "").json()["findings"].as_array().unwrap().clone()
    };
    let (right, wrong) = (scan('-'), scan('+'));
    let is_fine = right.iter().all(|it| it["severity"] == "note" && it["reason"] != reason.as_str());
    assert!(is_fine, "the right version of {reason} has {right:?}");
    let finding = wrong.iter().find(|it| it["reason"] == reason.as_str());
    let finding = finding.unwrap_or_else(|| panic!("the wrong version of {reason} has only {wrong:?}"));
    let text = |field: &str| finding[field].as_str().unwrap().to_owned();
    (text("severity"), text("message"))
}

//! Generates `docs/reference/findings.md`, which shows each finding of `covenant scan` with an example from
//! `examples/REASON.diff`, and follows the advice that those examples get.

use covenant::cli::ScanReason;
use harness::environment::Command;
use harness::examples::{self, Example};
use harness::program::{Run, run};
use serde_json::Value;

use super::Page;
use crate::repository::Repository;
use crate::tools::{HELMS, KUBECTL, path_with};

/// A message should have about 300 characters at most.
const LONGEST_MESSAGE: usize = 325;

/// The findings that only occur in a live cluster, each with its remedy. They have no example file; `tests/apiserver` covers
/// them.
const CLUSTER_ONLY: [(ScanReason, &str); 6] = [
    (ScanReason::StalePods, "Restart the workload, as the note says."),
    (ScanReason::KeyLeftBehind, "If no program needs the key, remove it with the command in the note."),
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

        let example = examples::diff(*reason);
        let finding = Broken::new(*reason).finding;
        let [severity, message] = ["severity", "message"].map(|field| finding[field].as_str().unwrap());
        assert!(message.len() <= LONGEST_MESSAGE, "{} characters: {message}", message.len());
        page.block(&format!("```diff\n{example}```\n\n```text\n{severity}: {message}\n```"));
    }

    page.assert_current("findings.md");
}

#[test]
fn made_elsewhere_and_ignore_end_each_finding_or_the_scan_says_why_not() {
    let has_example = |reason: &&ScanReason| {
        **reason != ScanReason::BaseNotAncestor && CLUSTER_ONLY.iter().all(|(known, _)| known != *reason)
    };
    for &reason in ScanReason::ALL.iter().filter(has_example) {
        let broken = Broken::new(reason);
        let secret = broken.finding["secret"].as_str().unwrap_or("mail").rsplit('/').next().unwrap();
        if broken.finding["message"].as_str().unwrap().contains("--made-elsewhere") {
            let run = broken.scan(&["--made-elsewhere", secret]);
            assert_eq!(find(&run, reason), None, "--made-elsewhere {secret}");
        }

        let entry = format!("scan: {{ignore: [{{finding: {reason}, secret: {secret}}}]}}\n");
        broken.repository.file(".covenant.yaml", &entry);
        let run = broken.scan(&[]);
        if run.code == 2 {
            let is_explained = run.err.contains("cannot be ignored") || run.err.contains("made-elsewhere");
            assert!(is_explained, "{entry}{}", run.err);
        } else if broken.finding["secret"].is_null() {
            assert_ne!(reason, ScanReason::NotInjected);
            run.assert_prints("cannot match a finding that names no Secret");
        } else {
            assert_eq!(find(&run, reason), None, "{entry}");
        }
    }
}

#[test]
fn kustomize_builds_the_corrected_overlay_without_the_values_of_another() {
    let repository = Repository::without_git("example-overlay");
    Example::corrected(ScanReason::MakerLeftOut).write_to(&repository.path(""));

    for (overlay, other) in [("dev", "prod"), ("prod", "dev")] {
        let built = run(Command::new(&*KUBECTL).arg("kustomize").arg(repository.path(overlay)), "");
        built.assert_code(0).assert_prints(&format!("key: {overlay}/mail")).assert_stdout_lacks(other);
    }
}

/// A repository with the broken version of an example. The corrected version is committed, so that `--base` has a revision
/// to compare with.
struct Broken {
    repository: Repository,
    example: Example,
    /// The finding that the example demonstrates.
    finding: Value,
}

impl Broken {
    /// Also asserts that the corrected version passes the scan.
    fn new(reason: ScanReason) -> Self {
        let repository = Repository::new(&format!("example-{reason}"));
        let corrected = Example::corrected(reason);
        corrected.write_to(&repository.path(""));
        let report = scan(repository.commit(), &corrected, &[]).json();
        let mut findings = report["findings"].as_array().unwrap().iter();
        let is_fine = findings.all(|it| it["severity"] == "note" && it["reason"] != reason.as_str());
        assert!(is_fine, "the corrected version of {reason} has {}", report["findings"]);

        let example = Example::broken(reason);
        for path in corrected.files.keys() {
            std::fs::remove_file(repository.path(path)).unwrap();
        }
        example.write_to(&repository.path(""));
        let run = scan(&repository, &example, &[]);
        let finding = find(&run, reason).unwrap_or_else(|| panic!("no {reason} in {}", run.out));
        Self { repository, example, finding }
    }

    fn scan(&self, flags: &[&str]) -> Run {
        scan(&self.repository, &self.example, flags)
    }
}

fn scan(repository: &Repository, example: &Example, flags: &[&str]) -> Run {
    let mut command = Command::new(env!("CARGO_BIN_EXE_covenant"));
    command.args(&example.arguments).args(flags).args(["-o", "json"]);
    run(command.current_dir(repository.path("")).env("PATH", path_with(&HELMS[1])), "")
}

fn find(run: &Run, reason: ScanReason) -> Option<Value> {
    run.json()["findings"].as_array().unwrap().iter().find(|it| it["reason"] == reason.as_str()).cloned()
}

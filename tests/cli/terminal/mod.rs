//! Compares what the commands print on a terminal of 80 columns with the files in `snapshots`. Set `COVENANT_UPDATE=1` to
//! rewrite those files, and review the diff.
#![cfg(target_os = "linux")]

use std::path::{Path, PathBuf};

use harness::environment::Command;

use crate::check::harness::run;

const COLUMNS: usize = 80;

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cli/terminal")
}

/// Runs `covenant` in the folder `input`. `script`, from util-linux, gives it a pseudo-terminal.
fn on_terminal(arguments: &str) -> String {
    let line = format!("stty rows 40 cols {COLUMNS}; '{}' {arguments}", env!("CARGO_BIN_EXE_covenant"));
    let mut script = Command::new("script");
    script.args(["-qec", &line, "/dev/null"]).current_dir(folder().join("input")).env("NO_COLOR", "1");
    String::from_utf8(script.output().unwrap().stdout).unwrap().replace("\r\n", "\n")
}

fn assert_snapshot(name: &str, arguments: &str) {
    let printed = on_terminal(arguments);
    assert!(printed.lines().all(|line| line.chars().count() <= COLUMNS), "{printed}");
    let snapshot = format!("$ covenant {arguments}\n{printed}");
    let file = folder().join(format!("snapshots/{name}.txt"));
    if std::env::var_os("COVENANT_UPDATE").is_some() {
        std::fs::write(&file, &snapshot).unwrap();
    }
    assert!(std::fs::read_to_string(file).unwrap() == snapshot, "{name}.txt differs from:\n{snapshot}");
}

#[test]
fn scan_prints_a_table_if_it_fits() {
    assert_snapshot("scan-table", "scan short-names.yaml");
}

#[test]
fn scan_prints_a_list_if_the_table_is_too_wide() {
    assert_snapshot("scan-list", "scan long-names.yaml");
}

#[test]
fn check_wraps_problems_and_remedies() {
    assert_snapshot("check", "check contract-and-tenant.yaml");
}

#[test]
fn explain_wraps_words_and_fields() {
    assert_snapshot("explain-finding", "explain SimilarSecret");
    assert_snapshot("explain-field", "explain contract.spec.rotation");
}

#[test]
fn redirected_output_has_one_line_for_each_finding() {
    for (arguments, name) in [
        (["scan", "long-names.yaml"], "[KeyNotMade]"),
        (["check", "contract-and-tenant.yaml"], "[tenant/unknown-field]"),
    ] {
        let out = run(&arguments, &folder().join("input"), "").out;
        let is_finding = |line: &str| line.contains(arguments[1]) && line.ends_with(name);
        assert!(out.lines().any(is_finding), "{out}");
    }
}

#[test]
fn redirected_output_has_colours_only_if_they_are_forced() {
    let has_colours = |variables: &[(&str, &str)]| {
        let mut covenant = Command::new(env!("CARGO_BIN_EXE_covenant"));
        covenant.args(["scan", "short-names.yaml"]).current_dir(folder().join("input"));
        covenant.env_remove("NO_COLOR").envs(variables.iter().copied());
        covenant.output().unwrap().stdout.contains(&0x1b)
    };
    assert!(!has_colours(&[]));
    assert!(has_colours(&[("CLICOLOR_FORCE", "1")]));
    assert!(!has_colours(&[("CLICOLOR_FORCE", "0")]));
    assert!(!has_colours(&[("CLICOLOR_FORCE", "1"), ("NO_COLOR", "1")]));
}

//! Which releases are rendered again.

use std::os::unix::fs::PermissionsExt as _;

use harness::program;

use super::{RESPECT, Repository, drawn, ignoring, pod, secret};
use crate::scan::charts::HELMS;

/// Runs `covenant`, and returns the name of the release of each render, sorted.
fn renders(repository: &Repository, arguments: &[&str]) -> Vec<String> {
    let programs = repository.path("../outside");
    let log = programs.join("calls");
    let script =
        format!("#!/bin/sh\necho \"$*\" >> '{}'\nexec '{}/helm' \"$@\"\n", log.display(), HELMS[1].display());
    repository.file("../outside/helm", &script).file("../outside/calls", "");
    std::fs::set_permissions(programs.join("helm"), std::fs::Permissions::from_mode(0o755)).unwrap();

    let run = program::run(&mut repository.command(&programs, arguments), "");
    assert_eq!(run.code, 0, "{}{}", run.out, run.err);

    let calls = std::fs::read_to_string(log).unwrap();
    let mut releases: Vec<_> = calls
        .lines()
        .filter_map(|call| Some(call.split_once(" -- ")?.1.split_once(' ')?.0.to_owned()))
        .collect();
    releases.sort();
    releases
}

#[test]
fn only_a_scan_renders_again_and_only_if_a_value_can_be_replaced() {
    let repository = Repository::for_helm("redraw-count");
    let protection = ignoring(&["kind: Secret, jsonPointers: [/data]"]) + RESPECT;
    repository
        .under_argo("drawn", &drawn("drawn", ""), "")
        .under_argo("empty", &secret("empty", "data: {password: ''}"), "")
        .under_argo("kept", &drawn("kept", ""), &protection)
        .under_argo("none", &pod("drawn", "password"), "")
        .chart("undeployed", "")
        .file("undeployed/templates/secret.yaml", &drawn("undeployed", ""))
        .commit();

    let of_scan = renders(&repository, &["scan", ".", "--helm", "--base", "HEAD"]);
    let of_check = renders(&repository, &["check", ".", "--helm"]);

    assert_eq!(of_scan, ["drawn", "drawn", "empty", "kept", "none", "release-name"]);
    assert_eq!(of_check, ["drawn", "empty", "kept", "none", "release-name"]);
}

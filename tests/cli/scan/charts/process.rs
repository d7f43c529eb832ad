//! Finding Helm, limiting it, and cleaning up after it.

use std::os::unix::fs::PermissionsExt as _;

use harness::environment::Command;
use harness::program;

use super::{Repository, secret};

pub const ENDLESS: &str =
    "{{ range until 9999 }}{{ range until 9999 }}{{ range until 9999 }}{{ end }}{{ end }}{{ end }}";

#[test]
fn a_missing_or_old_helm_is_exit_code_2() {
    let repository = Repository::with_chart("program");
    let programs = repository.path("../outside");
    let run = |arguments: &[&str]| {
        let path = format!("{}:.", programs.display());
        program::run(repository.command(&programs, arguments).env("PATH", path), "")
    };
    let fake_helm = |path: &str, version: &str| {
        repository.file(path, &format!("#!/bin/sh\necho '{version}'\n"));
        std::fs::set_permissions(repository.path(path), std::fs::Permissions::from_mode(0o755)).unwrap();
    };

    // The relative entry of the PATH must not find this one.
    fake_helm("helm", "v4.0.0");
    for command in ["scan", "check"] {
        let missing = run(&[command, ".", "--helm"]);
        missing.assert_code(2).assert_stderr_has("not on the PATH; install Helm 3.16");
    }
    assert_eq!(run(&["scan", "."]).err, "");

    for (version, error) in [
        ("v3.15.4+gfa9efb0", "version 3.15, which is too old"),
        ("Client: v2.17.0+ga690bad", "version 2.17, which is too old"),
        ("No version is set", "does not print its version"),
    ] {
        fake_helm("../outside/helm", version);
        let old = run(&["scan", ".", "--helm"]);
        old.assert_code(2).assert_stderr_has(error);
    }

    assert!(repository.temporary_files().is_empty());
}

#[cfg(target_os = "linux")]
#[test]
fn a_terminal_shows_a_counter_at_once_except_in_ci() {
    let repository = Repository::with_chart("counter");
    let shown = |variables: &[(&str, &str)]| {
        let covenant = repository.command(&super::HELMS[0], &[]);
        let line = format!("stty rows 40 cols 80; '{}' scan . --helm", covenant.get_program().display());
        // `script`, from util-linux, provides a pseudo-terminal.
        let mut script = Command::new("script");
        script.args(["-qec", &line, "/dev/null"]).current_dir(repository.path("."));
        script.envs(covenant.get_envs().filter_map(|(name, value)| Some((name, value?))));
        script.env("TERM", "xterm").envs(variables.iter().copied());
        String::from_utf8(script.output().unwrap().stdout).unwrap()
    };

    let (by_hand, in_ci) = (shown(&[]), shown(&[("CI", "true")]));
    assert!(by_hand.contains("rendering charts: 0 of 1"), "{by_hand}");
    assert!(in_ci.contains("Pod template"), "{in_ci}");
    assert!(!in_ci.contains("rendering charts"), "{in_ci}");
}

/// Scans a chart with `template`, next to a chart that has a real error.
fn assert_limit(name: &str, template: &str, limit: &str) {
    let repository = Repository::with_chart(name);
    repository
        .file("web/templates/secret.yaml", &secret("mail", "login: s3cr3t-one"))
        .chart("other", "")
        .file("other/templates/much.yaml", template);
    repository.scan_with_helm(&[]).assert(1, &["error KeyNotMade web/values.yaml:3"]).assert_note(limit);
}

#[test]
#[ignore = "slow"]
fn output_is_limited() {
    assert_limit("output", "# {{ repeat 34000000 \"x\" }}", "32 MiB of output");
}

#[cfg(target_os = "linux")]
#[test]
fn memory_is_limited() {
    assert_limit("memory", "{{ len (repeat 3000000000 \"x\") }}", "1 GiB of memory");
}

#[cfg(target_os = "linux")]
#[test]
fn a_deployed_release_at_a_limit_fails_the_scan() {
    let repository = Repository::with_chart("deployed-limit");
    let application = "{apiVersion: argoproj.io/v1alpha1, kind: Application, metadata: {name: web}, spec: {source: {path: web}}}";
    repository
        .file("web/templates/much.yaml", "{{ len (repeat 3000000000 \"x\") }}")
        .file("argo/web.yaml", application);

    let report = repository.scan_with_helm(&[]);

    assert_eq!(report.code, 2, "{}", report.json);
    assert!(report.json.to_string().contains("1 GiB of memory"));
}

#[test]
#[ignore = "slow: each Helm runs until the limit"]
fn time_is_limited() {
    assert_limit("time", ENDLESS, "20 seconds of processor time");
}

#[cfg(target_os = "linux")]
#[test]
fn ctrl_c_stops_helm_and_removes_the_private_copy() {
    use std::fs::{read_dir, read_to_string};
    use std::path::PathBuf;
    use std::time::Duration;

    use harness::{eventually, eventually_within};
    use rustix::process::{Pid, Signal, kill_process};

    let repository = Repository::with_chart("interrupt");
    repository.file("web/templates/loop.yaml", ENDLESS);
    for helm in &*super::HELMS {
        let mut covenant = repository.command(helm, &["scan", ".", "--helm"]).spawn().unwrap();
        let temporary = repository.sibling("tmp");
        let is_limited_render = |process: &PathBuf| {
            let read = |name| read_to_string(process.join(name)).unwrap_or_default();
            let is_limit = |line: &str| line.starts_with("Max cpu time") && line.contains(" 20 ");
            read("cmdline").contains(temporary.to_str().unwrap()) && read("limits").lines().any(is_limit)
        };
        let processes = || read_dir("/proc").unwrap().flatten().map(|entry| entry.path());
        let process = eventually("a render with a time limit", || processes().find(is_limited_render));
        let copy = &repository.temporary_files()[0];
        assert_eq!(copy.metadata().unwrap().permissions().mode() & 0o777, 0o700);

        kill_process(Pid::from_child(&covenant), Signal::INT).unwrap();
        assert_eq!(covenant.wait().unwrap().code(), Some(130));
        assert!(repository.temporary_files().is_empty());
        // An ended process that nothing has reaped yet has an empty command line.
        let has_ended = || read_to_string(process.join("cmdline")).unwrap_or_default().is_empty();
        eventually_within(Duration::from_mins(1), "Helm ends", || has_ended().then_some(()), String::new);
    }
}

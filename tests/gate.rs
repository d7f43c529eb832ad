//! Checks the scripts of `.ci/run`, and the lists that say which of its tests protect which guard.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, missing_docs)]

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{env, fs};

use covenant::controlplane::Processes;
use harness::environment::Command;
use harness::{repository, script};
use regex::Regex;

fn read(path: &str) -> String {
    fs::read_to_string(repository().join(path)).unwrap()
}

fn files_in(folder: &Path, extension: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            found.extend(files_in(&path, extension));
        } else if path.extension().is_some_and(|own| own == extension) {
            found.push(path);
        }
    }
    found
}

/// The names of all functions that have a test's attribute, and of the rows from which `scenarios!` makes such functions.
fn test_functions() -> BTreeSet<String> {
    let attributed = Regex::new(r"(?s)#\[(?:tokio::)?test\b.*?\bfn (\w+)").unwrap();
    let row = Regex::new(r"(?m)^    (\w+):").unwrap();
    let mut names = BTreeSet::new();
    for folder in ["src", "tests"] {
        for path in files_in(&repository().join(folder), "rs") {
            let text = fs::read_to_string(path).unwrap();
            let scenarios = text.split_once("\nscenarios! {").map_or("", |(_, rows)| rows);
            for found in attributed.captures_iter(&text).chain(row.captures_iter(scenarios)) {
                names.insert(found.get(1).unwrap().as_str().to_owned());
            }
        }
    }
    names
}

/// The names in backticks in the last column of each table, if that column is "Test".
fn tests_named_in(page: &str) -> Vec<&str> {
    let mut names = Vec::new();
    let mut is_table_of_tests = false;
    for line in page.lines() {
        let Some(row) = line.trim_end().strip_suffix('|') else {
            is_table_of_tests = false;
            continue;
        };
        let last_cell = row.rsplit('|').next().unwrap().trim();
        if last_cell == "Test" {
            is_table_of_tests = true;
        } else if is_table_of_tests {
            names.extend(last_cell.split('`').skip(1).step_by(2));
        }
    }
    names
}

#[test]
fn each_test_in_the_lists_of_guards_exists() {
    let existing = test_functions();
    let mut missing = Vec::new();
    for path in files_in(&repository().join("tests/guards"), "md") {
        let page = fs::read_to_string(&path).unwrap();
        let named = tests_named_in(&page);
        assert!(named.len() > 10, "the tests in {} were not found", path.display());
        for name in named {
            if !existing.contains(name) {
                missing.push(format!("{}: {name}", path.display()));
            }
        }
    }
    assert!(missing.is_empty(), "name the test that now fails without the guard:\n{}", missing.join("\n"));
}

#[test]
fn the_number_of_slow_tests_fits_the_cores_and_the_memory() {
    const GIB: u64 = 1024 * 1024;
    for (cores, free_kib, expected) in [
        (2, 23 * GIB, "6"),
        (16, 64 * GIB, "48"),
        (64, 7 * GIB, "10"),
        (64, 7 * GIB - 1, "9"),
        (8, GIB / 2, "1"),
    ] {
        let mut bash = Command::new("bash");
        bash.arg("-c").arg(format!("source .ci/steps.sh; slow_test_threads {cores} {free_kib}"));
        let printed = bash.current_dir(repository()).output().unwrap().stdout;
        assert_eq!(String::from_utf8(printed).unwrap().trim(), expected, "{cores} cores, {free_kib} KiB");
    }
}

#[test]
fn the_documented_command_for_slow_tests_runs_no_benchmark() {
    let gate = read(".ci/run");
    let benchmarks = gate.lines().find_map(|line| line.strip_prefix("readonly benchmark_tests=(")).unwrap();
    let guide = read("CONTRIBUTING.md");
    let command = guide.lines().find(|line| line.contains("`cargo test -- --ignored")).unwrap();
    for filter in benchmarks.trim_end_matches(')').split(' ') {
        assert!(command.contains(&format!("--skip {filter}")), "{filter} is not skipped in: {command}");
    }
}

#[test]
fn a_program_without_its_libraries_does_not_enter_the_cache_of_the_tests() {
    let work = Processes::new().unwrap();
    let fake_micromamba = r#"while [ "$1" != --prefix ]; do shift; done; mkdir -p "$2/bin""#;
    script(&work.folder().join("bin/micromamba"), fake_micromamba);
    let path = format!("{}/bin:{}", work.folder().display(), env::var("PATH").unwrap());

    let mut fetch = Command::new(repository().join("tests/fetch"));
    let output =
        fetch.arg("postgresql=18").env("PATH", path).env("XDG_CACHE_HOME", work.folder()).output().unwrap();

    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    assert!(Path::new(String::from_utf8(output.stdout).unwrap().trim()).is_dir());
    assert!(!work.folder().join("covenant/postgresql-18").exists());
}

/// Fills `folder` with the programs that the build scripts need, and with no Cargo command that has to be installed.
fn link_bare_programs(folder: &Path) {
    let path = env::var_os("PATH").unwrap();
    // The `cargo` on the PATH may be rustup's proxy, which would add the user's own commands again.
    let toolchain = Path::new(env!("CARGO")).parent().unwrap().to_owned();
    let folders: Vec<PathBuf> = [toolchain].into_iter().chain(env::split_paths(&path)).collect();

    for name in ["cargo", "rustc", "dirname", "grep", "head", "mkdir", "mktemp", "rm", "sed", "tr", "uname"] {
        let program = folders.iter().map(|folder| folder.join(name)).find(|file| file.is_file());
        std::os::unix::fs::symlink(program.unwrap(), folder.join(name)).unwrap();
    }
}

#[test]
fn a_build_script_stops_at_once_if_it_cannot_install_a_missing_tool() {
    for (name, argument, missing, present) in [
        ("licenses", "image", "about", "auditable"),
        ("static-binaries", "dist", "auditable", "about"),
        ("tool", "dist", "about", "auditable"),
        ("tool", "dist", "auditable", "about"),
    ] {
        let work = Processes::new().unwrap();
        let programs = work.folder().join("bin");
        let fake_tool_that_does_no_work = r#"[ "$2" = --version ]"#;
        script(&programs.join(format!("cargo-{present}")), fake_tool_that_does_no_work);
        link_bare_programs(&programs);

        let mut command = Command::new(repository().join(".ci").join(name));
        command.arg(argument).arg(work.folder().join("output"));
        command.env("PATH", &programs).env("CARGO_HOME", work.folder().join("cargo"));
        let output = command.env("CARGO_NET_OFFLINE", "true").output().unwrap();

        let errors = String::from_utf8(output.stderr).unwrap();
        let expected = format!("cargo-tools: cargo-{missing} cannot be installed");
        assert_eq!(output.status.code(), Some(1), "{name}: {errors}");
        assert!(errors.lines().last().unwrap().starts_with(&expected), "{name}: {errors}");
    }
}

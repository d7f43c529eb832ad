//! Checks that the tests depend neither on the environment of whoever runs them, nor on each other.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, missing_docs)]

use std::path::{Path, PathBuf};
use std::{env, fs};

use harness::environment::Command;
use regex::Regex;

const FOREIGN: [&str; 11] = [
    "CI",
    "GITHUB_ACTIONS",
    "GITHUB_WORKSPACE",
    "KUBECONFIG",
    "KUBERNETES_SERVICE_HOST",
    "PGHOST",
    "PSQLRC",
    "KUBERC",
    "LANG",
    "LANGUAGE",
    "LC_ALL",
];
const PROXIES: [&str; 3] = ["HTTPS_PROXY", "https_proxy", "NO_PROXY"];
const OWN: [&str; 3] = ["PG_PREFIXES", "KUBEBUILDER_ASSETS", "GOPROXY"];

#[test]
fn a_program_inherits_only_the_settings_of_the_tests() {
    const MARK: &str = "set-by-the-caller";
    // The variables must be in this process, so the test runs itself again with them.
    if env::var_os("COVENANT_TEST_INNER").is_none() {
        let mut again = Command::new(env::current_exe().unwrap());
        again.args(["--exact", std::thread::current().name().unwrap()]).env("COVENANT_TEST_INNER", "1");
        again.envs(FOREIGN.iter().chain(&PROXIES).chain(&OWN).map(|name| (name, MARK)));
        let output = again.env_remove("COVENANT_NODE").output().unwrap();
        let report = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success(), "{report}");
        assert!(report.contains(" 1 passed"), "{report}");
        return;
    }

    let assert_inherits = |mut command: std::process::Command, expected: &[&str]| {
        let printed = command.output().unwrap().stdout;
        let printed = String::from_utf8_lossy(&printed);
        assert!(printed.lines().any(|line| line == "KUBERC=off"));
        let mut names: Vec<_> =
            printed.lines().filter_map(|line| line.strip_suffix(MARK)?.strip_suffix('=')).collect();
        let mut expected = expected.to_vec();
        names.sort_unstable();
        expected.sort_unstable();
        assert_eq!(names, expected);
    };

    assert_inherits(Command::new("env"), &OWN);
    assert_inherits(Command::downloading("env"), &[OWN, PROXIES].concat());
}

#[test]
fn every_test_builds_its_commands_in_the_one_place() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests");
    let mut files = rust_files(&root);
    assert!(files.len() > 100, "the tests were not found");
    files.retain(|file| !file.ends_with("harness/src/environment.rs") && *file != root.join("isolation.rs"));
    files.retain(|file| bypasses(&fs::read_to_string(file).unwrap()));
    assert!(
        files.is_empty(),
        "write `use harness::environment::Command;` and `Command::new` or `Command::cleaned` in {files:#?}"
    );
}

#[test]
fn a_command_of_the_standard_library_is_noticed() {
    let import = "use harness::environment::Command;\n";
    assert!(!bypasses(&format!("{import}fn sh() -> std::process::Command {{ Command::new(\"sh\") }}")));
    for code in [
        "server.program(\"pg_upgrade\")",
        "use std::process::{Command, Stdio};\nCommand::new(\"sh\")",
        "use std::process::Command as Plain;\nPlain::new(\"sh\")",
        &format!("{import}tokio::process::Command::new(\"sh\")"),
        &format!("{import}fn f() {{\n    use std::process::Command;\n    Command::new(\"sh\")\n}}"),
    ] {
        assert!(bypasses(code), "{code}");
    }
}

#[test]
fn shared_code_is_in_the_harness() {
    let root = harness::repository().join("tests");
    let foreign = Regex::new(r"\bcrate::(\w+)").unwrap();

    let mut faults = Vec::new();
    for file in rust_files(&root) {
        let code = fs::read_to_string(&file).unwrap();
        let path = file.strip_prefix(&root).unwrap();
        if code.lines().any(|line| line.trim_start().starts_with("#[path")) {
            faults.push(format!("{} includes a file by its path", path.display()));
        }

        if path.starts_with("harness") && code.contains("test]") {
            faults.push(format!(
                "{} has a test that never runs; move it to apiserver/harness_tests",
                path.display()
            ));
        }

        let Ok(below) = path.strip_prefix("apiserver") else { continue };
        let feature = below.with_extension("");
        for used in foreign.captures_iter(&code).filter(|used| !feature.starts_with(&used[1])) {
            faults.push(format!("{} uses {}; move that fixture to the harness", path.display(), &used[0]));
        }
    }

    assert!(faults.is_empty(), "{faults:#?}");
}

/// Whether `code` can start a program with the whole environment.
fn bypasses(code: &str) -> bool {
    let imports_own =
        ["harness", "crate"].iter().any(|root| code.contains(&format!("use {root}::environment::Command;")));
    let imports_other = |line: &str| {
        let mut words = line.split(|letter: char| !letter.is_alphanumeric());
        line.trim_start().starts_with("use ")
            && line.contains("process::")
            && words.any(|word| word == "Command")
    };
    code.contains("process::Command::new")
        || code.contains("Command as ")
        // A PostgreSQL server builds the commands of its own programs.
        || code.lines().any(|line| line.contains(".program(") && !line.contains("Command::cleaned("))
        || code.contains("Command::new") && (!imports_own || code.lines().any(imports_other))
}

fn rust_files(folder: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            files.extend(rust_files(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            files.push(path);
        }
    }
    files
}

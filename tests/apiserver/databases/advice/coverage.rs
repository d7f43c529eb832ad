//! Checks that no reason and no command lacks a test that follows it. `commands.yaml` lists these tests.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use covenant::api::conditions::{DatabaseReason, InstanceReason, RotationReason, TenantReason};
use harness::advice::extract;
use regex::Regex;
use serde::Deserialize;

const ROOT: &str = env!("CARGO_MANIFEST_DIR");

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Table {
    /// For each reason, the patterns of its commands, each with the test that runs the command.
    with_commands: BTreeMap<String, BTreeMap<String, String>>,
    without_commands: BTreeMap<String, Vec<String>>,
}

fn table() -> Table {
    let path = Path::new(ROOT).join("tests/apiserver/databases/advice/commands.yaml");
    serde_saphyr::from_str(&fs::read_to_string(path).unwrap()).unwrap()
}

/// The path and text of each Rust file at or below `path`.
fn sources(path: &Path) -> Vec<(PathBuf, String)> {
    match fs::read_dir(path) {
        Ok(entries) => entries.flat_map(|entry| sources(&entry.unwrap().path())).collect(),
        Err(_) if path.extension().is_some_and(|extension| extension == "rs") => {
            vec![(path.to_owned(), fs::read_to_string(path).unwrap())]
        }
        Err(_) => Vec::new(),
    }
}

/// The string literals from which the controller builds its messages.
fn messages() -> BTreeSet<String> {
    let token = Regex::new(r#"(?s)//[^\n]*|'"'|"((?:\\.|[^"\\])*)""#).unwrap();
    let line_break = Regex::new(r"\\\n\s*").unwrap();
    let mut messages = BTreeSet::new();
    for folder in ["src/controller", "src/api/postgresql_tenant"].map(|folder| Path::new(ROOT).join(folder)) {
        for (path, text) in sources(&folder) {
            // The statements in `postgres` are those that Covenant runs itself.
            let path = path.strip_prefix(&folder).unwrap().with_extension("");
            if path.iter().any(|part| part == "tests" || part == "guard_tests" || part == "postgres") {
                continue;
            }
            let code = text.split("\nmod tests {").next().unwrap();
            for literal in token.captures_iter(code).filter_map(|token| token.get(1)) {
                let message = format!(": {}", line_break.replace_all(literal.as_str(), ""));
                // A placeholder may stand for the words that introduce a statement, or for another statement.
                messages.insert(message.replace(". {} ", ": ").replace(": {}", ": "));
            }
        }
    }
    messages
}

#[test]
fn no_message_has_more_than_one_plain_shell_command() {
    let complex: Vec<_> = messages().into_iter().filter(|message| !extract::is_simple(message)).collect();
    assert!(complex.is_empty(), "{complex:#?}");
}

#[test]
fn every_reason_is_listed() {
    let mut reasons = BTreeSet::new();
    reasons.extend(InstanceReason::ALL.iter().map(|reason| format!("Instance/{}", reason.as_str())));
    reasons.extend(DatabaseReason::ALL.iter().map(|reason| format!("Database/{}", reason.as_str())));
    reasons.extend(TenantReason::ALL.iter().map(|reason| format!("Tenant/{}", reason.as_str())));
    reasons.extend(RotationReason::ALL.iter().map(|reason| format!("Rotation/{}", reason.as_str())));
    let Table { with_commands, without_commands } = table();
    let mut listed: BTreeSet<String> = with_commands.into_keys().collect();
    for (kind, names) in without_commands {
        listed.extend(names.iter().map(|name| format!("{kind}/{name}")));
    }
    let differences: Vec<&String> = reasons.symmetric_difference(&listed).collect();
    assert!(differences.is_empty(), "add these to commands.yaml, or remove them: {differences:#?}");
}

#[test]
fn every_command_in_a_message_is_listed() {
    let patterns = table().with_commands.into_values().flat_map(BTreeMap::into_keys);
    let patterns: Vec<Regex> = patterns.map(|pattern| Regex::new(&pattern).unwrap()).collect();
    let messages = messages();
    let commands: BTreeSet<&str> = messages.iter().flat_map(|message| extract::all(message)).collect();

    let untested: Vec<_> =
        commands.iter().filter(|command| !patterns.iter().any(|pattern| pattern.is_match(command))).collect();
    let unused: Vec<_> =
        patterns.iter().filter(|pattern| !commands.iter().any(|command| pattern.is_match(command))).collect();

    assert!(
        untested.is_empty(),
        "follow these in a test, and add it to commands.yaml: {untested:#?}\nno message has these: {unused:?}"
    );
    assert!(unused.is_empty(), "no message has these: {unused:?}");
}

#[test]
fn every_listed_test_takes_a_command_from_a_message() {
    let files =
        ["tests/apiserver", "tests/postgresql"].map(|folder| sources(&Path::new(ROOT).join(folder))).concat();
    let follows = Regex::new(r"\bfollow\w*\(|advice::|statements\(").unwrap();

    let mut tests: BTreeSet<String> =
        table().with_commands.into_values().flat_map(BTreeMap::into_values).collect();
    tests.retain(|test| {
        let head = format!("fn {test}(");
        let body = files.iter().find_map(|(_, text)| {
            let (before, rest) = text.split_once(&head)?;
            // A test in a module `nightly` is indented.
            rest.split(if before.ends_with("    ") { "\n    }\n" } else { "\n}\n" }).next()
        });
        !body.is_some_and(|body| follows.is_match(body))
    });

    assert!(tests.is_empty(), "these tests are missing, or follow no message: {tests:#?}");
}

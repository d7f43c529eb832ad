//! Tests `covenant explain`, `completions`, `man` and `--version`, and running the binary as a kubectl plugin.

use std::process::Output;

use harness::environment::Command;
use serde_json::Value;

const COMMANDS: [&str; 13] = [
    "check",
    "completions",
    "connect",
    "crds",
    "drop",
    "explain",
    "hand-back",
    "man",
    "reopen",
    "revoke",
    "rotate",
    "scan",
    "status",
];

fn covenant(arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_covenant")).args(arguments).output().unwrap()
}

fn text(arguments: &[&str]) -> String {
    let output = covenant(arguments);
    let out = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    assert!(output.stderr.is_empty(), "{arguments:?}");
    assert!(!out.contains('\u{1b}'), "{arguments:?}");
    out
}

#[test]
fn terms_in_the_output_can_be_explained() {
    let input = "apiVersion: secrets.codepop.tech/v1alpha1\nkind: SecretContract\nmetadata: {name: web}\nspec: {secretRef: {name: web}, requiredKeys: [{name: a}, {name: b, minLength: 9}, {name: c, envName: 9}]}\n---\n\
                 apiVersion: v1\nkind: Secret\nmetadata: {name: web}\nstringData: {b: short}\n";
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("a.yaml"), input).unwrap();
    std::fs::write(folder.path().join("b.yaml"), input.replace(", envName: 9", "").replace("web", "other"))
        .unwrap();

    let output = Command::new(env!("CARGO_BIN_EXE_covenant"))
        .args(["check", "-o", "sarif", "."])
        .current_dir(&folder)
        .output()
        .unwrap();
    let log: Value = serde_json::from_slice(&output.stdout).unwrap();

    let rules: Vec<&str> = log["runs"][0]["results"]
        .as_array()
        .unwrap()
        .iter()
        .map(|result| result["ruleId"].as_str().unwrap())
        .collect();
    assert_eq!(rules, ["contract/type", "KeysInvalid"]);

    for rule in rules.into_iter().chain(["TooShort", "InvalidSpec", "Released", "InputUnreadable"]) {
        assert!(text(&["explain", rule]).starts_with(&format!("{rule}  (")), "{rule}");
    }
}

#[test]
fn running_without_arguments_shows_help() {
    let output = covenant(&[]);
    assert_eq!(String::from_utf8(output.stdout).unwrap(), text(&["--help"]));
    assert_eq!(output.status.code(), Some(2), "nothing was done");
}

#[cfg(target_os = "linux")]
#[test]
fn lines_are_as_wide_as_the_terminal() {
    for width in [40, 200] {
        // Run the command under `script` (from util-linux), which gives it a pseudo-terminal.
        let line =
            format!("stty rows 40 cols {width}; '{}' explain KeysInvalid", env!("CARGO_BIN_EXE_covenant"));
        let output = Command::new("script").args(["-qec", &line, "/dev/null"]).output().unwrap();
        let text = String::from_utf8(output.stdout).unwrap();
        let meaning = text.lines().skip(2).map(|line| line.trim_end().chars().count());
        let widest = meaning.max().unwrap();
        assert!(widest <= width && widest > width / 2, "{text}");
    }
}

#[test]
fn a_field_is_explained_with_its_type_and_bounds() {
    let explanation = text(&["explain", "sctr.spec.rotation.maxAge"]);
    assert!(
        explanation.starts_with(
            "KIND   SecretContract, secrets.codepop.tech/v1alpha1\nFIELD  spec.rotation.maxAge  string\n"
        ),
        "{explanation}"
    );
    assert!(text(&["explain", "PostgreSQLTenant"]).contains("\n    spec  object"));

    for (topic, proposal) in [
        ("KeysInvald", "do you mean KeysInvalid?"),
        ("sctr.spec.secretref", "do you mean SecretContract.spec.secretRef?"),
    ] {
        let output = covenant(&["explain", topic]);
        let error = String::from_utf8(output.stderr).unwrap();
        assert_eq!((output.status.code(), error.lines().count()), (Some(2), 1), "{error}");
        assert!(error.contains(proposal), "{error}");
    }
}

#[test]
fn every_shell_gets_completions_for_every_command() {
    for shell in ["bash", "zsh", "fish", "powershell", "elvish"] {
        let script = text(&["completions", shell]);
        for word in COMMANDS.into_iter().chain(["external-secret-api-version"]) {
            assert!(script.contains(word), "{shell}: {word}");
        }
    }

    // Check that a real bash can load the generated script and complete a command with it.
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("covenant.bash"), text(&["completions", "bash"])).unwrap();
    let script = "set -e; source covenant.bash; COMP_WORDS=(covenant expl); COMP_CWORD=1; COMP_LINE='covenant expl'; _covenant covenant expl covenant; echo ${COMPREPLY[0]}";

    let output = Command::new("bash").args(["--norc", "-c", script]).current_dir(&folder).output().unwrap();
    assert_eq!(
        String::from_utf8_lossy(&output.stdout),
        "explain\n",
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
}

#[test]
fn every_command_has_a_man_page() {
    assert!(text(&["man"]).contains(".TH covenant 1"));
    let folder = tempfile::tempdir().unwrap();
    let pages = folder.path().join("man1");
    assert_eq!(text(&["man", pages.to_str().unwrap()]), "");
    let subpages = COMMANDS.map(|command| format!("covenant-{command}"));
    for page in subpages.iter().map(String::as_str).chain(["covenant"]) {
        let page = std::fs::read_to_string(pages.join(format!("{page}.1"))).unwrap();
        assert!(page.contains(".SH NAME"), "{page}");
        assert!(page.contains(".SH SYNOPSIS"), "{page}");
    }
}

#[cfg(unix)]
#[test]
fn symlink_works_as_a_kubectl_plugin() {
    let folder = tempfile::tempdir().unwrap();
    let plugin = folder.path().join("kubectl-covenant");
    std::os::unix::fs::symlink(env!("CARGO_BIN_EXE_covenant"), &plugin).unwrap();
    let help = Command::new(&plugin).args(["check", "--help"]).output().unwrap();
    assert!(String::from_utf8(help.stdout).unwrap().contains("Usage: kubectl covenant check "));
}

#[test]
fn version_lists_the_supported_releases() {
    let version = text(&["--version"]);
    let lines: Vec<_> = version.lines().collect();
    assert_eq!(lines[0], format!("covenant {}", env!("CARGO_PKG_VERSION")));
    assert_eq!(&lines[1..], ["Kubernetes 1.34 to 1.37", "Regular expressions as in Go 1.27"]);
}

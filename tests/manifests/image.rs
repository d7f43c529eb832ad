//! Checks that the Dockerfile, the Deployments and the binaries are consistent. The image itself is built and run by
//! `.ci/image`.

use std::fs;

use harness::environment::Command;
use regex::Regex;

use crate::support::{installed, repository, strings};

#[test]
fn the_final_stage_holds_the_binaries_that_the_deployments_start() {
    let dockerfile = fs::read_to_string(repository().join("Dockerfile")).unwrap();
    let (_, last) = dockerfile.rsplit_once("\nFROM ").unwrap();
    let lines: Vec<&str> = last.lines().collect();
    assert_eq!(lines[0], "scratch", "the final stage must have no base image");

    let copied: Vec<&str> = lines
        .iter()
        .filter_map(|line| line.strip_prefix("COPY --from=builder "))
        .map(|line| line.split_whitespace().nth(1).unwrap())
        .collect();
    assert_eq!(copied, ["/covenant-webhook", "/covenant-controller", "/covenant", "/LICENSE", "/licenses"]);
    for deployment in installed("").iter().filter(|document| document.kind() == "Deployment") {
        let command = strings(&deployment.value, "/spec/template/spec/containers/0/command");
        assert!(copied.contains(&command[0].as_str()), "{command:?} is not in the image");
    }

    assert!(lines.contains(&"USER 65532:65532"));
    assert!(!lines.iter().any(|line| line.starts_with("RUN ")), "there is no shell to run anything");
    let version = format!("org.opencontainers.image.version=\"{}\"", env!("CARGO_PKG_VERSION"));
    assert!(last.contains(&version), "the label says another version than Cargo.toml");
}

/// Whoever controls an action's repository can move its tags, and the release workflow may publish.
#[test]
fn the_workflows_pin_each_action_to_a_commit() {
    let pinned = Regex::new(r"uses: \S+@[0-9a-f]{40} # v\d").unwrap();
    for entry in fs::read_dir(repository().join(".github/workflows")).unwrap() {
        let workflow = fs::read_to_string(entry.unwrap().path()).unwrap();
        for line in workflow.lines().filter(|line| line.contains("uses: ")) {
            assert!(pinned.is_match(line), "{line}");
        }
    }
}

/// Generated certificates and private keys must stay out of the build context.
#[test]
fn certificates_stay_out_of_the_build() {
    let ignored = fs::read_to_string(repository().join(".dockerignore")).unwrap();
    let line_number = |line: &str| ignored.lines().position(|found| found == line);
    let (included, excluded) = (line_number("!manifests"), line_number("manifests/overlays/*/certificates"));
    assert!(included.is_some(), "the manifests are not included");
    assert!(included < excluded, "the last line that matches decides");
}

/// Checks that each binary knows the flags and environment variables that its Deployment sets. An unknown flag makes the
/// binary fail even with `--help`. Each variable must appear in the help text.
#[test]
fn the_processes_know_the_flags_that_the_deployments_pass() {
    for deployment in installed("").iter().filter(|document| document.kind() == "Deployment") {
        let spec = "/spec/template/spec/containers/0";
        let binary = match deployment.name() {
            "covenant-webhook" => env!("CARGO_BIN_EXE_covenant-webhook"),
            "covenant-controller" => env!("CARGO_BIN_EXE_covenant-controller"),
            other => panic!("no binary for {other}"),
        };

        let output = Command::new(binary)
            .args(strings(&deployment.value, &format!("{spec}/args")))
            .arg("--help")
            .output()
            .unwrap();
        let help = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success(), "{binary}: {}", String::from_utf8_lossy(&output.stderr));

        for variable in crate::support::list(&deployment.value, &format!("{spec}/env")) {
            let name = variable["name"].as_str().unwrap();
            assert!(help.contains(name), "{binary} --help does not know {name}");
        }
    }
}

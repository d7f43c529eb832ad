//! Tests `covenant scan`. The tests of a check are in a file that is named like its own in `src/scan/checks`.
//!
//! A *root* is a set of objects that are applied together, such as a kustomize overlay. A *maker* is an object that creates
//! a Secret, such as an ExternalSecret.

mod base;
#[cfg(feature = "demo")]
mod charts;
mod ciphertext;
mod config;
mod container_start;
mod contracts;
mod defined_twice;
mod file_not_mounted;
mod file_not_readable;
mod flux;
mod flux_variable;
mod formats;
mod gitops;
mod implausible_value;
mod input;
mod invalid_reference;
mod key_not_made;
mod key_too_late;
mod maker_conflict;
mod makers;
mod missing;
mod new_reference;
mod not_injected;
mod objects;
mod references;
mod refused_secret;
mod roots;
mod sealed_secret;
mod secret_as_config_map;
mod sops_file;
mod template_field;
mod uncompared;
mod unknown_keys;
mod username_not_taken;
mod variable_overridden;

use serde_json::Value;

use crate::repository::Repository;

const BASE: [&str; 2] = ["--base", "HEAD"];

#[derive(Debug, PartialEq)]
struct Outcome {
    code: i32,
    /// Each finding as `SEVERITY REASON FILE:LINE [ROOTS]`, joined by `; `.
    findings: String,
}

impl Repository {
    /// Runs `scan .`.
    fn scan(&self, flags: &[&str]) -> Outcome {
        if flags.contains(&"--base") {
            // Otherwise each new file would get a note, because Git does not track it.
            self.git(&["add", "--intent-to-add", "--ignore-removal", "."]);
        }
        let run = self.run(&[&["scan", ".", "-o", "json"], flags].concat());
        let findings: Vec<_> = run.json()["findings"].as_array().unwrap().iter().map(finding).collect();
        Outcome { code: run.code, findings: findings.join("; ") }
    }
}

fn finding(finding: &Value) -> String {
    let mut text = format!("{} {}", finding["severity"], finding["reason"]);
    if !finding["file"].is_null() {
        text = format!("{text} {}:{} {}", finding["file"], finding["line"], finding["roots"]);
    }
    text.replace('"', "").replace("./", "")
}

fn expected(code: i32, findings: &str) -> Outcome {
    Outcome { code, findings: findings.to_owned() }
}

/// Scans the manifests as one file. Returns the exit code and the findings, without their positions.
fn scan_file(name: &str, manifests: &[&str], flags: &[&str]) -> Outcome {
    let Outcome { code, findings } =
        Repository::new(name).file("all.yaml", &manifests.join("\n---\n")).scan(flags);
    let findings = findings.split("; ").map(|it| it.split(" all.yaml").next().unwrap());
    Outcome { code, findings: findings.collect::<Vec<_>>().join("; ") }
}

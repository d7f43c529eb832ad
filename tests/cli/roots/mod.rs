//! Tests `scan` and `check` on whole Git repositories.
//!
//! A *root* is a set of objects that are applied together, such as a kustomize overlay. A *maker* is an object that creates
//! a Secret, such as an ExternalSecret.

mod base;
mod caution;
mod check;
mod check_folders;
mod ciphertext;
mod config;
mod deployers;
mod environments;
mod files;
mod generators;
mod handling;
mod hints;
mod makers;
mod property;
mod scan;
mod tools;
mod unknown;

use harness::environment::Command;
use harness::program::Run;
use serde_json::Value;

use crate::check::harness::{Folder, run};

/// Environment variables that keep the developer's Git configuration out of the tests.
pub(crate) const GIT_ENVIRONMENT: [(&str, &str); 6] = [
    ("GIT_CONFIG_GLOBAL", "/dev/null"),
    ("GIT_CONFIG_NOSYSTEM", "1"),
    ("GIT_AUTHOR_NAME", "test"),
    ("GIT_AUTHOR_EMAIL", "test@example.com"),
    ("GIT_COMMITTER_NAME", "test"),
    ("GIT_COMMITTER_EMAIL", "test@example.com"),
];

/// A temporary Git repository for one test.
struct Repository(Folder);

impl Repository {
    fn new(name: &str) -> Self {
        let repository = Self(Folder::new(&format!("roots-{name}")));
        repository.git(&["init", "-q"]);
        repository
    }

    /// Creates a repository with a kustomize base and the given overlays. The base has a Deployment that reads the key
    /// `token` of Secret `mail`. Each overlay adds an ExternalSecret that creates this Secret.
    fn with_overlays(name: &str, overlays: &[&str]) -> Self {
        let repository = Self::new(name);
        repository.kustomization("base", "", &[("web.yaml", &deployment("web", "mail", "token"))]);
        for overlay in overlays {
            repository.overlay(overlay, "", &[("mail.yaml", &external("mail", "token"))]);
        }
        repository
    }

    fn file(&self, name: &str, content: &str) -> &Self {
        self.0.file(name, content);
        self
    }

    /// Writes `files` into `folder`, with a `kustomization.yaml` that lists them as resources and ends with the text `more`.
    fn kustomization(&self, folder: &str, more: &str, files: &[(&str, &str)]) -> &Self {
        let mut text = "resources:\n".to_owned();
        for (name, content) in files {
            self.file(&format!("{folder}/{name}"), content);
            text = text + "- " + name + "\n";
        }
        self.file(&format!("{folder}/kustomization.yaml"), &(text + more))
    }

    fn overlay(&self, folder: &str, more: &str, files: &[(&str, &str)]) -> &Self {
        self.kustomization(folder, &format!("- ../base\n{more}"), files)
    }

    fn git(&self, arguments: &[&str]) -> String {
        let mut git = Command::new("git");
        let output = git.args(arguments).current_dir(&self.0.0).envs(GIT_ENVIRONMENT).output().unwrap();
        assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    }

    fn commit(&self) -> &Self {
        self.git(&["add", "."]);
        self.git(&["commit", "-qm", "change"]);
        self
    }

    fn run(&self, arguments: &[&str]) -> Run {
        let run = run(arguments, &self.0.0, "");
        run.assert_stdout_lacks("CANARY");
        assert!(!run.err.contains("CANARY"), "{}{}", run.out, run.err);
        run
    }

    /// Runs `scan .`. Returns the exit code and the findings, each as `SEVERITY REASON FILE:LINE [OVERLAYS]`.
    fn scan(&self, flags: &[&str]) -> (i32, String) {
        if flags.contains(&"--base") {
            // Otherwise each new file would get a note, because Git does not track it.
            self.git(&["add", "--intent-to-add", "--ignore-removal", "."]);
        }
        let run = self.run(&[&["scan", ".", "-o", "json"], flags].concat());
        let findings: Vec<_> = run.json()["findings"].as_array().unwrap().iter().map(finding).collect();
        (run.code, findings.join("; "))
    }
}

fn finding(finding: &Value) -> String {
    let mut text = format!("{} {}", finding["severity"], finding["reason"]);
    if !finding["file"].is_null() {
        text = format!("{text} {}:{} {}", finding["file"], finding["line"], finding["roots"]);
    }
    text.replace('"', "").replace("./", "")
}

fn expected(code: i32, findings: &str) -> (i32, String) {
    (code, findings.to_owned())
}

/// A Deployment manifest that reads one key of a Secret. Tests rely on the `secretKeyRef` being on line 10.
fn deployment(name: &str, secret: &str, key: &str) -> String {
    format!(
        "apiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: {name}}}\nspec:\n  template:\n    spec:\n      containers:\n      \
         - name: app\n        env:\n        - {{name: {key}, valueFrom: {{secretKeyRef: {{name: {secret}, key: {key}}}}}}}\n"
    )
}

fn external(name: &str, key: &str) -> String {
    format!(
        "apiVersion: external-secrets.io/v1\nkind: ExternalSecret\nmetadata: {{name: {name}}}\nspec: {{data: [{{secretKey: {key}}}]}}\n"
    )
}

/// A Flux Kustomization that deploys `path`. `more` is appended to the fields of its spec.
fn flux(name: &str, path: &str, more: &str) -> String {
    format!(
        "apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nmetadata: {{name: {name}, namespace: flux-system}}\n\
         spec: {{path: ./{path}, sourceRef: {{kind: GitRepository, name: flux-system}}{more}}}\n"
    )
}

/// Makes a manifest of [`deployment`] or [`external`] state its namespace.
fn in_namespace(namespace: &str, manifest: &str) -> String {
    manifest.replacen("metadata: {", &format!("metadata: {{namespace: {namespace}, "), 1)
}

//! Tests that `scan` and `check` judge each cluster by itself, however a repository is laid out.

mod check;
mod common;
mod content;
mod cover;
mod deployers;
mod dropped;
mod estate;
mod guesses;
mod loose;
mod matrix;
mod may_fail;
mod property;
mod scan;
mod sealed;
mod traps;
mod undeployed;

use harness::environment::Command;
use harness::program;
use serde_json::{Value, json};

use self::deployers::{REPOSITORY, application};
use self::estate::{Files, manifest, text};
use crate::repository::{GIT_ENVIRONMENT, Repository};
use crate::tools::{HELMS, path_with};

const NOT_EVALUATED: &str = "MakerPresumed; note ClusterUncertain";
const READY: &str = "SecretContract True";
const UNKNOWN: &str = "SecretContract Unknown";
const CONFLICT: &str = "warning MakerConflict";

impl Repository {
    fn with_layout(name: &str, files: &Files) -> Self {
        let repository = Self::new(&format!("layout-{name}"));
        repository.git(&["remote", "add", "origin", REPOSITORY]);
        repository.files(files);
        repository
    }

    /// A repository with a file `FOLDER/all.yaml` for each of `folders`.
    fn with_folders(name: &str, folders: &[(&str, &[Value])]) -> Self {
        let repository = Self::with_layout(name, &Files::new());
        for (folder, objects) in folders {
            repository.folder(folder, objects);
        }
        repository
    }

    fn files(&self, files: &Files) -> &Self {
        for (path, text) in files {
            self.file(path, text);
        }
        self
    }

    fn folder(&self, folder: &str, objects: &[Value]) -> &Self {
        self.file(&format!("{folder}/all.yaml"), &text(objects))
    }

    /// Runs `covenant` with Helm on the `PATH`, and returns its JSON.
    fn report(&self, arguments: &[&str]) -> Value {
        let mut command = Command::new(env!("CARGO_BIN_EXE_covenant"));
        command.args(arguments).args(["-o", "json"]).current_dir(self.path(""));
        let run = program::run(command.env("PATH", path_with(&HELMS[1])).envs(GIT_ENVIRONMENT), "");
        run.assert_stdout_lacks("CANARY");
        run.json()
    }

    /// The scan's result for the Secret `shop`, and then each finding as `SEVERITY REASON`, joined by `; `. Leaves out the
    /// notes on generators that were not run, and the Secrets of the deployers.
    fn scanned(&self, flags: &[&str]) -> String {
        let report = self.report(&[&["scan", "."], flags].concat());
        let secrets = report["secrets"].as_array().unwrap().iter().filter(|it| it["name"] == "shop");
        let mut parts: Vec<_> = secrets.map(|secret| secret["result"].to_string()).collect();
        for finding in report["findings"].as_array().unwrap() {
            if finding["severity"] != "note" || finding["secret"] == "shop/shop" {
                parts.push(format!("{} {}", finding["severity"], finding["reason"]));
            }
        }
        parts.join("; ").replace('"', "")
    }

    /// The results of `check` for Covenant's objects, as `KIND READY REASONS…`, sorted. Leaves out notes.
    fn checked(&self, arguments: &[&str]) -> Vec<String> {
        let report = self.report(&[&["check"], arguments].concat());
        let mut results = Vec::new();
        for result in report["results"].as_array().unwrap().iter().filter(|it| it["verdict"].is_string()) {
            let findings =
                result["findings"].as_array().unwrap().iter().filter(|it| it["severity"] != "note");
            let mut words = vec![&result["kind"], &result["ready"]];
            words.extend(findings.map(|finding| &finding["reason"]));
            words.dedup();
            results.push(words.iter().filter_map(|it| it.as_str()).collect::<Vec<_>>().join(" "));
        }
        results.sort();
        results
    }
}

#[track_caller]
fn assert_covered(repository: &Repository, is_covered: bool, what: &dyn std::fmt::Debug) {
    let (scanned, checked) = if is_covered { ("Ok", READY) } else { (NOT_EVALUATED, UNKNOWN) };
    assert_eq!(repository.scanned(&[]), scanned, "{what:?}");
    assert_eq!(repository.checked(&["."]), [checked], "{what:?}");
}

/// The Secret `shop` in the namespace `shop`.
fn secret(keys: &[&str]) -> Value {
    let values: serde_json::Map<_, _> =
        keys.iter().map(|key| ((*key).to_owned(), json!("CANARY-long-enough"))).collect();
    manifest("v1", "Secret", "shop", "shop", json!({"stringData": values}))
}

/// That Secret with the keys that its workload needs.
fn whole() -> Value {
    secret(&["password", "token"])
}

fn without_token() -> Value {
    secret(&["password"])
}

/// An ExternalSecret that makes that Secret.
fn external(name: &str, keys: &[&str]) -> Value {
    let data: Vec<_> = keys.iter().map(|key| json!({"secretKey": key, "remoteRef": {"key": name}})).collect();
    let spec = json!({"spec": {"target": {"name": "shop"}, "data": data}});
    manifest("external-secrets.io/v1", "ExternalSecret", name, "shop", spec)
}

fn service(name: &str) -> Value {
    manifest("v1", "Service", name, "shop", json!({}))
}

/// An Application that deploys `folder` to the namespace `shop` of `cluster`.
fn deploy(folder: &str, cluster: Value) -> Value {
    let words = format!("{folder} {cluster}");
    let words: Vec<_> =
        words.split(|it: char| !it.is_ascii_lowercase()).filter(|it| !it.is_empty()).collect();
    application(&words.join("-"), folder, "shop", cluster)
}

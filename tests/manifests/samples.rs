//! Checks that every sample manifest states its expected result in a header comment, which other tests parse.
//!
//! The first line is `# Accepted…`, `# Refused by the webhook…` or `# Refused by the schema…`. In a refused sample, the
//! following `#   <field path>` lines list the invalid fields.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use covenant::api::Kind;
use covenant::rules::finding::Severity;
use covenant::rules::{Installation, shape};
use harness::environment::Command;

use crate::support::{Document, documents_of, files_below, manifests, text};

const OURS: [&str; 4] = ["SecretContract", "PostgreSQLInstance", "PostgreSQLDatabase", "PostgreSQLTenant"];

fn samples(verdict: &str) -> Vec<(PathBuf, String)> {
    let files = files_below(&manifests().join("samples").join(verdict));
    assert!(!files.is_empty());
    files.into_iter().map(|path| (path.clone(), fs::read_to_string(path).unwrap())).collect()
}

#[test]
fn every_accepted_sample_says_so_and_holds_objects_of_ours() {
    let mut kinds = BTreeSet::new();
    for (path, content) in samples("accepted") {
        assert!(content.starts_with("# Accepted"), "{}", path.display());
        let documents = documents_of(&path);
        let ours: Vec<_> = documents.iter().filter(|document| OURS.contains(&document.kind())).collect();
        assert!(!ours.is_empty(), "{}", path.display());
        kinds.extend(ours.iter().map(|document| document.kind().to_owned()));
    }
    assert_eq!(kinds, OURS.iter().map(|kind| (*kind).to_owned()).collect());
}

#[test]
fn every_refused_sample_says_by_whom_and_for_which_fields() {
    for (path, content) in samples("refused") {
        let first = content.lines().next().unwrap();
        assert!(
            first.starts_with("# Refused by the webhook") || first.starts_with("# Refused by the schema"),
            "{}: {first}",
            path.display()
        );

        let fields: Vec<&str> = content.lines().skip(1).map_while(|line| line.strip_prefix("#   ")).collect();
        assert!(!fields.is_empty(), "{} names no field", path.display());
        for field in fields {
            assert!(field.starts_with("spec"), "{}: {field} is no field path", path.display());
        }

        for document in documents_of(&path) {
            assert!(OURS.contains(&document.kind()), "{} holds a {}", path.display(), document.kind());
        }
    }
}

#[test]
fn samples_can_be_applied_side_by_side() {
    let mut seen = BTreeSet::new();
    for verdict in ["accepted", "refused"] {
        for (path, _) in samples(verdict) {
            for document in documents_of(&path) {
                let key = format!("{} {}", document.kind(), document.name());
                assert!(seen.insert(key.clone()), "{key} of {} comes twice", path.display());

                let namespace = text(&document.value, "/metadata/namespace");
                assert!(
                    namespace.is_empty() || namespace == "covenant-system",
                    "{}: {namespace}",
                    path.display()
                );
            }
        }
    }
}

/// Validates a Covenant object, and returns the field path and message of each error.
fn errors(document: &Document) -> Vec<(String, String)> {
    let kind = Kind::of(text(&document.value, "/apiVersion"), document.kind()).expect("a kind of ours");
    shape(kind, &document.value, &Installation::default())
        .into_iter()
        .map(|finding| {
            assert_eq!(finding.severity, Severity::Error, "{}: {}", document.file, finding.line());
            (finding.field.to_string(), finding.line())
        })
        .collect()
}

/// Checks each sample's validation errors against its header comment.
///
/// An accepted sample must have no errors. A refused sample lists its invalid fields in the header, and each must have an
/// error. For a sample marked "Refused by the webhook", that list must also be complete.
#[test]
fn validation_errors_match_each_samples_header() {
    for (path, _) in samples("accepted") {
        for document in documents_of(&path).iter().filter(|document| OURS.contains(&document.kind())) {
            assert_eq!(errors(document), [], "{}", path.display());
        }
    }

    for (path, content) in samples("refused") {
        let listed: BTreeSet<String> =
            content.lines().skip(1).map_while(|line| line.strip_prefix("#   ")).map(str::to_owned).collect();
        for document in documents_of(&path) {
            let errors = errors(&document);
            let found: BTreeSet<String> = errors.iter().map(|(field, _)| field.clone()).collect();
            assert!(found.is_superset(&listed), "{}: {errors:#?}", path.display());
            if content.starts_with("# Refused by the webhook") {
                assert_eq!(found, listed, "{}: {errors:#?}", path.display());
            }
        }
    }

    let seven = documents_of(&manifests().join("samples/refused/contract-seven-faults.yaml"));
    assert_eq!(errors(&seven[0]).len(), 7, "two of the schema and five beyond it: {:#?}", errors(&seven[0]));
}

/// For each sample that includes its Secret, `covenant check` must report the `Ready=` status from the sample's header
/// comment.
#[test]
fn ready_status_matches_each_samples_header() {
    let mut checked = 0;
    for (path, content) in samples("accepted") {
        let Some((_, claim)) = content.lines().next().unwrap().split_once("Ready=") else { continue };
        if !content.contains("kind: SecretContract") || !content.contains("kind: Secret\n") {
            continue;
        }

        let output = Command::new(env!("CARGO_BIN_EXE_covenant"))
            .args(["check", "--output", "json"])
            .arg(&path)
            .output()
            .unwrap();
        let report: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();

        let ready = text(&report, "/results/0/ready");
        assert!(claim.starts_with(ready), "{}: {report:#}", path.display());
        assert!(!ready.is_empty(), "{}: {report:#}", path.display());
        checked += 1;
    }

    assert_eq!(checked, 2);
}

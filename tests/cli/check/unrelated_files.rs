//! Tests which broken files and kustomizations of a repository fail `covenant check`, and which only get a note.

use super::harness::{GOOD, SECRET};
use crate::manifests::{deployment, flux};
use crate::repository::Repository;

const SERVICE: &str = "apiVersion: v1\nkind: Service\nmetadata: {name: web}\n";
const TEMPLATE: &str =
    "{{- if .enabled }}\napiVersion: v1\nkind: Service\nmetadata: {name: web}\n{{- end }}\n";
const TERRAFORM: &str =
    "apiVersion: v1\nkind: Service\nmetadata:\n%{ if named ~}\n  name: web\n%{ endif ~}\n";
const MALFORMED: &str = "apiVersion: v1\nkind: Service\nmetadata: {name: web\n";
const MISSING: &str = "resources: [nowhere.yaml]\n";
const INVALID: &str = "resources: [all.yaml]\nresuorces: []\n";

/// A repository with a workload, a contract that is Ready, and `files`.
fn with_files(files: &[(&str, &str)]) -> Repository {
    let repository = Repository::new("unrelated");
    let workload = deployment("web", "web", "token");
    repository.kustomization(
        "web",
        "",
        &[("contract.yaml", GOOD), ("secret.yaml", SECRET), ("web.yaml", &workload)],
    );
    for (path, text) in files {
        repository.file(path, text);
    }
    repository
}

#[test]
fn what_cannot_concern_a_covenant_object_fails_only_with_strict() {
    for (path, text) in [
        ("tests/data/service.yaml", TEMPLATE),
        ("terraform/service.yaml", TERRAFORM),
        ("web/unlisted.yaml", TEMPLATE),
        ("empty/kustomization.yaml", ""),
        ("examples/kustomization.yaml", MISSING),
        ("examples/service.yaml", MALFORMED),
    ] {
        let repository = with_files(&[(path, text)]);
        repository.run(&["check", "."]).assert_code(0).assert_prints(path).assert_prints("1 Ready");
        repository.run(&["check", ".", "--old", "."]).assert_code(0);
        repository.run(&["scan", "."]).assert_code(0);

        repository.run(&["check", ".", "--strict"]).assert_code(2);
        repository.file(".covenant.yaml", "check: {strict: true}\n").run(&["check", "."]).assert_code(2);
    }
}

#[test]
fn what_is_in_use_or_may_hide_a_covenant_object_fails() {
    let deployer = flux("other", "other", "");
    let contract = format!("{{{{- if .enabled }}}}\n{GOOD}");
    let templated_group = contract.replace("secrets.codepop.tech/v1alpha1", "{{ .group }}");

    for files in [
        &[
            ("other/kustomization.yaml", "resources: all.yaml\n"),
            ("other/all.yaml", SERVICE),
            ("cluster/other.yaml", &deployer),
        ][..],
        &[("other/service.yaml", TEMPLATE), ("cluster/other.yaml", &deployer)],
        &[("other/kustomization.yaml", MISSING)],
        &[("other/service.yaml", MALFORMED)],
        &[("tests/contract.yaml", &contract)],
        &[("tests/contract.yaml", &templated_group)],
        &[("tests/locked.yaml", "\0GITCRYPT\0")],
        &[("examples/kustomization.yaml", INVALID), ("examples/all.yaml", GOOD)],
        &[("examples/kustomization.yaml", "resources: [all.yaml\n"), ("examples/all.yaml", GOOD)],
        &[("examples/kustomization.yaml", "resources: [../web, nowhere.yaml]\n")],
        &[("web/unlisted.yaml", "kind: [a\nspec: {}\n")],
    ] {
        let run = with_files(files).run(&["check", "."]);
        assert_eq!(run.code, 2, "{files:?}: {}", run.out);
    }
}

#[test]
fn what_is_named_or_deployed_by_another_path_fails() {
    let repository = with_files(&[
        ("other/service.yaml", TEMPLATE),
        ("examples/kustomization.yaml", INVALID),
        ("examples/all.yaml", SERVICE),
    ]);
    repository.run(&["check", "."]).assert_code(0);

    for paths in [&["other/service.yaml"][..], &["examples"], &[".", "examples"]] {
        repository.run(&[&["check"], paths].concat()).assert_code(2);
    }
    repository.file("cluster/other.yaml", &flux("other", "other", ""));
    repository.run(&["check", "other", "cluster"]).assert_code(2);
}

#[test]
fn a_secret_in_a_skipped_template_makes_no_contract_ready() {
    let repository = Repository::new("unrelated-secret");
    repository.file("app/contract.yaml", GOOD).file("app/secret.yaml", &format!("{SECRET}---\n{TEMPLATE}"));
    repository.run(&["check", "."]).assert_code(0).assert_prints("1 Unknown");
}

#[test]
fn a_failure_in_a_folder_names_exclude_and_the_scan() {
    let repository = Repository::new("unrelated-advice");
    repository.file("app/service.yaml", SERVICE).file("other/kustomization.yaml", MISSING);

    repository.run(&["check", "."]).assert_code(2).assert_prints("--exclude").assert_prints("covenant scan");
    repository.run(&["check", ".", "--exclude", "other"]).assert_code(0);
    repository.run(&["check", "nowhere.yaml"]).assert_code(2).assert_stdout_lacks("--exclude");
}

#[test]
fn a_broken_kustomization_beside_remote_charts_is_a_note_for_the_scan() {
    let release = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: web}\n\
        spec: {chart: {spec: {chart: web}}, values: {auth: {existingSecret: web}}}\n";
    let repository = Repository::new("remote-charts");
    repository.file("tools/kustomization.yaml", INVALID).file("tools/all.yaml", SERVICE);
    repository.run(&["scan", "."]).assert_code(2).assert_prints("nothing is checked");

    repository.kustomization("web", "", &[("release.yaml", release)]);
    repository.run(&["scan", "."]).assert_code(0).assert_prints("RootBroken");
}

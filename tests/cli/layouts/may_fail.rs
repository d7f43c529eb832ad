//! Tests the builds of which the files cannot tell whether they fail.

use serde_json::{Value, json};

use super::deployers::{REPOSITORY, bootstrap, local, local_flux};
use super::estate::{kustomized, manifest, workload};
use super::{READY, UNKNOWN, deploy, whole, without_token};
use crate::repository::Repository;

/// Flux deploys the workload, `secret`, and an object whose name has a variable. There is no `postBuild`.
fn with_variable(secret: Value) -> Repository {
    let settings = manifest("v1", "ConfigMap", "settings-${STAGE}", "shop", json!({}));
    let objects = [workload("shop", "shop"), vec![secret, settings]].concat();
    Repository::with_folders("variable", &[("web", &objects), ("flux", &[local_flux("web", "web")])])
}

#[test]
fn a_variable_without_post_build_allows_no_fine() {
    let repository = with_variable(whole());
    repository
        .run(&["scan", "."])
        .assert_code(0)
        .assert_prints("0 of 1 reference")
        .assert_prints("no postBuild");
    assert_eq!(repository.checked(&["."]), [UNKNOWN]);
}

#[test]
fn a_variable_without_post_build_excuses_no_missing_key() {
    let repository = with_variable(without_token());
    for command in ["scan", "check"] {
        repository
            .run(&[command, "."])
            .assert_code(1)
            .assert_prints("token")
            .assert_stdout_lacks("as warnings");
    }
}

/// A FluxInstance that deploys the folder `web`, and patches its own objects of `kind`.
fn instance_with_patch(kind: &str, patch: &str) -> Value {
    let spec = json!({"spec": {
        "sync": {"kind": "GitRepository", "url": REPOSITORY, "path": "web"},
        "kustomize": {"patches": [{"target": {"kind": kind}, "patch": patch}]},
    }});
    manifest("fluxcd.controlplane.io/v1", "FluxInstance", "flux", "flux-system", spec)
}

#[test]
fn a_file_that_flux_ignores_by_default_fails_the_build_only_if_the_source_is_known() {
    let generator = json!({"configMapGenerator": [{"name": "logo", "files": ["logo.png"]}]});
    let mut files = kustomized("web", &[workload("shop", "shop"), vec![whole()]].concat(), generator);
    files.insert("web/logo.png".to_owned(), "picture".to_owned());
    let repository = Repository::with_layout("unseen-source", &files);

    repository.folder("cluster", &[local_flux("web", "web")]);
    repository.run(&["scan", "."]).assert_code(0).assert_prints("Flux ignores such a file by default");
    assert_eq!(repository.checked(&["."]), [UNKNOWN]);

    let keep = "[{op: add, path: /spec/ignore, value: '!*.png'}]";
    repository.folder("cluster", &[instance_with_patch("GitRepository", keep)]);
    repository.run(&["scan", "."]).assert_code(0).assert_prints("Flux ignores such a file by default");
    assert_eq!(repository.checked(&["."]), [UNKNOWN]);

    let scale = "[{op: add, path: /spec/replicas, value: 2}]";
    repository.folder("cluster", &[instance_with_patch("Deployment", scale)]);
    repository.run(&["scan", "."]).assert_code(2).assert_prints("Flux ignores such a file by default");

    repository.folder("cluster", &[local_flux("web", "web")]).files(&bootstrap("cluster"));
    repository.run(&["scan", "."]).assert_code(2).assert_prints("Flux ignores such a file by default");
}

#[test]
fn such_a_file_excuses_no_other_failure() {
    let generator = json!({"configMapGenerator": [{"name": "logo", "files": ["logo.png"]}]});
    let mut files =
        kustomized("web", &[workload("shop", "shop"), vec![whole(), whole()]].concat(), generator);
    files.insert("web/logo.png".to_owned(), "picture".to_owned());
    let repository = Repository::with_layout("two-failures", &files);

    repository.folder("cluster", &[local_flux("web", "web")]).run(&["scan", "."]).assert_code(2);
}

#[test]
fn a_patch_that_a_generator_may_fill_in_does_not_fail_the_scan() {
    let patch = manifest("v1", "Service", "{{name}}", "shop", json!({}));
    let objects = [workload("shop", "shop"), vec![whole()]].concat();
    let files = kustomized("web", &objects, json!({"patches": [{"patch": patch.to_string()}]}));
    let repository = Repository::with_layout("unfilled-patch", &files);

    repository.folder("argocd", &[deploy("web", local())]);
    repository.run(&["scan", "."]).assert_code(0).assert_prints("0 of 1 reference");
}

#[test]
fn an_example_that_flux_cannot_build_fails_no_pipeline() {
    let objects = [workload("shop", "shop"), vec![whole()]].concat();
    let repository = Repository::with_folders(
        "broken-example",
        &[("web", &objects), ("examples", &[local_flux("web", "web")])],
    );
    repository.files(&[("web/values.yaml".to_owned(), "replicas: 2\n".to_owned())].into());

    repository.run(&["scan", "."]).assert_code(0);
    assert_eq!(repository.checked(&["."]), [READY]);
}

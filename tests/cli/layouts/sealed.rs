//! Tests a SealedSecret whose Secret a manifest defines too, as a chart does with its defaults.

use serde_json::{Value, json};

use super::deployers::{at_revision, clusters_with, local, named, to_clusters};
use super::estate::{kustomized, manifest, workload};
use super::{CONFLICT, READY, UNKNOWN, deploy, whole, without_token};
use crate::repository::Repository;

const NOT_READY: &str = "SecretContract False MakerConflict";

fn sealed() -> Value {
    let text = format!("AgB{}", "A".repeat(801));
    let spec = json!({"spec": {"encryptedData": {"password": text, "token": text}}});
    manifest("bitnami.com/v1alpha1", "SealedSecret", "shop", "shop", spec)
}

fn web_with(objects: &[Value]) -> Vec<Value> {
    [&workload("shop", "shop"), objects].concat()
}

fn in_one_kustomization(secret: Value) -> Repository {
    Repository::with_layout("sealed", &kustomized("web", &web_with(&[secret, sealed()]), json!({})))
}

#[test]
fn a_sealed_secret_without_effect_is_a_conflict_and_keeps_the_contract_from_being_ready() {
    let repository = in_one_kustomization(whole());
    assert_eq!(repository.scanned(&[]), format!("Warning; {CONFLICT}"));

    for path in [".", "web/all.yaml"] {
        assert_eq!(repository.checked(&[path]), [NOT_READY]);
        repository.run(&["check", path]).assert_code(1).assert_prints("has no effect");
        repository.run(&["scan", path, "--strict"]).assert_code(1).assert_prints("use an existing Secret");
    }

    assert_eq!(
        in_one_kustomization(without_token()).checked(&["."]),
        ["SecretContract False KeysInvalid MakerConflict"]
    );
}

#[test]
fn the_two_conflict_across_roots_only_in_one_cluster() {
    let repository =
        Repository::with_folders("sealed-roots", &[("web", &web_with(&[whole()])), ("keys", &[sealed()])]);

    repository.folder("argocd", &[deploy("web", local()), deploy("keys", local())]);
    assert_eq!(repository.scanned(&[]), format!("Warning; {CONFLICT}"));
    assert_eq!(repository.checked(&["."]), [NOT_READY]);

    let everywhere = to_clusters("keys", "keys", "shop", clusters_with(json!({"tier": "live"})));
    repository.folder("argocd", &[deploy("web", named("live")), everywhere]);
    assert_eq!(repository.checked(&["."]), [UNKNOWN]);

    repository.folder("argocd", &[deploy("web", named("test")), deploy("keys", named("live"))]);
    assert_eq!(repository.scanned(&[]), "Ok");
    assert_eq!(repository.checked(&["."]), [READY]);
}

#[test]
fn a_secret_of_another_branch_or_a_skipped_hook_is_no_sure_conflict() {
    let repository =
        Repository::with_folders("sealed-apart", &[("web", &web_with(&[whole()])), ("keys", &[sealed()])]);
    repository.folder("argocd", &[deploy("web", local()), at_revision(deploy("keys", local()), "next")]);
    assert_eq!(repository.checked(&["."]), [UNKNOWN]);

    let mut skipped = whole();
    skipped["metadata"]["annotations"] = json!({"argocd.argoproj.io/hook": "Skip"});
    repository.folder("web", &web_with(&[skipped]));
    repository.folder("argocd", &[deploy("web", local()), deploy("keys", local())]);
    assert_eq!(repository.checked(&["."]), [UNKNOWN]);
}

#[test]
fn a_loose_exported_or_annotated_secret_is_no_conflict() {
    let loose = Repository::with_folders("sealed-loose", &[("web", &web_with(&[whole(), sealed()]))]);
    assert_eq!(loose.scanned(&[]), "Ok");
    assert_eq!(loose.checked(&["."]), [READY]);

    let owner =
        json!({"apiVersion": "bitnami.com/v1alpha1", "kind": "SealedSecret", "name": "shop", "uid": "1"});
    for (field, value, checked) in [
        ("uid", json!("2"), READY),
        ("ownerReferences", json!([owner]), READY),
        ("annotations", json!({"sealedsecrets.bitnami.com/managed": "true"}), UNKNOWN),
        ("annotations", json!({"sealedsecrets.bitnami.com/patch": "true"}), UNKNOWN),
    ] {
        let mut secret = whole();
        secret["metadata"][field] = value;
        let repository = in_one_kustomization(secret);

        assert_eq!(repository.scanned(&[]), "Ok", "{field}");
        assert_eq!(repository.checked(&["."]), [checked], "{field}");
        repository.run(&["check", "."]).assert_stdout_lacks("has no effect");
    }
}

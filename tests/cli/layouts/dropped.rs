//! Tests that both commands doubt a Secret which its deployer may not apply, and agree on what fails.

use serde_json::json;

use super::deployers::{application, application_set, at_revision, local, named};
use super::estate::{kustomized, manifest, workload};
use super::{READY, UNKNOWN, deploy, whole, without_token};
use crate::repository::Repository;

#[test]
fn a_secret_that_argo_cd_skips_is_not_known_to_exist() {
    for (hook, is_applied) in [("Skip", false), ("PostDelete", false), ("PreSync", true)] {
        let mut secret = whole();
        secret["metadata"]["annotations"] = json!({"argocd.argoproj.io/hook": hook});

        let together = [workload("shop", "shop"), vec![secret.clone()]].concat();
        let one_root = [("web", &together[..]), ("argocd", &[deploy("web", local())])];
        let deployers = [deploy("web", local()), deploy("keys", local())];
        let two_roots = [("web", &workload("shop", "shop")[..]), ("keys", &[secret]), ("argocd", &deployers)];

        for folders in [&one_root[..], &two_roots] {
            let repository = Repository::with_folders("skipped-hook", folders);
            assert_eq!(repository.scanned(&[]) == "Ok", is_applied, "{hook}");
            assert_eq!(repository.checked(&["."]), [if is_applied { READY } else { UNKNOWN }], "{hook}");
        }
    }
}

#[test]
fn neither_is_one_that_the_selector_of_a_generator_may_drop() {
    let folders = [("web", &workload("shop", "shop")[..]), ("keys", &[whole()])];
    let repository = Repository::with_folders("selector", &folders);
    let mut generator = json!({"list": {"elements": [{"folder": "keys"}]}});

    for is_selected in [false, true] {
        if is_selected {
            generator["selector"] = json!({"matchLabels": {"folder": "other"}});
        }
        let keys =
            application_set("keys", generator.clone(), application("keys", "{{.folder}}", "shop", local()));
        repository.folder("argocd", &[deploy("web", local()), keys]);

        assert_eq!(repository.scanned(&[]) == "Ok", !is_selected);
        assert_eq!(repository.checked(&["."]), [if is_selected { UNKNOWN } else { READY }]);
    }
}

#[test]
fn an_acme_issuer_of_another_root_gives_no_ca_certificate() {
    let spec = json!({"secretName": "shop", "issuerRef": {"kind": "ClusterIssuer", "name": "main"}});
    let certificate = manifest("cert-manager.io/v1", "Certificate", "shop", "shop", json!({"spec": spec}));
    let [_, mut contract] = workload("shop", "shop").try_into().unwrap();
    contract["spec"]["requiredKeys"] = json!([{"name": "ca.crt"}]);
    let deployers = [deploy("web", local()), deploy("issuers", local())];
    let repository =
        Repository::with_folders("acme", &[("web", &[certificate, contract]), ("argocd", &deployers)]);

    for (kind, expected) in [("ca", UNKNOWN), ("acme", "SecretContract False KeysInvalid")] {
        let issuer = manifest("cert-manager.io/v1", "ClusterIssuer", "main", "", json!({"spec": {kind: {}}}));
        assert_eq!(repository.folder("issuers", &[issuer]).checked(&["."]), [expected]);
    }
}

#[test]
fn a_deployed_patch_that_does_not_apply_fails_both_commands() {
    let patch = manifest("v1", "Service", "gone", "shop", json!({}));
    let objects = [workload("shop", "shop"), vec![whole()]].concat();
    let files = kustomized("web", &objects, json!({"patches": [{"patch": patch.to_string()}]}));
    let repository = Repository::with_layout("failed-patch", &files);
    repository.run(&["scan", "."]).assert_code(0);

    repository.folder("argocd", &[deploy("web", local())]);
    repository.run(&["scan", "."]).assert_code(2).assert_prints("the build fails: ");
    repository.run(&["check", "."]).assert_code(2);

    repository.commit();
    repository.folder("other", &[whole()]).run(&["scan", ".", "--base", "HEAD"]).assert_code(0);
}

#[test]
fn a_loose_folder_gets_the_secret_of_its_own_subtree_in_both_commands() {
    let web = workload("shop", "shop");
    let folders = [("dev/web", &web[..]), ("dev/secrets", &[whole()]), ("prod/web", &web)];
    let repository = Repository::with_folders("subtrees", &folders);

    repository.folder("prod/secrets", &[whole()]);
    assert_eq!(repository.scanned(&[]), "Ok");

    repository.folder("prod/secrets", &[without_token()]);
    for command in ["scan", "check"] {
        let run = repository.run(&[command, "."]);
        run.assert_code(1).assert_prints("prod/web");
    }
}

#[test]
fn a_bootstrap_that_repeats_an_object_of_a_root_that_it_deploys_is_in_its_cluster() {
    let repeated = manifest("v1", "Service", "argocd", "shop", json!({}));
    let [deployment, _] = workload("shop", "shop").try_into().unwrap();
    let mut files = kustomized("web", &[deployment, repeated.clone()], json!({}));
    files.extend(kustomized("bootstrap", &[deploy("web", local()), repeated.clone(), whole()], json!({})));
    let repository = Repository::with_layout("bootstrap", &files);
    assert_eq!(repository.scanned(&[]), "Ok");
    repository.run(&["scan", ".", "--contracts"]).assert_code(0).assert_prints("kind: SecretContract");

    repository.files(&kustomized("bootstrap", &[deploy("web", named("live")), repeated], json!({})));
    repository.run(&["scan", ".", "--contracts"]).assert_code(2);
}

#[test]
fn a_new_key_of_a_secret_that_is_pinned_to_a_tag_is_not_evaluated() {
    let [mut deployment, _] = workload("shop", "shop").try_into().unwrap();
    let with_token = deployment.clone();
    deployment["spec"]["template"]["spec"]["containers"][0]["env"].as_array_mut().unwrap().pop();
    let deployers = [deploy("web", local()), at_revision(deploy("keys", local()), "v1.0.0")];
    let folders = [("web", &[deployment][..]), ("keys", &[without_token()]), ("argocd", &deployers)];
    let repository = Repository::with_folders("pinned", &folders);
    repository.commit();
    assert!(!repository.scanned(&["--base", "HEAD"]).contains("ClusterUncertain"));

    repository.folder("web", &[with_token]).folder("keys", &[whole()]);
    assert_eq!(repository.scanned(&["--base", "HEAD"]), "note ClusterUncertain");
}

#[test]
fn a_bootstrap_does_not_hide_the_other_definition_of_a_secret() {
    let mut files =
        kustomized("apps", &[workload("shop", "shop"), vec![without_token()]].concat(), json!({}));
    files.extend(kustomized("clusters", &[deploy("apps", local()), whole()], json!({})));

    Repository::with_layout("two-definitions", &files).run(&["check", "."]).assert_code(1);
}

//! Tests what `scan --base` says about a new reference that no maker can decide.

use super::{BASE, expected};
use crate::manifests::{deployment, external};
use crate::repository::Repository;

fn text(repository: &Repository) -> String {
    repository.run(&["scan", ".", "--base", "HEAD"]).out
}

/// Two workloads that take the key `password` of a Secret which nothing in the repository makes.
fn made_outside(name: &str) -> Repository {
    let repository = Repository::new(name);
    for user in ["web", "worker"] {
        repository.file(&format!("app/{user}.yaml"), &deployment(user, "shop-database", "password"));
    }
    repository.commit();
    repository
}

#[test]
fn a_new_secret_without_a_maker_has_one_note_at_its_line() {
    let repository = Repository::with_overlays("located", &["dev", "prod"]);
    repository.commit().file("base/web.yaml", &deployment("web", "queue", "url"));
    assert_eq!(repository.scan(&BASE), expected(0, "note MakerUnknown base/web.yaml:10 [dev,prod]"));
    let text = text(&repository);
    assert!(text.contains("Deployment \"web\" no longer names Secret \"mail\""), "{text}");
}

#[test]
fn a_new_name_one_edit_from_a_name_that_is_still_used_is_a_warning() {
    let repository = made_outside("near-name");
    let name = |user: &str, secret| {
        repository.file(&format!("app/{user}.yaml"), &deployment(user, secret, "password"))
    };
    let note = expected(0, "note MakerUnknown app/web.yaml:10 [app]");
    assert_eq!(name("web", "shop-database2").scan(&BASE), note);
    assert_eq!(
        name("web", "shop-databse").scan(&BASE),
        expected(0, "warning SimilarSecret app/web.yaml:10 [app]")
    );
    assert!(text(&repository).contains("already has \"shop-database\""));
    // Once nothing has the old name, the Secret was renamed.
    assert_eq!(name("worker", "shop-databse").scan(&BASE), note);
}

#[test]
fn a_new_key_one_edit_from_a_key_that_is_still_taken_is_a_warning() {
    let repository = made_outside("near-key");
    let take = |user: &str, key| {
        repository.file(&format!("app/{user}.yaml"), &deployment(user, "shop-database", key))
    };
    assert_eq!(take("web", "username").scan(&BASE), expected(0, "note KeyNotMade app/web.yaml:10 [app]"));
    assert_eq!(take("web", "pasword").scan(&BASE), expected(0, "warning KeyNotMade app/web.yaml:10 [app]"));

    // Once nothing takes the old key, it was renamed.
    let notes = "note KeyNotMade app/web.yaml:10 [app]; note KeyNotMade app/worker.yaml:10 [app]";
    assert_eq!(take("worker", "pasword").scan(&BASE), expected(0, notes));
}

#[test]
fn a_near_miss_in_a_field_that_may_hold_a_password_names_only_its_line() {
    let repository = Repository::new("near-weak");
    let release = |value: &str| {
        format!(
            "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {{name: shop}}\nspec:\n  values:\n    \
             registryAuthSecret: {value}\n"
        )
    };

    repository.file("app/login.yaml", &external("registry-login", "token"));
    repository.file("app/shop.yaml", &release("registry-login")).commit();
    repository.file("app/shop.yaml", &release("registry-logn"));

    assert_eq!(repository.scan(&BASE), expected(0, "warning SimilarSecret app/shop.yaml:6 [app]"));
    for format in ["text", "json", "markdown", "sarif", "junit", "github"] {
        let out = repository.run(&["scan", ".", "--base", "HEAD", "-o", format]).out;
        assert!(!out.contains("registry-log"), "{out}");
    }
}

#[test]
fn a_generated_secret_is_suggested_without_its_hash() {
    let repository = Repository::new("near-generated");
    let generator = "secretGenerator: [{name: mail-settings, literals: [token=CANARY]}]\n";
    repository.kustomization("app", generator, &[("web.yaml", &deployment("web", "mail-setings", "token"))]);
    assert_eq!(repository.scan(&[]), expected(0, "warning SimilarSecret app/web.yaml:10 [app]"));
    let text = repository.run(&["scan", "."]).out;
    assert!(text.contains("makes \"mail-settings\", which nothing uses"), "{text}");
}

#[test]
fn a_reference_that_did_not_get_the_hash_is_explained() {
    let repository = Repository::new("unhashed");
    let generator = "secretGenerator: [{name: mail, literals: [token=CANARY]}]\n";
    let custom =
        "apiVersion: example.com/v1\nkind: Mailer\nmetadata: {name: web}\nspec: {secretRef: {name: mail}}\n";
    repository.kustomization("app", generator, &[("web.yaml", custom)]);
    let text = repository.run(&["scan", "."]).out;
    assert!(text.contains("it is generated as \"mail-"), "{text}");
    assert!(text.contains("options.disableNameSuffixHash"), "{text}");
}

#[test]
fn a_certificate_is_not_suggested_for_variables() {
    let repository = made_outside("fit");
    let pod = "apiVersion: v1\nkind: Pod\nmetadata: {name: api}\nspec: {containers: [{envFrom: [{secretRef: {name: api}}]}]}\n";
    let certificate = "apiVersion: cert-manager.io/v1\nkind: Certificate\nmetadata: {name: site}\nspec: {secretName: site}\n";
    repository.file("app/api.yaml", pod).file("app/new.yaml", certificate);
    assert_eq!(repository.scan(&BASE), expected(0, "note MakerUnknown app/api.yaml:4 [app]"));
    repository.file("app/new.yaml", &external("site", "token"));
    assert_eq!(repository.scan(&BASE), expected(0, "warning SimilarSecret app/api.yaml:4 [app]"));
}

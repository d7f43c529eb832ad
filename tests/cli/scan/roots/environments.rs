//! Tests that roots which only alternatives deploy, such as those of two clusters, do not lend each other makers.

use crate::manifests::{deployment, external, flux};
use crate::repository::Repository;
use crate::scan::expected;

/// Writes a cluster's entry, which deploys `folders`. Its first Kustomization has the same name in every cluster.
fn cluster(repository: &Repository, name: &str, folders: &[&str]) {
    let objects: Vec<_> =
        folders.iter().zip(1..).map(|(path, at)| flux(&format!("part-{at}"), path, "")).collect();
    repository.kustomization(&format!("clusters/{name}"), "", &[("parts.yaml", &objects.join("---\n"))]);
}

#[test]
fn a_maker_of_one_cluster_does_not_serve_another() {
    let repository = Repository::new("clusters");
    repository.kustomization(
        "web",
        "namespace: shop\n",
        &[("web.yaml", &deployment("web", "mail", "token"))],
    );
    repository.kustomization("secrets", "namespace: shop\n", &[("mail.yaml", &external("mail", "token"))]);
    cluster(&repository, "dev", &["secrets"]);
    cluster(&repository, "prod", &["web"]);
    assert_eq!(repository.scan(&[]), expected(0, "warning MakerLeftOut web/web.yaml:10 [web]"));
    cluster(&repository, "prod", &["web", "secrets"]);
    assert_eq!(repository.scan(&["--complete"]), expected(0, ""));
}

#[test]
fn a_root_of_two_clusters_needs_a_maker_in_both() {
    let repository = Repository::new("shared-root");
    repository.kustomization(
        "web",
        "namespace: shop\n",
        &[("web.yaml", &deployment("web", "mail", "token"))],
    );
    for name in ["dev", "prod"] {
        let folder = format!("secrets/{name}");
        repository.kustomization(&folder, "namespace: shop\n", &[("mail.yaml", &external("mail", "token"))]);
        cluster(&repository, name, &["web", &folder]);
    }
    assert_eq!(repository.commit().scan(&[]), expected(0, ""));

    repository.git(&["rm", "-rq", "secrets/prod"]);
    cluster(&repository, "prod", &["web"]);
    assert_eq!(
        repository.scan(&["--base", "HEAD"]),
        expected(0, "warning MakerLeftOut web/web.yaml:10 [web]")
    );

    let text = repository.run(&["scan", "."]).out;
    assert!(text.contains("clusters/prod deploys makes Secret \"mail\""), "{text}");
    assert!(
        text.contains("its own, with its own values, or declare the Secret with --made-elsewhere"),
        "{text}"
    );
    assert_eq!(repository.scan(&["--made-elsewhere", "mail", "--complete"]), expected(0, ""));
}

#[test]
fn repairing_another_cluster_does_not_make_a_missing_secret_new() {
    let repository = Repository::new("repaired-cluster");
    let mail = external("mail", "token");
    repository.kustomization(
        "web",
        "namespace: shop\n",
        &[("web.yaml", &deployment("web", "mail", "token"))],
    );
    repository.kustomization("secrets", "- nowhere.yaml\nnamespace: shop\n", &[("mail.yaml", &mail)]);
    cluster(&repository, "dev", &["secrets"]);
    cluster(&repository, "prod", &["web"]);

    repository.commit().kustomization("secrets", "namespace: shop\n", &[("mail.yaml", &mail)]);
    assert_eq!(
        repository.scan(&["--base", "HEAD"]),
        expected(0, "note MakerLeftOut web/web.yaml:10 [web]; note RootBroken")
    );
}

#[test]
fn a_moved_root_is_compared_with_its_own_cluster() {
    let repository = Repository::new("moved-roots");
    let mail = external("mail", "token");
    let web = deployment("web", "mail", "token");
    repository.kustomization("secrets", "namespace: shop\n", &[("mail.yaml", &mail)]);

    let deploy = |folder: &str| {
        for name in ["dev", "prod"] {
            repository.kustomization(&format!("{folder}/{name}"), "namespace: shop\n", &[("web.yaml", &web)]);
        }
        // Only prod has a maker.
        cluster(&repository, "dev", &[&format!("{folder}/dev")]);
        cluster(&repository, "prod", &[&format!("{folder}/prod"), "secrets"]);
    };

    deploy("old");
    repository.commit().git(&["rm", "-rq", "old"]);
    deploy("new");

    assert_eq!(repository.scan(&["--base", "HEAD"]), expected(0, ""));
}

#[test]
fn two_entries_of_one_cluster_lend_each_other_makers() {
    let repository = Repository::new("two-entries");
    repository.kustomization(
        "web",
        "namespace: shop\n",
        &[("web.yaml", &deployment("web", "mail", "token"))],
    );
    repository.kustomization("secrets", "namespace: shop\n", &[("mail.yaml", &external("mail", "token"))]);
    for folder in ["web", "secrets"] {
        repository.kustomization(&format!("entries/{folder}"), "", &[("a.yaml", &flux(folder, folder, ""))]);
    }
    assert_eq!(repository.scan(&["--complete"]), expected(0, ""));
}

#[test]
fn a_path_that_one_cluster_no_longer_finds_is_an_error() {
    let repository = Repository::new("path-typo");
    repository.kustomization("web", "", &[("web.yaml", &deployment("web", "mail", "token"))]);
    repository.kustomization("mail", "", &[("mail.yaml", &external("mail", "token"))]);
    for name in ["dev", "prod"] {
        cluster(&repository, name, &["web", "mail"]);
    }
    repository.commit();
    cluster(&repository, "prod", &["wbe", "mail"]);
    assert_eq!(
        repository.scan(&["--base", "HEAD"]),
        expected(1, "error RootBroken clusters/prod/parts.yaml:4 [wbe]")
    );
}

#[test]
fn a_skipped_step_of_a_shared_root_does_not_make_its_secret_fine() {
    let repository = Repository::new("shared-remote");
    let more = "- https://example.com/base\nnamespace: shop\n";
    repository.kustomization("web", more, &[("web.yaml", &deployment("web", "mail", "token"))]);
    repository.kustomization("mail", "namespace: shop\n", &[("mail.yaml", &external("mail", "token"))]);
    cluster(&repository, "dev", &["web", "mail"]);
    cluster(&repository, "prod", &["web"]);
    let report = repository.run(&["scan", ".", "-o", "json"]).json();
    assert_eq!(report["secrets"][0]["result"], "Warning", "{report}");
    assert_eq!(report["summary"]["references"]["evaluated"], 0, "{report}");
}

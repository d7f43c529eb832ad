//! Ordinary repositories that a rule about clusters easily gets wrong.

use serde_json::{Value, json};

use super::deployers::{
    application, application_set, at_revision, bootstrap, clusters_with, flux, git_generator, kubeconfig,
    local, local_flux, named, to_clusters,
};
use super::estate::{file, kustomized, manifest, tenant, workload};
use super::{NOT_EVALUATED, deploy, external, service, whole, without_token};
use crate::repository::Repository;

const LACKS_KEY: &str = "Error; error KeyNotMade";
const READY: [&str; 1] = ["SecretContract True"];
const NOT_READY: [&str; 1] = ["SecretContract False KeysInvalid"];

/// The folders `web` and `secrets`, and the `deployers` in `argocd`.
fn web_and_secrets(name: &str, deployers: &[Value]) -> Repository {
    let web = workload("shop", "shop");
    Repository::with_folders(name, &[("web", &web), ("secrets", &[whole()]), ("argocd", deployers)])
}

/// Asserts that both commands see the Secret in `folder` from the workload: when it is whole, and when it lacks a key.
#[track_caller]
fn assert_sees_secret(repository: &Repository, folder: &str, others: &[Value]) {
    repository.folder(folder, &[&[whole()], others].concat());
    assert_eq!(repository.scanned(&[]), "Ok");
    assert_eq!(repository.checked(&["."]), READY);

    assert_sees_missing_key(repository, folder, others);
}

#[track_caller]
fn assert_sees_missing_key(repository: &Repository, folder: &str, others: &[Value]) {
    repository.folder(folder, &[&[without_token()], others].concat());
    assert_eq!(repository.scanned(&[]), LACKS_KEY);
    assert_eq!(repository.checked(&["."]), NOT_READY);
}

#[test]
fn a_large_overlay_stays_apart_from_a_small_one() {
    let repository = Repository::with_folders("large", &[]);
    let mut prod: Vec<_> = (0..30).map(|number| service(&format!("part-{number}"))).collect();
    prod.extend(workload("shop", "shop"));
    repository.files(&kustomized("prod", &prod, json!({})));
    repository.files(&kustomized("dev", &[workload("shop", "shop"), vec![whole()]].concat(), json!({})));

    assert_eq!(repository.scanned(&[]), "Warning; warning MakerLeftOut");
    assert_eq!(repository.checked(&["."]), ["SecretContract True", "SecretContract Unknown"]);
}

#[test]
fn an_agent_of_the_hub_does_not_separate_the_other_roots() {
    let everywhere = |folder| to_clusters(folder, folder, "shop", json!({"clusters": {}}));
    let deployers =
        [everywhere("agent"), deploy("hub-agent", local()), everywhere("secrets"), deploy("web", local())];
    let repository = web_and_secrets("agent", &deployers);
    repository.folder("agent", &[service("agent")]).folder("hub-agent", &[service("agent")]);

    assert_sees_secret(&repository, "secrets", &[]);
}

#[test]
fn neighbours_that_share_a_service_account_and_a_config_map_are_no_rivals() {
    let shared =
        ["ServiceAccount", "ConfigMap"].map(|kind| manifest("v1", kind, "common", "shop", json!({})));
    let everywhere = to_clusters("secrets", "secrets", "shop", json!({"clusters": {}}));
    let deployers = [deploy("web", named("prod")), everywhere, deploy("wiki", named("prod"))];
    let repository = web_and_secrets("neighbours", &deployers);
    repository.folder("secrets", &[&[whole()], &shared[..]].concat()).folder("wiki", &shared);

    assert_eq!(repository.scanned(&[]), "Ok");
}

#[test]
fn previews_hide_no_secret() {
    let template = application("web-{{.number}}", "web", "shop", local());
    let previews =
        application_set("previews", json!({"pullRequest": {}}), at_revision(template, "{{.head_sha}}"));
    let repository =
        web_and_secrets("previews", &[deploy("web", local()), deploy("secrets", local()), previews]);

    assert_sees_secret(&repository, "secrets", &[]);
}

#[test]
fn a_second_revision_hides_no_secret_and_no_conflict() {
    let next = at_revision(application("next", "secrets", "shop", local()), "next");
    let deployers = [deploy("web", local()), deploy("secrets", local()), next, deploy("more", local())];
    let repository = web_and_secrets("revision", &deployers);
    assert_sees_secret(repository.folder("more", &[service("more")]), "secrets", &[]);

    let keys = ["password", "token"];
    repository.folder("secrets", &[external("one", &keys)]).folder("more", &[external("two", &keys)]);
    assert!(repository.scanned(&[]).contains("MakerConflict"));
}

#[test]
fn a_folder_that_fills_a_parameter_is_no_cluster() {
    let set = to_clusters("web", "apps/web/{{.name}}", "shop", json!({"clusters": {}}));
    let repository =
        Repository::with_folders("base", &[("argocd", &[set, deploy("secrets", named("prod"))])]);
    repository.folder("apps/web/base", &workload("shop", "shop"));

    assert_sees_missing_key(&repository, "secrets", &[]);
}

#[test]
fn the_name_in_a_file_of_a_generator_is_no_cluster() {
    let generators = [git_generator("files", "config/*.json"), json!({"clusters": {}})];
    let set = to_clusters("parts", "{{.name}}", "shop", json!({"matrix": {"generators": generators}}));
    let repository = web_and_secrets("file-name", &[set]);
    for name in ["web", "secrets"] {
        repository.file(&format!("config/{name}.json"), &json!({"name": name}).to_string());
    }

    assert_sees_secret(&repository, "secrets", &[]);
}

#[test]
fn an_unrelated_deployer_does_not_make_check_give_up() {
    let labelled = |folder, labels| to_clusters(folder, folder, "shop", clusters_with(labels));
    for other in [labelled("other", json!({"env": "lab"})), deploy("other", named("lab"))] {
        let deployers =
            [labelled("web", json!({"tier": "web"})), labelled("secrets", json!({"env": "prod"})), other];
        let repository = web_and_secrets("unrelated", &deployers);
        repository.folder("other", &[manifest("apps/v1", "Deployment", "other", "shop", json!({}))]);

        assert_sees_missing_key(&repository, "secrets", &[]);
    }
}

#[test]
fn plain_folders_that_nothing_deploys_stay_one_set_of_files() {
    let repository = Repository::with_folders("loose", &[("web", &workload("shop", "shop"))]);
    assert_sees_secret(&repository, "secrets", &[]);

    repository
        .folder("web", &[tenant("one", "orders", "a")])
        .folder("secrets", &[tenant("two", "orders", "b")]);
    assert_eq!(repository.checked(&["."]), ["PostgreSQLTenant FieldValueDuplicate"; 2]);
}

#[test]
fn a_hub_may_send_secrets_to_a_cluster_with_its_own_flux() {
    let repository = web_and_secrets("spoke", &[]);
    repository.folder("hub", &[flux("secrets", "secrets", "spoke", kubeconfig("spoke"))]);
    repository.folder("spoke", &[local_flux("web", "web")]);

    assert_eq!(repository.scanned(&[]), NOT_EVALUATED);
}

#[test]
fn one_cluster_may_have_two_kubeconfigs() {
    let repository = web_and_secrets("kubeconfigs", &[]);
    let deployers =
        [("secrets", "admin"), ("web", "team")].map(|(it, login)| flux(it, it, "prod", kubeconfig(login)));
    repository.files(&bootstrap("hub")).folder("hub", &deployers);

    assert_eq!(repository.scanned(&[]), NOT_EVALUATED);
}

#[test]
fn an_entry_may_have_a_copy_of_what_it_deploys() {
    let deployers = [deploy("web", local()), deploy("secrets", local()), service("gateway")];
    let repository = web_and_secrets("entry-copy", &deployers);

    assert_sees_secret(&repository, "secrets", &[service("gateway")]);
}

#[test]
fn one_file_for_each_local_application_is_one_cluster() {
    let repository = web_and_secrets("files", &[deploy("web", local())]);
    repository.files(&file("argocd/secrets.yaml", &[deploy("secrets", local())]));

    assert_sees_secret(&repository, "secrets", &[]);
}

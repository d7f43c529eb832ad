//! Tests what the scan says if the clusters of one workload get different makers.

use serde_json::{Value, json};

use super::deployers::{REPOSITORY, clusters_with, local, named, to_clusters};
use super::estate::{manifest, with, workload};
use super::{NOT_EVALUATED, deploy, external, secret, service, whole, without_token};
use crate::repository::Repository;

/// One Argo CD deploys `web` to two clusters, and a folder of its own to each.
fn two_clusters(name: &str, dev: &[Value], prod: &[Value]) -> Repository {
    let deployers = ["dev", "prod"].map(|it| [deploy("web", named(it)), deploy(it, named(it))]).concat();
    let web = workload("shop", "");
    Repository::with_folders(name, &[("web", &web), ("dev", dev), ("prod", prod), ("argocd", &deployers)])
}

fn text(repository: &Repository) -> String {
    repository.run(&["scan", "."]).out
}

#[test]
fn the_finding_names_the_folder_that_lacks_the_key() {
    let repository = two_clusters("names", &[whole()], &[without_token()]);

    let text = text(&repository);

    assert!(text.contains("as made in ./prod, it has only \"password\""), "{text}");
    assert!(text.contains("is at ./prod/all.yaml"), "{text}");
}

#[test]
fn a_missing_key_and_a_missing_secret_are_both_reported() {
    let repository = two_clusters("both", &[without_token()], &[service("other")]);

    assert_eq!(repository.scanned(&[]), "Error; warning MakerLeftOut; error KeyNotMade");
    assert!(text(&repository).contains("nothing that ./argocd deploys to \"prod\" makes"));
}

#[test]
fn the_keys_of_dev_say_nothing_about_a_secret_that_is_made_by_hand_in_prod() {
    let repository = two_clusters("by-hand", &[whole()], &[service("other")]);

    assert_eq!(repository.scanned(&[]), "Warning; warning MakerLeftOut");
    assert_eq!(repository.scanned(&["--made-elsewhere", "shop"]), "KeysUnknown");
    assert_eq!(repository.scanned(&["--made-elsewhere", "shop:password,token"]), "Ok");
}

#[test]
fn another_repository_may_make_the_secret_of_its_cluster() {
    let repository = two_clusters("other-repository", &[whole()], &[]);
    let mut private = deploy("private", named("prod"));
    private["spec"]["source"]["repoURL"] = json!("https://git.example.test/private.git");
    let deployers = [deploy("web", named("prod")), deploy("dev", named("dev")), private];

    assert_eq!(repository.folder("argocd", &deployers).scanned(&[]), "NoMaker");

    repository.folder("argocd", &[&deployers[..], &[deploy("web", named("dev"))]].concat());
    assert_eq!(repository.scanned(&[]), "NoMaker");
}

#[test]
fn the_keys_of_dev_say_nothing_about_a_vault_in_prod() {
    let mut from_vault = external("shop", &[]);
    from_vault["spec"]["dataFrom"] = json!([{"extract": {"key": "shop"}}]);

    assert_eq!(
        two_clusters("vault", &[secret(&["password", "token", "tokens"])], &[from_vault]).scanned(&[]),
        "KeysUnknown"
    );
}

#[test]
fn a_reflected_secret_is_fine_only_if_each_source_has_the_key() {
    let source = |mut secret: Value| {
        secret["metadata"]["namespace"] = json!("sources");
        secret["metadata"]["annotations"] =
            json!({"reflector.v1.k8s.emberstack.com/reflection-auto-enabled": "true"});
        [secret]
    };
    let repository = two_clusters("reflected", &source(whole()), &source(whole()));
    assert_eq!(repository.scanned(&[]), "Ok");

    assert_eq!(repository.folder("prod", &source(without_token())).scanned(&[]), "KeysUnknown");
}

#[test]
fn a_key_that_is_merged_in_one_cluster_is_missing_in_the_other() {
    let mut merging = external("token", &["token"]);
    merging["spec"]["target"]["creationPolicy"] = json!("Merge");
    let repository = two_clusters("merged", &[merging.clone()], &[merging]);
    repository.folder("web", &[workload("shop", ""), vec![without_token()]].concat());
    assert_eq!(repository.scanned(&[]), "Ok");

    assert_eq!(repository.folder("prod", &[service("other")]).scanned(&[]), "Error; error KeyNotMade");
    assert!(text(&repository).contains("in what ./argocd deploys to \"prod\", it has only"));
}

#[test]
fn a_merge_conflicts_only_with_the_owner_in_its_cluster() {
    let owner = external("shop", &["password", "token"]);
    let mut merging = external("token", &["token"]);
    merging["spec"]["target"]["creationPolicy"] = json!("Merge");

    let repository = two_clusters("owner", std::slice::from_ref(&owner), &[without_token(), merging.clone()]);
    assert_eq!(repository.scanned(&[]), "Ok");

    assert_eq!(repository.folder("prod", &[owner, merging]).scanned(&[]), "Warning; warning MakerConflict");
}

#[test]
fn rival_makers_of_an_uncertain_cluster_leave_the_reference_unevaluated() {
    let repository = two_clusters("rivals", &[whole()], &[whole()]);
    let everywhere = |folder| to_clusters(folder, folder, "shop", json!({"clusters": {}}));
    repository.folder("argocd", &[everywhere("web"), everywhere("dev"), deploy("prod", named("prod"))]);
    assert_eq!(repository.commit().scanned(&[]), "Ok");

    repository.folder("prod", &[without_token()]);
    assert_eq!(repository.scanned(&[]), NOT_EVALUATED);
    assert!(text(&repository).contains("may get that of ./prod instead, which lacks a key"));

    assert_eq!(repository.scanned(&["--base", "HEAD"]), "note ClusterUncertain");
    assert_eq!(repository.commit().scanned(&["--base", "HEAD"]), "", "the doubt is not new");
}

#[test]
fn a_generator_may_select_a_cluster_that_gets_no_maker() {
    let repository = two_clusters("fleet", &[whole()], &[service("other")]);
    let fleet = to_clusters("web", "web", "shop", clusters_with(json!({"tier": "web"})));

    repository.folder("argocd", &[fleet, deploy("dev", named("dev")), deploy("prod", named("prod"))]);

    assert_eq!(repository.scanned(&[]), NOT_EVALUATED);
}

#[test]
fn clusters_that_expressions_select_are_told_apart() {
    let repository = two_clusters("expressions", &[whole()], &[without_token()]);
    let mut sets = Vec::new();
    for environment in ["dev", "prod"] {
        let expression =
            json!({"key": "env", "operator": "In", "values": [environment, format!("{environment}-eu")]});
        let selector = json!({"matchLabels": {"managed": "yes"}, "matchExpressions": [expression]});
        for folder in ["web", environment] {
            let generator = json!({"clusters": {"selector": selector}});
            sets.push(to_clusters(&format!("{folder}-{environment}"), folder, "shop", generator));
        }
    }

    assert_eq!(repository.folder("argocd", &sets).scanned(&[]), "Error; error KeyNotMade");
}

#[test]
fn an_expression_with_one_value_is_a_label() {
    let expression = json!({"key": "env", "operator": "In", "values": ["prod"]});
    let in_prod = json!({"clusters": {"selector": {"matchExpressions": [expression]}}});
    let in_dev = clusters_with(json!({"env": "dev"}));
    let repository = two_clusters("one-value", &[whole()], &[]);

    repository.folder(
        "argocd",
        &[to_clusters("web", "web", "shop", in_prod), to_clusters("dev", "dev", "shop", in_dev)],
    );

    assert_eq!(repository.scanned(&[]), "Warning; warning MakerLeftOut");
}

#[test]
fn the_values_of_a_remote_chart_name_a_secret_of_the_destination() {
    let release = |cluster: &str| {
        let values = json!({"valuesObject": {"auth": {"existingSecret": "shop"}}});
        let source =
            json!({"repoURL": REPOSITORY.replace("git.", "charts."), "chart": "web", "helm": values});
        let spec =
            json!({"source": source, "destination": with(named(cluster), json!({"namespace": "shop"}))});
        manifest(
            "argoproj.io/v1alpha1",
            "Application",
            &format!("web-{cluster}"),
            "argocd",
            json!({"spec": spec}),
        )
    };
    let deployers = [release("dev"), deploy("dev", named("dev"))];
    let repository =
        Repository::with_folders("remote", &[("dev", &[secret(&["token"])]), ("argocd", &deployers)]);
    assert_eq!(repository.scanned(&[]), "Ok");

    repository.folder("argocd", &[deployers.to_vec(), vec![release("prod")]].concat());
    assert_eq!(repository.scanned(&[]), NOT_EVALUATED);
}

#[test]
fn a_secret_of_the_hub_is_not_known_to_be_in_another_cluster() {
    let hub = [deploy("web", named("prod")), whole()];
    let repository =
        Repository::with_folders("hub-secret", &[("web", &workload("shop", "")), ("argocd", &hub)]);

    assert_eq!(repository.scanned(&[]), NOT_EVALUATED);
}

#[test]
fn nothing_rests_on_a_destination_that_cannot_be_read() {
    let repository = two_clusters("unreadable", &[whole()], &[service("other")]);
    for broken in
        [json!({}), json!({"server": "${SERVER}"}), json!({"name": "{{ cluster }}"}), json!({"nmae": "dev"})]
    {
        for (web, maker) in [(&broken, &named("dev")), (&local(), &broken)] {
            repository.folder("argocd", &[deploy("web", web.clone()), deploy("dev", maker.clone())]);
            assert_eq!(repository.scanned(&[]), NOT_EVALUATED, "{web} {maker}");
            assert_eq!(repository.checked(&["."]), ["SecretContract Unknown"], "{web} {maker}");
            assert!(repository.run(&["check", "."]).out.contains("is missing or has a placeholder"));
        }

        // Whatever replaces the placeholder, it is the same for both.
        repository.folder("argocd", &[deploy("web", broken.clone()), deploy("dev", broken.clone())]);
        assert_eq!(repository.scanned(&[]), "Ok", "{broken}");
    }
}

#[test]
fn a_misspelt_cluster_is_a_warning() {
    let repository = two_clusters("misspelt", &[whole()], &[whole()]);
    let deployers =
        [deploy("web", named("prdo")), deploy("dev", named("dev")), deploy("prod", named("prod"))];
    repository.commit().folder("argocd", &deployers);

    assert_eq!(repository.scanned(&["--base", "HEAD"]), "Warning; warning MakerLeftOut");
    assert!(text(&repository).contains("nothing that ./argocd deploys to \"prdo\" makes"));
    assert_eq!(repository.folder("prod", &[]).checked(&["."]), ["SecretContract Unknown"]);
}

//! Tests that a Secret which only may be in a cluster is neither fine nor Ready there.

use serde_json::{Value, json};

use super::deployers::{
    REPOSITORY, at_revision, bootstrap, clusters_with, flux, kubeconfig, local, local_flux, named,
    to_clusters,
};
use super::estate::{file, kustomized, manifest, tenant, workload};
use super::{
    CONFLICT, NOT_EVALUATED, READY, UNKNOWN, assert_covered, deploy, external, service, whole, without_token,
};
use crate::repository::Repository;

fn web_and_keys(name: &str) -> Repository {
    Repository::with_folders(name, &[("web", &workload("shop", "shop")), ("keys", &[whole()])])
}

fn server(name: &str) -> Value {
    json!({"server": format!("https://{name}.example.test")})
}

fn everywhere(folder: &str) -> Value {
    to_clusters(&folder.replace('/', "-"), folder, "shop", json!({"clusters": {}}))
}

/// Deploys `folder` to the clusters whose label `tier` fits the expression.
fn to_tier(folder: &str, operator: &str, values: &[&str]) -> Value {
    let expression = json!({"key": "tier", "operator": operator, "values": values});
    to_clusters(folder, folder, "shop", json!({"clusters": {"selector": {"matchExpressions": [expression]}}}))
}

#[test]
fn a_secret_counts_only_if_it_goes_to_every_cluster_of_its_user() {
    let repository = web_and_keys("cover");
    let at = |folder, revision| at_revision(deploy(folder, local()), revision);
    let plugin = to_clusters("keys", "keys", "shop", json!({"plugin": {"configMapRef": {"name": "fleet"}}}));

    for (web, keys, is_covered) in [
        (deploy("web", named("live")), deploy("keys", server("test")), false),
        (deploy("web", named("live")), to_tier("keys", "In", &["test"]), false),
        (deploy("web", named("live")), everywhere("keys"), true),
        (to_tier("web", "In", &["test", "live"]), to_tier("keys", "In", &["test"]), false),
        (everywhere("web"), to_tier("keys", "In", &["test"]), false),
        (everywhere("web"), plugin, false),
        (everywhere("web"), everywhere("keys"), true),
        (to_tier("web", "In", &["test"]), to_tier("keys", "In", &["test", "live"]), true),
        (to_tier("web", "In", &["test"]), to_tier("keys", "NotIn", &["live"]), true),
        (to_tier("web", "In", &["test"]), to_tier("keys", "Exists", &[]), true),
        (to_tier("web", "NotIn", &["test"]), to_tier("keys", "Exists", &[]), false),
        (at("web", "main"), at("keys", "v1.0.0"), false),
        (at("web", "develop"), at("keys", "develop"), true),
    ] {
        let deployers = [web, keys];
        assert_covered(repository.folder("argocd", &deployers), is_covered, &deployers);
    }
}

#[test]
fn an_unknown_contract_names_the_cause_and_fails_only_with_strict() {
    let repository = web_and_keys("cause");
    repository.folder("argocd", &[deploy("web", local()), at_revision(deploy("keys", local()), "v1.0.0")]);

    let run = repository.run(&["check", "."]);
    run.assert_code(0).assert_prints("another branch or tag").assert_stdout_lacks("add its manifest");
    repository.run(&["check", ".", "--strict"]).assert_code(1);
    repository.run(&["scan", ".", "--strict"]).assert_code(0);
}

#[test]
fn a_tag_of_flux_gets_no_new_key() {
    let repository = web_and_keys("flux-tag");
    let spec = json!({"spec": {"url": REPOSITORY, "ref": {"tag": "v1.0.0"}}});
    let source = manifest("source.toolkit.fluxcd.io/v1", "GitRepository", "pinned", "flux-system", spec);
    let pinned = json!({"sourceRef": {"kind": "GitRepository", "name": "pinned"}});
    let deployers = [source, local_flux("web", "web"), flux("keys", "keys", "flux-system", pinned)];

    assert_covered(repository.files(&bootstrap("cluster")).folder("cluster", &deployers), false, &"tag");
}

#[test]
fn every_folder_of_a_generator_needs_the_secret() {
    let deployers =
        [everywhere("web"), to_clusters("keys", "keys/{{.name}}", "shop", json!({"clusters": {}}))];
    let live = [whole(), service("live")];
    let repository = Repository::with_folders(
        "folders",
        &[
            ("web", &workload("shop", "shop")),
            ("keys/test", &[whole()]),
            ("keys/live", &live),
            ("argocd", &deployers),
        ],
    );
    assert_covered(repository.commit(), true, &"both");

    assert_covered(repository.folder("keys/live", &[service("live")]), false, &"only test");
    assert_eq!(repository.scanned(&["--base", "HEAD"]), "note ClusterUncertain");
}

#[test]
fn each_version_of_a_user_needs_a_maker() {
    for how in ["files", "kustomize", "argocd"] {
        let repository = Repository::with_folders(&format!("versions-{how}"), &[]);
        let write = |folder: &str, objects: &[Value]| {
            match how {
                "kustomize" => repository.files(&kustomized(folder, objects, json!({}))),
                _ => repository.folder(folder, objects),
            };
            if how == "argocd" {
                repository.files(&file(&format!("argocd/{folder}.yaml"), &[deploy(folder, local())]));
            }
        };
        for stage in ["test", "live"] {
            write(&format!("{stage}/api"), &workload("shop", "shop"));
            write(&format!("{stage}/keys"), &[whole()]);
        }
        assert_eq!(repository.commit().scanned(&[]), "Ok", "{how}");

        write("live/keys", &[service("other")]);
        assert!(repository.scanned(&[]).contains("MakerPresumed"), "{how}");
        assert!(repository.checked(&["."]).contains(&UNKNOWN.to_owned()), "{how}");
        assert!(repository.scanned(&["--base", "HEAD"]).contains("note ClusterUncertain"), "{how}");
    }
}

#[test]
fn an_overlay_without_the_secret_may_take_the_place_of_its_maker() {
    let repository = Repository::with_folders("replaced", &[]);
    repository.files(&kustomized("web", &workload("shop", "shop"), json!({})));
    repository.files(&kustomized("test", &[service("gateway"), whole()], json!({})));
    assert_covered(&repository, true, &"alone");

    assert_covered(repository.files(&kustomized("live", &[service("gateway")], json!({}))), false, &"rival");
}

#[test]
fn the_values_of_a_remote_chart_need_the_secret_in_each_selected_cluster() {
    let repository = Repository::with_folders("remote-set", &[("keys", &[whole()])]);
    let mut web = to_tier("web", "In", &["test", "live"]);
    web["spec"]["template"]["spec"]["source"] = json!({"repoURL": "https://charts.example.test", "chart": "web",
        "helm": {"valuesObject": {"auth": {"existingSecret": "shop"}}}});

    for (tiers, expected) in [(&["test", "live"][..], "Ok"), (&["test"], NOT_EVALUATED)] {
        repository.folder("argocd", &[web.clone(), to_tier("keys", "In", tiers)]);
        assert_eq!(repository.scanned(&[]), expected);
    }
}

#[test]
fn one_cluster_with_many_folders_stays_fine() {
    let repository = web_and_keys("many");
    for folder in ["web", "keys", "worker", "cron"] {
        repository.files(&file(&format!("argocd/{folder}.yaml"), &[deploy(folder, local())]));
    }
    for name in ["worker", "cron"] {
        let mut objects = workload("shop", "shop");
        for object in &mut objects {
            object["metadata"]["name"] = json!(name);
        }
        repository.folder(name, &objects);
    }

    assert_eq!(repository.scanned(&[]), "Ok");
    assert_eq!(repository.checked(&["."]), [READY; 3]);
}

#[test]
fn an_expression_can_exclude_a_label() {
    let repository = web_and_keys("excluded");
    let web = to_clusters("web", "web", "shop", clusters_with(json!({"tier": "prod"})));

    for (operator, values) in [("In", &["dev", "stage"][..]), ("NotIn", &["prod"]), ("DoesNotExist", &[])] {
        repository.folder("argocd", &[web.clone(), to_tier("keys", operator, values)]);
        for secret in [whole(), without_token()] {
            assert_eq!(repository.folder("keys", &[secret]).scanned(&[]), "Warning; warning MakerLeftOut");
            assert_eq!(repository.checked(&["."]), [UNKNOWN], "{operator}");
        }
    }
}

#[test]
fn the_secret_of_a_hub_does_not_decide_the_keys_of_a_remote_workload() {
    let repository = web_and_keys("hub-keys");
    let deployers = [local_flux("keys", "keys"), flux("web", "web", "flux-system", kubeconfig("spoke"))];
    repository.folder("keys", &[without_token()]).folder("hub", &deployers);

    assert_covered(&repository, false, &"hub");
}

#[test]
fn what_rests_on_the_guess_that_a_name_is_a_server_is_a_warning() {
    let repository = web_and_keys("guess");
    repository.folder("keys", &[without_token()]);

    repository.folder("argocd", &[deploy("web", named("live")), deploy("keys", server("live"))]);
    assert_eq!(repository.scanned(&[]), "Warning; warning KeyNotMade; note ClusterUncertain");
    assert_eq!(repository.checked(&["."]), ["SecretContract Unknown KeysInvalid"]);
    repository.run(&["check", "."]).assert_code(0);

    repository.folder("argocd", &[deploy("web", named("in-cluster")), deploy("keys", local())]);
    assert_eq!(repository.scanned(&[]), "Error; error KeyNotMade");
    assert_eq!(repository.checked(&["."]), ["SecretContract False KeysInvalid"]);
}

#[test]
fn tenants_that_may_share_a_cluster_name_each_other() {
    let folders = [("a", &[tenant("one", "orders", "a")][..]), ("b", &[tenant("two", "orders", "b")])];
    let repository = Repository::with_folders("may-conflict", &folders);

    for other in [json!({"server": "{{ .Values.server }}"}), server("live")] {
        repository.folder("argocd", &[deploy("a", named("live")), deploy("b", other)]);
        assert_eq!(repository.checked(&["."]), ["PostgreSQLTenant TenantsMayConflict"; 2]);
        repository.run(&["check", "."]).assert_code(0).assert_prints("\"a/one\"").assert_prints("\"b/two\"");
    }

    for other in [named("test"), local()] {
        repository.folder("argocd", &[deploy("a", named("live")), deploy("b", other)]);
        assert_eq!(repository.checked(&["."]), ["PostgreSQLTenant"; 2]);
    }
}

#[test]
fn two_owners_conflict_on_a_named_server() {
    let repository = web_and_keys("owners");
    let keys = ["password", "token"];
    repository.folder("keys", &[external("one", &keys)]).folder("more", &[external("two", &keys)]);

    for (other, is_conflict) in [("live", true), ("test", false)] {
        let deployers =
            [deploy("web", server("live")), deploy("keys", server("live")), deploy("more", server(other))];
        assert_eq!(repository.folder("argocd", &deployers).scanned(&[]).contains(CONFLICT), is_conflict);
    }
}

#[test]
fn an_owner_in_another_root_removes_the_keys_of_a_manifest() {
    let repository = web_and_keys("other-owner");
    let deployers = ["web", "keys", "more"].map(|folder| deploy(folder, named("live")));
    repository.folder("argocd", &deployers).folder("more", &[external("one", &["password"])]);
    let scanned = repository.scanned(&[]);
    assert!(scanned.contains(CONFLICT) && !scanned.contains("Ok"), "{scanned}");

    repository.folder("keys", &[]).folder("web", &[workload("shop", "shop"), vec![whole()]].concat());
    assert_eq!(repository.scanned(&[]), format!("Warning; {CONFLICT}"));

    assert_eq!(repository.folder("more", &[external("one", &["password", "token"])]).scanned(&[]), "Ok");
}

#[test]
fn a_shared_source_does_not_split_a_cluster() {
    let spec = json!({"spec": {"url": "https://git.example.test/other/charts"}});
    let source = manifest("source.toolkit.fluxcd.io/v1", "GitRepository", "charts", "flux-system", spec);
    let web = [workload("shop", "shop"), vec![source.clone()]].concat();
    let deployers = [local_flux("db", "db"), local_flux("web", "web")];
    let repository = Repository::with_folders("source", &[("web", &web), ("cluster", &deployers)]);

    assert_eq!(repository.folder("db", &[source.clone(), whole()]).scanned(&["--complete"]), "Ok");
    assert_eq!(repository.folder("db", &[source, without_token()]).scanned(&[]), "Error; error KeyNotMade");
}

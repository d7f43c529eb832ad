//! Tests that a maker which nothing deploys is only presumed, unless it is declared or clearly meant for its user.

use serde_json::{Value, json};

use super::deployers::{at_revision, bootstrap, flux, local, local_flux, named};
use super::estate::{file, kustomized, manifest, tenant, workload};
use super::{NOT_EVALUATED, UNKNOWN, assert_covered, deploy, whole};
use crate::repository::Repository;

const BASE: &[&str] = &["--base", "HEAD"];
const REMOVED: &str = "error MakerRemoved";
const DECLARATION: &str = "scan: {made-elsewhere: [shop/shop]}\n";
const CLUSTERS: [&str; 3] = ["east", "north", "west"];

/// A repository with a kustomization for the workload in each of `users`, and one for the Secret in each of `makers`.
fn with_kustomizations(users: &[&str], makers: &[&str]) -> Repository {
    let repository = Repository::with_folders("undeployed", &[]);
    for folder in users {
        repository.files(&kustomized(folder, &workload("shop", "shop"), json!({})));
    }
    for folder in makers {
        repository.files(&kustomized(folder, &[whole()], json!({})));
    }
    repository
}

#[test]
fn a_deployed_user_needs_a_maker_that_is_deployed_or_declared() {
    let repository = with_kustomizations(&["web"], &["keys"]);
    let deployers = [local_flux("web", "web"), local_flux("keys", "keys")];
    repository.files(&bootstrap("cluster")).folder("cluster", &deployers).commit();
    assert_covered(&repository, true, &"deployed");

    assert_covered(repository.folder("cluster", &deployers[..1]), false, &"not deployed");
    for command in ["scan", "check"] {
        repository.run(&[command, "."]).assert_code(0).assert_prints("scan.made-elsewhere");
    }
    for flags in [&[][..], &["--complete", "--strict"]] {
        let run = repository.run(&[&["scan", "."], BASE, flags].concat());
        run.assert_code(1).assert_prints("[MakerRemoved]").assert_prints("deploy ./keys again");
    }

    assert_covered(repository.file(".covenant.yaml", DECLARATION), true, &"declared");
    repository.run(&["scan", ".", "--base", "HEAD", "--strict"]).assert_code(0);
}

#[test]
fn a_maker_that_loses_its_namespace_with_its_deployer_is_removed() {
    let repository = with_kustomizations(&["web"], &[]);
    let secret = manifest("v1", "Secret", "shop", "", json!({"stringData": whole()["stringData"]}));
    let deployers =
        [local_flux("web", "web"), flux("keys", "keys", "flux-system", json!({"targetNamespace": "shop"}))];
    repository.files(&kustomized("keys", &[secret], json!({}))).folder("cluster", &deployers).commit();

    let scanned = repository.folder("cluster", &deployers[..1]).scanned(BASE);
    assert!(scanned.contains(REMOVED), "{scanned}");
}

#[test]
fn one_of_three_clusters_can_lose_the_maker() {
    for (web, keys) in [("web", "keys"), ("web", "keys/*"), ("web/*", "keys"), ("web/*", "keys/*")] {
        for is_flux in [true, false] {
            let repository = with_kustomizations(&[], &[]);
            let write = |cluster: &str, patterns: &[&str]| {
                let deployer = |pattern: &&str| {
                    let folder = pattern.replace('*', cluster);
                    if is_flux {
                        local_flux(pattern.trim_end_matches("/*"), &folder)
                    } else {
                        deploy(&folder, named(cluster))
                    }
                };
                let path = if is_flux {
                    format!("clusters/{cluster}/all.yaml")
                } else {
                    format!("argocd/{cluster}.yaml")
                };
                repository.files(&file(&path, &patterns.iter().map(deployer).collect::<Vec<Value>>()));
            };
            for cluster in CLUSTERS {
                repository.files(&kustomized(
                    &web.replace('*', cluster),
                    &workload("shop", "shop"),
                    json!({}),
                ));
                repository.files(&kustomized(&keys.replace('*', cluster), &[whole()], json!({})));
                write(cluster, &[web, keys]);
            }
            let what = format!("{web} {keys} {is_flux}");
            assert_eq!(repository.commit().scanned(&[]), "Ok", "{what}");

            write("west", &[web]);
            let scanned = repository.scanned(BASE);
            assert!(scanned.contains(REMOVED), "{what}: {scanned}");
            assert!(repository.checked(&["."]).contains(&UNKNOWN.to_owned()), "{what}");

            // Retiring the whole cluster takes nothing from a workload.
            write("west", &[]);
            let scanned = repository.scanned(BASE);
            assert!(!scanned.contains("MakerRemoved"), "{what}: {scanned}");
        }
    }
}

#[test]
fn an_older_doubt_is_a_removal_only_if_no_deployer_is_left() {
    let repository = with_kustomizations(&["web"], &["keys"]);
    let pinned = |cluster| at_revision(deploy("keys", cluster), "v1.0.0");
    let deployers = [deploy("web", local()), pinned(local()), pinned(named("retired"))];
    repository.folder("argocd", &deployers).commit();

    assert!(!repository.folder("argocd", &deployers[..2]).scanned(BASE).contains(REMOVED));
    assert!(repository.folder("argocd", &deployers[..1]).scanned(BASE).contains(REMOVED));
}

#[test]
fn without_deployers_the_folders_must_say_which_maker_goes_with_which_user() {
    let users = ["web/dev", "web/prod"];
    assert_eq!(with_kustomizations(&users, &["keys/dev", "keys/prod"]).scanned(&[]), "Ok");
    assert_eq!(with_kustomizations(&users, &["keys/dev"]).scanned(&[]), NOT_EVALUATED);

    let repository = with_kustomizations(&users, &["keys/dev", "keys/stage"]);
    assert_eq!(repository.scanned(&[]), NOT_EVALUATED);
    assert_eq!(repository.checked(&["."]), [UNKNOWN; 2]);
    assert_eq!(repository.file(".covenant.yaml", DECLARATION).scanned(&[]), "Ok");
}

#[test]
fn overlays_for_two_namespaces_that_share_a_tenant_may_conflict() {
    let repository = Repository::with_layout(
        "shared-tenant",
        &kustomized("base", &[tenant("shop", "shop", "")], json!({})),
    );
    let write_overlays = |objects: &[Value]| {
        for stage in ["staging", "prod"] {
            let fields = json!({"resources": ["../base"], "namespace": format!("shop-{stage}")});
            repository.files(&kustomized(stage, objects, fields));
        }
    };

    write_overlays(&[]);
    assert_eq!(repository.checked(&["."]), ["PostgreSQLTenant TenantsMayConflict"; 2]);
    repository.run(&["check", "."]).assert_code(0);

    write_overlays(&[manifest("scheduling.k8s.io/v1", "PriorityClass", "shop", "", json!({}))]);
    assert_eq!(repository.checked(&["."]), ["PostgreSQLTenant"; 2]);

    write_overlays(&[]);
    repository.folder("argocd", &[deploy("staging", local()), deploy("prod", local())]);
    repository.run(&["check", "."]).assert_code(1).assert_prints("tenant/duplicate");
}

#[test]
fn an_overlay_does_not_get_the_secret_of_another_with_a_different_prefix() {
    let repository = with_kustomizations(&["base"], &[]);
    let spec = json!({"spec": {"target": {"name": "shop"}, "data": [{"secretKey": "password"}, {"secretKey": "token"}]}});
    let maker = [manifest("external-secrets.io/v1", "ExternalSecret", "shop", "shop", spec)];
    for (stage, objects) in [("dev", &maker[..]), ("prod", &[])] {
        let fields = json!({"resources": ["../base"], "namePrefix": format!("{stage}-")});
        repository.files(&kustomized(stage, objects, fields));
    }

    assert_eq!(repository.scanned(&[]), NOT_EVALUATED);
}

#[test]
fn a_deployer_that_is_only_unlisted_is_removed_too() {
    let repository = with_kustomizations(&["web"], &["keys"]);
    repository.files(&bootstrap("cluster")).folder("cluster", &[local_flux("apps", "apps")]);
    for name in ["web", "keys"] {
        repository.file(&format!("apps/{name}.yaml"), &local_flux(name, name).to_string());
    }
    repository.file("apps/kustomization.yaml", "resources: [web.yaml, keys.yaml]\n").commit();

    let scanned = repository.file("apps/kustomization.yaml", "resources: [web.yaml]\n").scanned(BASE);
    assert!(scanned.contains(REMOVED), "{scanned}");
}

#[test]
fn retiring_a_namesake_in_another_namespace_removes_no_maker() {
    let repository = with_kustomizations(&["web"], &["keys"]);
    let mut namesake = whole();
    namesake["metadata"]["namespace"] = json!("blog");
    let deployers = [local_flux("web", "web"), local_flux("blog", "blog")];
    repository.files(&kustomized("blog", &[namesake], json!({}))).folder("cluster", &deployers).commit();

    let scanned = repository.folder("cluster", &deployers[..1]).scanned(BASE);
    assert!(!scanned.contains("MakerRemoved"), "{scanned}");
}

//! Tests what `check` says about objects that several clusters, branches or folders have.

use serde_json::json;

use super::deployers::{application, at_revision, local, named, to_clusters};
use super::estate::{kustomized, manifest, tenant, workload};
use super::{deploy, external, service, whole, without_token};
use crate::repository::Repository;

const ADMITTED: &str = "PostgreSQLTenant";
const REFUSED: &str = "PostgreSQLTenant FieldValueDuplicate";

#[test]
fn a_contract_for_all_clusters_is_checked_against_the_maker_of_each() {
    let everywhere = to_clusters("web", "web", "shop", json!({"clusters": {}}));
    let repository = Repository::with_folders(
        "all-clusters",
        &[
            ("web", &workload("shop", "")),
            ("dev", &[whole()]),
            ("prod", &[external("shop", &["password"])]),
            ("argocd", &[everywhere, deploy("dev", named("dev")), deploy("prod", named("prod"))]),
        ],
    );

    assert_eq!(repository.checked(&["."]), ["SecretContract False KeysInvalid", "SecretContract Unknown"]);

    // The files do not say which name belongs to this server, so the maker of `prod` must cause no error.
    let one = deploy("web", json!({"server": "https://dev.example.test"}));
    repository.folder("argocd", &[one, deploy("dev", named("dev")), deploy("prod", named("prod"))]);
    assert_eq!(repository.checked(&["."]), ["SecretContract Unknown"]);
}

#[test]
fn a_kustomization_that_nothing_deploys_still_breaks_the_contract_of_one_cluster() {
    let repository = Repository::with_folders(
        "undeployed-secret",
        &[
            ("web", &workload("shop", "")),
            ("other", &[manifest("apps/v1", "Deployment", "other", "shop", json!({}))]),
            ("argocd", &[deploy("web", named("prod")), deploy("other", named("dev"))]),
        ],
    );

    repository.files(&kustomized("by-hand", &[without_token()], json!({})));
    assert_eq!(repository.checked(&["."]), ["SecretContract False KeysInvalid"]);
}

#[test]
fn two_definitions_of_a_tenant_are_a_warning_only_in_one_cluster() {
    let [orders, sales] = ["orders", "sales"].map(|database| [tenant("shop", database, "")]);
    let repository = Repository::with_folders("definitions", &[("a", &orders), ("b", &sales)]);

    for cluster in [local(), named("prod")] {
        repository.folder("argocd", &[deploy("a", cluster.clone()), deploy("b", cluster)]);
        assert_eq!(repository.checked(&["."]), [ADMITTED, "PostgreSQLTenant DuplicateObject"]);
    }
    assert_eq!(repository.folder("b", &orders).checked(&["."]), [ADMITTED, ADMITTED], "equal copies");

    repository.folder("b", &sales).folder("argocd", &[deploy("a", named("dev")), deploy("b", named("prod"))]);
    assert_eq!(repository.checked(&["."]), [ADMITTED, ADMITTED]);
}

#[test]
fn a_copy_that_nothing_deploys_does_not_conflict_with_its_tenant() {
    let orders = [tenant("shop", "orders", "")];
    let deployers = [deploy("web", local())];
    let repository =
        Repository::with_folders("copy", &[("web", &orders), ("old", &orders), ("argocd", &deployers)]);
    assert_eq!(repository.checked(&["."]), [ADMITTED, ADMITTED]);

    let spec =
        json!({"spec": {"secretRef": {"name": "main-shop-postgresql"}, "requiredKeys": [{"name": "token"}]}});
    let contract = manifest("secrets.codepop.tech/v1alpha1", "SecretContract", "database", "", spec);
    repository.folder("old", &[orders[0].clone(), contract]);
    assert_eq!(repository.checked(&["."]), [ADMITTED, ADMITTED, "SecretContract False KeysInvalid"]);

    repository.folder("old", &[tenant("other", "orders", "")]);
    assert_eq!(repository.checked(&["."]), [REFUSED, REFUSED]);
}

#[test]
fn a_file_that_is_named_and_deployed_counts_once() {
    let folders = [("web", &[tenant("shop", "orders", "")][..]), ("argocd", &[deploy("web", local())])];
    let repository = Repository::with_folders("named", &folders);

    assert_eq!(repository.checked(&["argocd", "web/all.yaml"]), [ADMITTED]);
}

#[test]
fn a_placeholder_as_the_namespace_of_an_application_is_no_error() {
    let repository = Repository::with_folders("placeholder", &[("web", &[tenant("shop", "orders", "")])]);

    for namespace in ["NAMESPACE", "shop-ENV", "__namespace__", "<namespace>"] {
        repository.folder("argocd", &[application("web", "web", namespace, local())]);
        assert_eq!(repository.checked(&["."]), [ADMITTED], "{namespace}");
    }

    repository.folder("argocd", &[application("web", "web", "Shop_Prod", local())]);
    assert_eq!(repository.checked(&["."]), ["PostgreSQLTenant FieldValueInvalid"]);
}

#[test]
fn the_applications_of_one_chart_are_no_branches() {
    let repository = Repository::with_folders("tags", &[]);
    let template = tenant("{{ .Release.Name }}", "orders", "");
    repository.file("chart/Chart.yaml", "apiVersion: v2\nname: service\nversion: 1.0.0\n");
    repository.folder("chart/templates", &[template, manifest("v1", "Service", "common", "shop", json!({}))]);

    let deployers = [("one", "v1"), ("two", "v2")]
        .map(|(name, tag)| at_revision(application(name, "chart", name, local()), tag));
    repository.folder("argocd", &deployers);

    assert_eq!(repository.checked(&[".", "--helm"]), [REFUSED, REFUSED]);
}

#[test]
fn an_overlay_is_checked_with_the_tenants_that_it_can_affect() {
    let mut holder = tenant("holder", "other", "shop");
    holder["spec"]["secretName"] = json!("main-shop-postgresql");
    let repository = Repository::with_folders("neighbours", &[]);
    for overlay in ["dev", "prod"] {
        repository.files(&kustomized(
            overlay,
            &[tenant("shop", "orders", "shop"), service("web")],
            json!({}),
        ));
    }

    repository.folder("shared", &[holder]);
    assert_eq!(repository.checked(&["."]), [REFUSED; 4], "the name of the Secret");

    // A conflict between shared Tenants does not go away in the overlays.
    repository.folder("shared", &[tenant("one", "sales", "a"), tenant("two", "sales", "b")]);
    assert_eq!(repository.checked(&["."]), [ADMITTED, ADMITTED, REFUSED, REFUSED]);
}

//! Tests what `check` says about folders that have no kustomization, and that nothing deploys.

use serde_json::{Value, json};

use super::deployers::local;
use super::estate::{manifest, tenant, workload};
use super::{deploy, service, whole, without_token};
use crate::repository::Repository;

const READY: &str = "SecretContract True";
const UNKNOWN: &str = "SecretContract Unknown";
const NOT_READY: &str = "SecretContract False KeysInvalid";

/// The workload and its contract, with `more`.
fn web(more: &[Value]) -> Vec<Value> {
    [&workload("shop", "shop")[..], more].concat()
}

fn invalid_web() -> Vec<Value> {
    let mut objects = web(&[whole()]);
    objects[1]["spec"]["requiredKeys"][0]["pattern"] = json!("(a");
    objects
}

#[test]
fn a_later_folder_hides_no_fault_of_an_earlier_one() {
    let folders = [("env/live", &web(&[without_token()])[..]), ("env/test", &web(&[whole()]))];
    let repository = Repository::with_folders("two-loose", &folders);
    assert_eq!(repository.checked(&["."]), [NOT_READY, READY]);
    assert_eq!(repository.checked(&["env/live", "env/test"]), [NOT_READY, READY]);

    repository.folder("env/live", &invalid_web());
    assert_eq!(repository.report(&["check", "."])["summary"]["invalid"], 1);
}

#[test]
fn one_contract_is_checked_against_each_version_of_its_secret() {
    let folders = [("web", &web(&[])[..]), ("keys/live", &[without_token()]), ("keys/test", &[whole()])];

    assert_eq!(Repository::with_folders("two-secrets", &folders).checked(&["."]), [NOT_READY, READY]);
}

#[test]
fn the_previous_version_comes_from_the_same_folder() {
    let old = Repository::with_folders("loose-old", &[("live", &invalid_web()), ("test", &web(&[whole()]))]);
    let new = Repository::with_folders("loose-new", &[("live", &invalid_web()), ("test", &invalid_web())]);

    let report = new.report(&["check", ".", "--old", old.path("").to_str().unwrap()]);

    let results = report["results"].as_array().unwrap().iter();
    let refused: Vec<_> = results.filter(|it| it["verdict"] == "Invalid").map(|it| &it["file"]).collect();
    assert_eq!(refused, ["./test/all.yaml"]);
}

#[test]
fn a_sample_neither_fails_a_deployed_contract_nor_makes_it_ready() {
    let repository =
        Repository::with_folders("sample", &[("web", &web(&[])), ("argocd", &[deploy("web", local())])]);
    for sample in [whole(), without_token()] {
        assert_eq!(repository.folder("docs", &[sample]).checked(&["."]), [UNKNOWN]);
    }
    assert_eq!(repository.checked(&["argocd", "docs"]), [NOT_READY], "a folder that is named is meant");
    assert_eq!(repository.checked(&["argocd", "docs/all.yaml"]), [NOT_READY], "so is a file");

    repository.folder("argocd", &[deploy("web", local()), deploy("keys", local())]);
    assert_eq!(repository.folder("keys", &[whole()]).checked(&["."]), [READY]);
}

#[test]
fn the_secret_beside_a_deployer_is_no_sample() {
    let folders = [("web", &web(&[])[..]), ("argocd", &[deploy("web", local()), whole()])];

    assert_eq!(Repository::with_folders("beside", &folders).checked(&["."]), [READY]);
}

#[test]
fn contracts_beside_secrets_stay_one_set_whatever_else_they_share() {
    let shared = [service("common"), manifest("v1", "Secret", "registry", "shop", json!({}))];
    let repository = Repository::with_folders("one-set", &[("contracts", &web(&shared))]);

    for (secret, expected) in [(whole(), READY), (without_token(), NOT_READY)] {
        repository.folder("secrets", &[&shared[..], &[secret]].concat());
        assert_eq!(repository.checked(&["."]), [expected]);
    }
}

#[test]
fn a_copied_tenant_keeps_its_warning() {
    let orders = [tenant("shop", "orders", "shop")];
    let repository = Repository::with_folders("copied", &[("a", &orders), ("b", &orders)]);

    assert_eq!(repository.checked(&["."]), ["PostgreSQLTenant DuplicateObject"]);
}

#[test]
fn an_instance_is_lent_even_from_a_folder_that_is_checked_by_itself() {
    let spec = json!({"adminCredentialRef": {"name": "admin"}, "endpoint": {"host": "db.example.com", "database": "admin"}});
    let instance = manifest(
        "database.ayatori.ddupan.top/v1alpha1",
        "PostgreSQLInstance",
        "main",
        "",
        json!({"spec": spec}),
    );
    let repository = Repository::with_folders(
        "lent-instance",
        &[
            ("web", &web(&[tenant("shop", "admin", "shop")])),
            ("by-hand", &[instance, whole()]),
            ("argocd", &[deploy("web", local())]),
        ],
    );

    let results = repository.checked(&["."]);

    assert!(results.contains(&"PostgreSQLTenant FieldValueInvalid".to_owned()), "{results:?}");
}

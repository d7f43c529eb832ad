//! Tests what `check` says about folders that have no kustomization, and that nothing deploys.

use serde_json::{Value, json};

use super::deployers::local;
use super::estate::{manifest, tenant, workload};
use super::{deploy, external, service, whole, without_token};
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

/// Each contract's first root and whether it is Ready, sorted.
fn by_root(repository: &Repository, paths: &[&str]) -> Vec<String> {
    let report = repository.report(&[&["check"], paths].concat());
    let contracts = report["results"].as_array().unwrap().iter().filter(|it| it["ready"].is_string());
    let mut results: Vec<_> =
        contracts.map(|it| format!("{} {}", it["roots"][0], it["ready"]).replace('"', "")).collect();
    results.sort();
    results
}

#[test]
fn a_contract_gets_the_secret_in_the_subfolder_of_its_environment() {
    let repository = Repository::with_folders(
        "subfolders",
        &[
            ("dev", &web(&[])),
            ("dev/secrets", &[whole()]),
            ("live", &web(&[])),
            ("live/secrets", &[external("shop", &["password"])]),
            ("test", &web(&[])),
            ("test/secrets", &[external("shop", &["password", "token"])]),
        ],
    );
    assert_eq!(by_root(&repository, &["."]), ["./dev True", "./live False", "./test Unknown"]);

    repository.folder("dev/secrets", &[without_token()]);
    repository.folder("live/secrets", &[external("shop", &["password", "token"])]);
    assert_eq!(by_root(&repository, &["."]), ["./dev False", "./live Unknown", "./test Unknown"]);
}

#[test]
fn contracts_beside_secrets_are_one_set_in_each_environment() {
    let folders = [
        ("live/contracts", &web(&[])[..]),
        ("live/secrets", &[without_token()]),
        ("test/contracts", &web(&[])),
        ("test/secrets", &[whole()]),
    ];
    let repository = Repository::with_folders("siblings", &folders);

    assert_eq!(by_root(&repository, &["."]), ["./live False", "./test True"]);
    assert_eq!(by_root(&repository, &folders.map(|(name, _)| name)), ["live False", "test True"]);
}

#[test]
fn an_environment_without_the_secret_does_not_get_that_of_another() {
    let folders = [("live/web", &web(&[])[..]), ("test/web", &web(&[])), ("test/secrets", &[whole()])];
    let repository = Repository::with_folders("no-secret", &folders);

    assert_eq!(by_root(&repository, &["."]), ["./live/web Unknown", "./test True"]);
    let report = repository.report(&["check", "."]).to_string();
    assert!(report.contains("is made in ./test, but maybe not for every cluster"), "{report}");
}

#[test]
fn versions_that_are_equally_near_decide_no_version_of_the_contract() {
    let repository = Repository::with_folders(
        "equally-near",
        &[
            ("contracts/live", &web(&[])),
            ("contracts/test", &web(&[])),
            ("secrets/live", &[external("shop", &["password"])]),
            ("secrets/test", &[whole()]),
        ],
    );

    assert_eq!(repository.checked(&["."]), [UNKNOWN, UNKNOWN]);
    for command in ["check", "scan"] {
        let report = repository.report(&[command, "."]).to_string();
        assert!(report.contains(&format!("{command} one environment's folders at a time")), "{report}");
    }
}

#[test]
fn a_stub_and_its_maker_in_another_folder_stay_one_set() {
    let maker = [external("shop", &["password", "token"])];
    let folders = [("web", &web(&[])[..]), ("stubs", &[without_token()]), ("makers", &maker)];

    assert_eq!(Repository::with_folders("stub", &folders).checked(&["."]), [UNKNOWN]);
}

#[test]
fn a_secret_that_goes_only_to_another_cluster_is_not_said_to_be_missing_from_the_input() {
    let [live, test] = ["live", "test"].map(|name| json!({"name": name}));
    let deployers = [deploy("web", live), deploy("web", test.clone()), deploy("keys", test)];
    let folders = [("web", &web(&[])[..]), ("keys", &[whole()]), ("argocd", &deployers)];

    let report = Repository::with_folders("other-cluster", &folders).report(&["check", "."]).to_string();

    assert!(report.contains("is made in ./keys, but maybe not for every cluster"), "{report}");
}

#[test]
fn the_previous_version_comes_from_the_same_folder() {
    let old =
        Repository::with_folders("loose-old", &[("live/web", &invalid_web()), ("test", &web(&[whole()]))]);
    let new =
        Repository::with_folders("loose-new", &[("live/web", &invalid_web()), ("test", &invalid_web())]);
    new.folder("live/more", &[service("more")]);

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

#[test]
fn a_copy_among_the_examples_fails_nothing_unless_it_is_named_or_the_only_one() {
    let repository = Repository::with_folders("example", &[("docs/examples", &web(&[without_token()]))]);
    assert_eq!(repository.checked(&["."]), [NOT_READY]);

    repository.folder("contracts", &web(&[])).folder("secrets", &[whole()]);
    assert_eq!(repository.checked(&["."]), [READY]);
    repository.run(&["check", "."]).assert_code(0).assert_prints("taken for a sample");
    assert_eq!(repository.checked(&["docs/examples"]), [NOT_READY]);

    repository.folder("docs/examples", &web(&[whole()])).folder("secrets", &[without_token()]);
    assert_eq!(repository.checked(&["."]), [NOT_READY], "a sample hides no fault");
}

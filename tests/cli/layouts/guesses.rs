//! Tests that a Secret which matches a reference only by a guess is presumed: it is not fine, and lacks no key.

use serde_json::{Value, json};

use super::deployers::{application, flux, kubeconfig, local, local_flux, named};
use super::estate::{kustomized, manifest, with, workload};
use super::{NOT_EVALUATED, UNKNOWN, deploy, secret, whole, without_token};
use crate::repository::Repository;

const PRESUMED: &str = "MakerPresumed";
const DATABASES: &str = "database.ayatori.ddupan.top/v1alpha1";
const DELIVERED: &str = "main-orders-postgresql";

/// Helm values that take the key `token` of the Secret `shop`.
fn values() -> Value {
    json!({"auth": {"existingSecret": "shop", "existingSecretKey": "token"}})
}

fn release(fields: Value) -> Value {
    let spec = with(json!({"chart": {"spec": {"chart": "web"}}, "values": values()}), fields);
    manifest("helm.toolkit.fluxcd.io/v2", "HelmRelease", "web", "shop", json!({"spec": spec}))
}

fn remote_chart(cluster: Value) -> Value {
    let mut web = application("web", "", "shop", cluster);
    web["spec"]["source"] =
        json!({"repoURL": "https://charts.example.test", "chart": "web", "helm": {"valuesObject": values()}});
    web
}

#[test]
fn the_secret_of_a_hub_says_nothing_about_the_chart_of_another_cluster() {
    for (at_home, remote) in [
        (release(json!({})), release(kubeconfig("spoke"))),
        (remote_chart(local()), remote_chart(named("spoke"))),
    ] {
        let repository = Repository::with_folders("hub", &[]);
        for (secret, expected) in [(whole(), "Ok"), (without_token(), "Warning; warning KeyNotMade")] {
            assert_eq!(repository.folder("hub", &[at_home.clone(), secret.clone()]).scanned(&[]), expected);
            assert_eq!(repository.folder("hub", &[remote.clone(), secret]).scanned(&[]), PRESUMED);
        }
        repository.folder("hub", &[remote.clone(), whole()]);
        assert_eq!(repository.scanned(&["--made-elsewhere", "shop/shop"]), "Ok");

        // A workload on the hub still misses its key.
        repository.folder("hub", &[workload("shop", "shop"), vec![remote, without_token()]].concat());
        assert_eq!(repository.scanned(&[]), "Error; error KeyNotMade");
    }
}

#[test]
fn neither_does_that_of_another_root_of_the_hub() {
    let deployers = [local_flux("web", "web"), local_flux("keys", "keys")];
    let repository = Repository::with_folders("hub-roots", &[("keys", &[whole()]), ("hub", &deployers)]);

    assert_eq!(repository.folder("web", &[release(json!({}))]).scanned(&[]), "Ok");
    assert_eq!(repository.folder("web", &[release(kubeconfig("spoke"))]).scanned(&[]), NOT_EVALUATED);
}

#[test]
fn a_secret_with_the_same_kubeconfig_is_that_of_the_chart() {
    let deployers = [local_flux("web", "web"), flux("keys", "keys", "shop", kubeconfig("spoke"))];
    let folders = [("web", &[release(kubeconfig("spoke"))][..]), ("hub", &deployers)];
    let repository = Repository::with_folders("same-kubeconfig", &folders);

    assert_eq!(repository.folder("keys", &[whole()]).scanned(&[]), "Ok");
    assert_eq!(repository.folder("keys", &[without_token()]).scanned(&[]), "Warning; warning KeyNotMade");
}

#[test]
fn a_secret_counts_only_in_the_namespace_from_which_its_operator_usually_reads() {
    let gateway = json!({"spec": {"servers": [{"tls": {"mode": "SIMPLE", "credentialName": "shop"}}]}});
    let solver = json!({"dns01": {"cloudflare": {"apiTokenSecretRef": {"name": "shop", "key": "token"}}}});
    let issuer = json!({"spec": {"acme": {"solvers": [solver]}}});
    let other = json!({"spec": {"secretRef": {"name": "shop", "key": "token"}}});

    for (user, usual) in [
        (manifest("networking.istio.io/v1", "Gateway", "web", "web", gateway), "istio-system"),
        (manifest("cert-manager.io/v1", "ClusterIssuer", "main", "", issuer), "cert-manager"),
        (manifest("example.test/v1", "ClusterBackup", "main", "backup", other), "backup"),
    ] {
        let repository = Repository::with_folders("any-namespace", &[]);
        let scanned = |namespace: &str, keys: &[&str]| {
            let mut secret = secret(keys);
            secret["metadata"]["namespace"] = json!(namespace);
            repository.folder("all", &[user.clone(), secret]).scanned(&[])
        };

        let keys = ["token", "cert", "key"];
        assert_eq!(scanned(usual, &keys), "Ok", "{usual}");
        assert_eq!(scanned("blog", &keys), PRESUMED, "{usual}");
        assert_eq!(scanned("blog", &["other"]).contains("KeyNotMade"), usual == "cert-manager", "{usual}");
    }
}

fn database(instance: &str) -> Value {
    let spec =
        json!({"spec": {"instanceRef": {"name": instance}, "database": "orders", "loginRole": "orders"}});
    manifest(DATABASES, "PostgreSQLDatabase", "orders", "", spec)
}

/// A Tenant with `databaseRef`, and a workload with its contract. Those need `token` of [`DELIVERED`], which the Tenant lacks.
fn tenant_and_user() -> Vec<Value> {
    let spec = json!({"spec": {"databaseRef": {"name": "orders"}}});
    [workload(DELIVERED, "shop"), vec![manifest(DATABASES, "PostgreSQLTenant", "orders", "shop", spec)]]
        .concat()
}

/// The scan's result for [`DELIVERED`], and that of `check` for its contract.
fn results(repository: &Repository) -> [String; 2] {
    let report = repository.report(&["scan", "."]);
    let secret = report["secrets"].as_array().unwrap().iter().find(|it| it["name"] == DELIVERED).unwrap();
    [secret["result"].as_str().unwrap().to_owned(), repository.checked(&["."]).pop().unwrap()]
}

#[test]
fn the_database_of_a_tenant_gives_the_name_of_its_secret() {
    let lacks_key = ["Error", "SecretContract False KeysInvalid"];
    let repository = Repository::with_folders("database", &[("web", &tenant_and_user())]);
    assert_eq!(results(&repository), [PRESUMED, UNKNOWN]);
    repository.run(&["check", "."]).assert_prints("only the Database of");

    repository.folder("web", &[tenant_and_user(), vec![database("main")]].concat());
    assert_eq!(results(&repository), lacks_key);

    repository.folder("web", &[tenant_and_user(), vec![database("archive-of-the-shop")]].concat());
    assert_eq!(results(&repository), ["NoMaker", UNKNOWN]);

    repository.files(&kustomized("web", &tenant_and_user(), json!({})));
    repository.files(&kustomized("data", &[database("main")], json!({})));
    assert_eq!(results(&repository), lacks_key);

    for (cluster, expected) in [("live", lacks_key), ("test", [PRESUMED, UNKNOWN])] {
        repository.folder("argocd", &[deploy("web", named("live")), deploy("data", named(cluster))]);
        assert_eq!(results(&repository), expected, "{cluster}");
    }
}

#[test]
fn an_instance_with_a_placeholder_gives_no_name() {
    let repository = Repository::with_folders("unknown-instance", &[]);
    repository.folder("web", &[tenant_and_user(), vec![database("${INSTANCE}")]].concat());
    assert_eq!(results(&repository)[0], PRESUMED);
}

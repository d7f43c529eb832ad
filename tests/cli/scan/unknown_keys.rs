//! Tests what the scan can still say about a Secret whose keys it does not all know.

use super::{BASE, expected, scan_file};
use crate::manifests::{MAIL_SECRET, deployment, external};
use crate::repository::Repository;

const CLUSTER: &str =
    "apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\nmetadata: {name: db}\nspec: {instances: 1}\n";
const FROM_VAULT: &str = "apiVersion: external-secrets.io/v1\nkind: ExternalSecret\nmetadata: {name: mail}\n\
    spec: {dataFrom: [{extract: {key: mail}}]}\n";
const DECLARED: [&str; 2] = ["--made-elsewhere", "mail"];

fn sealed(key: &str) -> String {
    format!(
        "apiVersion: bitnami.com/v1alpha1\nkind: SealedSecret\nmetadata: {{name: mail}}\nspec: {{encryptedData: {{{key}: Ag{}}}}}\n",
        "A".repeat(710)
    )
}

/// An overlay whose workload takes the key `token` of `mail`, which nothing in it makes.
fn without_maker(name: &str) -> Repository {
    let repository = Repository::new(name);
    repository.kustomization("web", "", &[("web.yaml", &deployment("web", "mail", "token"))]);
    repository
}

fn result(repository: &Repository, flags: &[&str]) -> String {
    let report = repository.run(&[&["scan", ".", "-o", "json"], flags].concat()).json();
    report["secrets"][0]["result"].as_str().unwrap().to_owned()
}

#[test]
fn a_key_one_edit_from_a_key_of_an_operator_is_a_warning() {
    for (key, findings) in
        [("passwrod", "warning KeyNotMade"), ("password", ""), ("password2", ""), ("newer-uri", "")]
    {
        let outcome = scan_file("operator-key", &[CLUSTER, &deployment("web", "db-app", key)], &[]);
        assert_eq!(outcome, expected(0, findings), "{key}");
    }
}

#[test]
fn the_first_use_of_a_key_from_a_vault_is_a_note() {
    let repository = Repository::new("new-key");
    repository
        .file("app/mail.yaml", FROM_VAULT)
        .file("app/web.yaml", &deployment("web", "mail", "token"))
        .commit();

    repository.file("app/worker.yaml", &deployment("worker", "mail", "token"));
    assert_eq!(repository.scan(&BASE), expected(0, ""));

    repository.file("app/worker.yaml", &deployment("worker", "mail", "login"));
    let note = expected(0, "note KeyNotMade app/worker.yaml:10 [app]");
    assert_eq!(repository.scan(&["--base", "HEAD", "--strict"]), note);
}

#[test]
fn a_declared_secret_has_the_keys_of_a_sealed_secret_that_a_script_applies() {
    let repository = without_maker("script");

    assert_eq!(result(repository.file("sealed/mail.yaml", &sealed("token")), &DECLARED), "Ok");
    assert_eq!(result(repository.file("sealed/mail.yaml", &sealed("login")), &DECLARED), "Error");

    repository.kustomization("deployed", "", &[("mail.yaml", &external("mail", "token"))]);
    assert_eq!(result(&repository, &DECLARED), "Ok", "a maker that is applied wins");
}

#[test]
fn a_plain_secret_that_nothing_deploys_lends_no_keys() {
    let repository = without_maker("example");

    assert_eq!(result(repository.file("examples/mail.yaml", MAIL_SECRET), &DECLARED), "KeysUnknown");
}

#[test]
fn the_sealed_secrets_of_two_environments_do_not_pool_their_keys() {
    let repository = without_maker("sealed-environments");
    repository.file("sealed/dev/mail.yaml", &sealed("token"));

    assert_eq!(result(repository.file("sealed/prod/mail.yaml", &sealed("token")), &DECLARED), "Ok");
    assert_eq!(
        result(repository.file("sealed/prod/mail.yaml", &sealed("login")), &DECLARED),
        "MakerPresumed"
    );
}

#[test]
fn one_sealed_secret_does_not_serve_two_overlays() {
    let repository = Repository::with_overlays("sealed-for-one", &[]);
    repository
        .overlay("dev", "", &[])
        .overlay("prod", "", &[])
        .file("sealed/dev/mail.yaml", &sealed("token"));
    assert_eq!(result(&repository, &DECLARED), "KeysUnknown");

    assert_eq!(result(repository.file("sealed/prod/mail.yaml", &sealed("token")), &DECLARED), "Ok");
}

#[test]
fn declared_keys_count_beside_a_maker_with_unknown_keys() {
    let repository = without_maker("declared-keys");
    repository.kustomization("secrets", "", &[("mail.yaml", FROM_VAULT)]);

    assert_eq!(result(&repository, &["--made-elsewhere", "mail:token"]), "Ok");
    assert_eq!(result(&repository, &["--made-elsewhere", "mail:login"]), "KeysUnknown");
}

#[test]
fn a_scan_with_unknown_keys_says_what_would_show_them() {
    let repository = without_maker("first-run");
    let advice = "use --server, or list them with --made-elsewhere NAME:KEY,KEY";

    repository.kustomization("secrets", "", &[("mail.yaml", FROM_VAULT)]);
    let text = repository.run(&["scan", "."]).out;
    assert!(text.contains(advice), "{text}");

    repository.run(&["scan", ".", "--made-elsewhere", "mail:token"]).assert_stdout_lacks(advice);
}

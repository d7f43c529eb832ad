//! Tests that `scan` and `check` agree on what a Secret will hold, if more than its manifest writes it.

use serde_json::{Value, json};

use super::deployers::{flux, local_flux};
use super::estate::{manifest, with, workload};
use super::{external, secret, whole, without_token};
use crate::repository::Repository;

const READY: &str = "SecretContract True";
const UNKNOWN: &str = "SecretContract Unknown";
const NOT_READY: &str = "SecretContract False KeysInvalid";
const LACKS_KEY: &str = "Error; error KeyNotMade";
const CONFLICT: &str = "Warning; warning MakerConflict";

/// Asserts the results of both commands for each list of makers beside the workload.
#[track_caller]
fn assert_results(name: &str, rows: &[(&[Value], &str, &str)]) {
    let repository = Repository::with_folders(name, &[]);
    for (makers, scanned, checked) in rows {
        repository.folder("web", &[&workload("shop", "shop")[..], makers].concat());
        assert_eq!(repository.scanned(&[]), *scanned, "{makers:?}");
        assert_eq!(repository.checked(&["."]), [*checked], "{makers:?}");
    }
}

fn merging(keys: &[&str]) -> Value {
    let mut maker = external("more", keys);
    maker["spec"]["target"]["creationPolicy"] = json!("Merge");
    maker
}

fn annotated(mut secret: Value, name: &str, value: &str) -> Value {
    secret["metadata"]["annotations"] = json!({name: value});
    secret
}

fn maker(api_version: &str, kind: &str, name: &str, spec: Value) -> Value {
    manifest(api_version, kind, name, "shop", json!({"spec": spec}))
}

fn vault(name: &str, destination: Value) -> Value {
    let destination = with(json!({"name": "shop"}), destination);
    maker("secrets.hashicorp.com/v1beta1", "VaultStaticSecret", name, json!({"destination": destination}))
}

fn infisical(name: &str) -> Value {
    let targets = json!([{"kind": "Secret", "name": "shop", "namespace": "shop"}]);
    maker("secrets.infisical.com/v1beta1", "InfisicalStaticSecret", name, json!({"targets": targets}))
}

/// The Secret with a password that is too short, unless something replaces it.
fn with_password(map: &str, password: &str) -> Value {
    manifest("v1", "Secret", "shop", "shop", json!({map: {"password": password, "token": "Q0FOQVJZ"}}))
}

#[test]
fn a_manifest_is_not_the_content_of_a_secret_that_something_else_writes() {
    let data = json!({"encryptedData": {"token": format!("AgB{}", "A".repeat(801))}});
    let sealed = maker("bitnami.com/v1alpha1", "SealedSecret", "shop", data);
    let patched = annotated(without_token(), "sealedsecrets.bitnami.com/patch", "true");
    let generated = annotated(without_token(), "secret-generator.v1.mittwald.de/autogenerate", "token");

    assert_results(
        "written",
        &[
            (&[without_token(), merging(&["token"])], "Ok", UNKNOWN),
            (&[patched, sealed], "Ok", UNKNOWN),
            (&[generated], "KeysUnknown", UNKNOWN),
            (&[whole(), external("shop", &["password"])], LACKS_KEY, NOT_READY),
        ],
    );
}

#[test]
fn a_key_that_nothing_writes_still_fails() {
    assert_results(
        "unwritten",
        &[
            (&[secret(&[])], "KeysUnknown", NOT_READY),
            (&[secret(&[]), merging(&["password"])], "KeysUnknown", NOT_READY),
            (&[without_token(), merging(&["other"])], LACKS_KEY, NOT_READY),
        ],
    );
}

#[test]
fn the_vault_secrets_operator_replaces_all_data() {
    let create = || json!({"create": true});
    assert_results(
        "vault-operator",
        &[
            (&[whole(), vault("one", json!({}))], "KeysUnknown", UNKNOWN),
            (&[whole(), vault("one", json!({"create": true, "overwrite": true}))], "KeysUnknown", UNKNOWN),
            (&[whole(), vault("one", create())], CONFLICT, UNKNOWN),
            (&[vault("one", create()), vault("two", create())], CONFLICT, UNKNOWN),
            (&[vault("one", create()), vault("two", json!({}))], CONFLICT, UNKNOWN),
            (&[vault("one", create()), merging(&["password", "token"])], "KeysUnknown", UNKNOWN),
            (&[secret(&[]), vault("one", json!({}))], "KeysUnknown", UNKNOWN),
            (&[secret(&[]), vault("one", create())], "KeysUnknown", UNKNOWN),
        ],
    );
}

#[test]
fn the_keys_of_a_manifest_do_not_count_beside_an_operator_that_replaces_them() {
    let item = maker("onepassword.com/v1", "OnePasswordItem", "shop", json!({}));
    let from_vault = |strategy: &str| {
        let spec = json!({"keys": ["password"], "reconcileStrategy": strategy});
        maker("ricoberger.de/v1alpha1", "VaultSecret", "shop", spec)
    };

    assert_results(
        "replacing",
        &[
            (&[whole(), item], "KeysUnknown", UNKNOWN),
            (&[whole(), infisical("one")], "KeysUnknown", UNKNOWN),
            (&[infisical("one"), infisical("two")], CONFLICT, UNKNOWN),
            (&[whole(), from_vault("Replace")], LACKS_KEY, NOT_READY),
            (&[whole(), from_vault("Merge")], "Ok", UNKNOWN),
        ],
    );
}

#[test]
fn a_variable_is_measured_only_if_flux_does_not_fill_it_in() {
    let from_secret = json!({"postBuild": {"substituteFrom": [{"kind": "Secret", "name": "settings"}]}});
    let known = json!({"postBuild": {"substitute": {"PW": "tiny"}}});
    let repository = Repository::with_folders("flux-values", &[("web", &workload("shop", "shop"))]);

    for (map, fields, expected) in [
        ("stringData", &from_secret, UNKNOWN),
        ("data", &from_secret, UNKNOWN),
        ("stringData", &known, NOT_READY),
        ("stringData", &json!({}), NOT_READY),
    ] {
        let deployers = [local_flux("web", "web"), flux("keys", "keys", "flux-system", fields.clone())];
        repository.folder("keys", &[with_password(map, "${PW}")]).folder("cluster", &deployers);
        assert_eq!(repository.checked(&["."]), [expected], "{map} {fields}");
    }
}

#[test]
fn a_placeholder_is_measured_only_if_the_vault_plugin_does_not_fill_it_in() {
    let at_path = |secret| annotated(secret, "avp.kubernetes.io/path", "shop");
    let repository = Repository::with_folders("plugin-values", &[("web", &workload("shop", "shop"))]);

    for (secret, expected) in [
        (at_path(with_password("stringData", "<pw>")), UNKNOWN),
        (at_path(with_password("data", "<pw>")), UNKNOWN),
        (with_password("stringData", "<path:a#b>"), UNKNOWN),
        (with_password("stringData", "<pw>"), NOT_READY),
        (at_path(whole()), READY),
    ] {
        assert_eq!(
            repository.folder("keys", std::slice::from_ref(&secret)).checked(&["."]),
            [expected],
            "{secret}"
        );
    }
}

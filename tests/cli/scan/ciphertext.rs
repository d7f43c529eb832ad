//! Tests the warning about a Secret that was rendered before SOPS had decrypted its values.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use harness::assert_contains;
use serde_json::json;

use super::expected;
use super::objects::{found, scan, secret, taking, web};
use crate::manifests::flux;
use crate::repository::Repository;

const CIPHERTEXT: &str = "ENC[AES256_GCM,data:CANARY,iv:CANARY,tag:CANARY,type:str]";
const WARNING: &str = "warning ImplausibleValue";

fn manifest(token: &str) -> String {
    format!("apiVersion: v1\nkind: Secret\nmetadata: {{name: mail}}\nstringData:\n  token: '{token}'\n")
}

#[test]
fn only_a_value_that_is_one_ciphertext_without_metadata_is_a_warning() {
    let plain = |value: &str| secret("mail", json!({"token": value}));
    let mut encoded = secret("mail", json!({}));
    encoded["data"] = json!({"token": STANDARD.encode(CIPHERTEXT)});
    let mut with_metadata = plain(CIPHERTEXT);
    with_metadata["sops"] = json!({"version": "3.9.0"});

    for (secret, findings) in [
        (plain(CIPHERTEXT), WARNING),
        (plain(&format!("{CIPHERTEXT}\n")), WARNING),
        (encoded, WARNING),
        (with_metadata, ""),
        (secret("mail", json!({"token": CIPHERTEXT, "sops_mac": CIPHERTEXT})), ""),
        (plain(&format!("password: {CIPHERTEXT}\nsops:\n  mac: {CIPHERTEXT}")), ""),
        (plain(&format!("{CIPHERTEXT}: {CIPHERTEXT}")), ""),
    ] {
        assert_eq!(found(&[], &[secret.clone(), web(taking("mail", &["token"]))]), findings, "{secret}");
    }
}

#[test]
fn no_format_shows_a_part_of_the_ciphertext() {
    let objects = [secret("mail", json!({"token": CIPHERTEXT})), web(taking("mail", &["token"]))];
    for format in ["text", "json", "markdown", "sarif", "junit", "github"] {
        let run = scan(&["--strict", "--all", "-o", format], &objects);

        assert_eq!(run.code, 1, "{format}");
        assert_contains(&run.out, &["the manifest has no sops field"]);
        assert!(!run.out.contains("AES256"), "{}", run.out);
    }
}

#[test]
fn ciphertext_in_a_resource_is_a_warning_until_it_is_replaced_old_or_ignored() {
    let repository = Repository::with_overlays("ciphertext", &[]);
    repository.overlay("prod", "namespace: shop\n", &[("mail.yaml", &manifest(CIPHERTEXT))]);
    assert_eq!(repository.scan(&[]), expected(0, "warning ImplausibleValue prod/mail.yaml:5 [prod]"));

    repository.commit();
    assert_eq!(repository.scan(&["--base", "HEAD"]), expected(0, ""));

    repository.file(".covenant.yaml", "scan: {ignore: [{finding: ImplausibleValue, secret: mail}]}\n");
    assert_eq!(repository.scan(&["--strict"]), expected(0, ""));

    repository.file(".covenant.yaml", "scan: {}\n").file("prod/patch.yaml", &manifest("CANARY"));
    repository.overlay("prod", "patches: [{path: patch.yaml}]\n", &[("mail.yaml", &manifest(CIPHERTEXT))]);
    assert_eq!(repository.scan(&[]), expected(0, ""));
}

#[test]
fn a_generator_or_a_patch_may_take_ciphertext_from_a_file_with_metadata() {
    let repository = Repository::with_overlays("ciphertext-sources", &[]);
    repository.overlay("generated", "secretGenerator: [{name: mail, envs: [mail.env]}]\n", &[]);
    repository.file("generated/mail.env", &format!("token={CIPHERTEXT}\nsops_mac={CIPHERTEXT}\n"));
    repository.overlay("patched", "patches: [{path: patch.yaml}]\n", &[("mail.yaml", &manifest("CANARY"))]);
    repository.file("patched/patch.yaml", &manifest(CIPHERTEXT));

    assert_eq!(repository.scan(&[]), expected(0, ""));
}

#[test]
fn a_variable_of_an_encrypted_flux_kustomization_is_unknown() {
    let repository = Repository::with_overlays("ciphertext-variable", &[]);
    let sync = flux("shop", "shop", &format!(", postBuild: {{substitute: {{token: '{CIPHERTEXT}'}}}}"));
    repository.file("cluster/sync.yaml", &format!("{sync}sops: {{version: 3.9.0}}\n"));
    repository.overlay("shop", "", &[("mail.yaml", &manifest("${token}"))]);

    assert_eq!(repository.scan(&[]), expected(0, ""));
}

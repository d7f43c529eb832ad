//! Tests `ValueNotEncrypted` and `CiphertextMoved`.

use harness::assert_contains;
use serde_json::{Value, json};

use super::objects::{found, scan, secret, taking, web};
use super::{BASE, expected};
use crate::repository::Repository;

const CIPHERTEXT: &str = "ENC[AES256_GCM,data:CANARY,iv:CANARY,tag:CANARY,type:str]";
const WARNING: &str = "warning ValueNotEncrypted";

fn encrypted(rule: Value, data: Value) -> Value {
    let mut secret = secret("mail", data);
    secret["sops"] = rule;
    secret
}

fn manifest(name: &str, entries: &str) -> String {
    format!(
        "apiVersion: v1\nkind: Secret\nmetadata: {{name: {name}}}\nstringData:\n  token: {CIPHERTEXT}\n{entries}\
         sops: {{mac: a, unencrypted_regex: '^(apiVersion|kind|name)$'}}\n"
    )
}

#[test]
fn a_selected_value_must_be_empty_null_or_a_whole_ciphertext() {
    for (value, findings) in [
        (json!("CANARY"), WARNING),
        (json!(25), WARNING),
        (json!("ENC[AES256_GCM,data:CANARY,iv:CANARY"), WARNING),
        (json!(format!("CANARY{CIPHERTEXT}")), WARNING),
        (json!(CIPHERTEXT), ""),
        (json!(""), ""),
        (json!(null), ""),
    ] {
        let secret = encrypted(
            json!({"encrypted_regex": "^stringData$"}),
            json!({"token": CIPHERTEXT, "host": value}),
        );
        assert_eq!(found(&[], &[secret, web(taking("mail", &["token"]))]), findings, "{value}");
    }
}

#[test]
fn the_rule_of_the_file_selects_by_any_part_of_the_path() {
    for (rule, findings) in [
        (json!({"encrypted_regex": "^(token|host)$"}), WARNING),
        (json!({"encrypted_regex": "^token$"}), ""),
        (json!({"encrypted_regex": "^(token|team)$"}), WARNING),
        (json!({"encrypted_suffix": "Data"}), WARNING),
        (json!({"encrypted_suffix": "ken"}), ""),
        (json!({"unencrypted_regex": "^(apiVersion|kind|metadata)$"}), WARNING),
        (json!({"unencrypted_regex": "^(apiVersion|kind|metadata|host)$"}), ""),
        (json!({"unencrypted_suffix": "_unencrypted"}), &[WARNING; 5].join(", ")),
        (json!({"encrypted_comment_regex": "sops:enc"}), ""),
        (json!({"encrypted_regex": "^stringData$", "unencrypted_comment_regex": "plain"}), ""),
        (json!({"encrypted_regex": "("}), ""),
    ] {
        let mut secret = encrypted(rule.clone(), json!({"token": CIPHERTEXT, "host": "CANARY"}));
        secret["metadata"]["labels"] = json!({"team": "CANARY"});
        assert_eq!(found(&[], &[secret, web(taking("mail", &["token"]))]), findings, "{rule}");
    }
}

#[test]
fn no_format_shows_a_value_or_a_ciphertext() {
    let secret =
        encrypted(json!({"encrypted_regex": "^stringData$"}), json!({"token": CIPHERTEXT, "host": "CANARY"}));
    let mut without_kind = secret.clone();
    without_kind["kind"] = json!(CIPHERTEXT);

    for format in ["text", "json", "markdown", "sarif", "junit", "github"] {
        let objects = [secret.clone(), without_kind.clone(), web(taking("mail", &["token"]))];
        let run = scan(&["--strict", "--all", "-o", format], &objects);

        run.assert_code(1).assert_prints("SOPS refuses the whole file").assert_stdout_lacks("AES256");
    }
}

#[test]
fn a_file_is_judged_as_it_is_written_and_not_as_it_is_built() {
    let repository = Repository::with_overlays("sops-built", &[]);
    let edits = "namespace: shop\ncommonAnnotations: {team: mail}\n";
    repository.overlay("prod", edits, &[("mail.yaml", &manifest("mail", ""))]);
    assert_eq!(repository.scan(&[]), expected(0, ""));

    repository.file("prod/mail.yaml", &manifest("mail", "  host: CANARY\n"));
    assert_eq!(repository.scan(&[]), expected(0, "warning ValueNotEncrypted prod/mail.yaml:6 [prod]"));
    assert_eq!(repository.run(&["scan", ".", "-o", "json"]).json()["secrets"][0]["result"], "Warning");
}

#[test]
fn encrypted_env_files_and_patches_are_checked_too() {
    let repository = Repository::with_overlays("sops-sources", &[]);
    repository.overlay("generated", "secretGenerator: [{name: mail, envs: [mail.env]}]\n", &[]);
    let metadata = "sops_mac=a\nsops_unencrypted_suffix=_unencrypted\n";
    let empty = "apiVersion: v1\nkind: Secret\nmetadata: {name: mail}\n";
    repository.overlay("patched", "patches: [{path: patch.yaml}]\n", &[("mail.yaml", empty)]);

    for (host, count) in [(CIPHERTEXT, 0), ("CANARY", 2)] {
        let entries = format!("token={CIPHERTEXT}\nport_unencrypted=25\nhost={host}\n{metadata}");
        repository.file("generated/mail.env", &entries);
        repository.file("patched/patch.yaml", &manifest("mail", &format!("  host: {host}\n")));

        let findings = repository.scan(&[]).findings;
        assert_eq!(findings.matches(WARNING).count(), count, "{findings}");
    }
}

#[test]
fn a_ciphertext_may_move_to_another_secret_or_file_but_not_to_another_key() {
    let login = |key: &str| format!("  {key}: {}\n", CIPHERTEXT.replace("data:", "data:b"));
    let repository = Repository::new("sops-moved");
    repository.file("app/mail.yaml", &manifest("mail", &login("login"))).commit();

    repository.git(&["mv", "app/mail.yaml", "app/smtp.yaml"]);
    repository.file("app/smtp.yaml", &manifest("smtp", &login("login")));
    assert_eq!(repository.scan(&BASE), expected(0, ""));

    repository.file("app/smtp.yaml", &manifest("smtp", &login("account")));
    assert_eq!(repository.scan(&BASE), expected(0, "warning CiphertextMoved app/smtp.yaml:6 [app]"));

    repository.file("app/smtp.yaml", &manifest("smtp", &login("account").replace("data:b", "data:c")));
    assert_eq!(repository.scan(&BASE), expected(0, ""));
}

#[test]
fn the_advice_for_a_missing_key_is_to_use_sops_edit() {
    let secret = encrypted(json!({"encrypted_regex": "^stringData$"}), json!({"token": CIPHERTEXT}));
    for key in ["host", "tokne"] {
        let run = scan(&["-o", "json"], &[secret.clone(), web(taking("mail", &[key]))]);
        assert_contains(&run.out, &["KeyNotMade", "only with sops edit"]);
    }
}

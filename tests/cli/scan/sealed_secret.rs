//! Tests SealedSecrets: their keys, their values and their scope.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};

use super::objects::{found, scan, taking, taking_whole, text, web};
use super::{BASE, scan_file};
use crate::manifests::deployment;
use crate::repository::Repository;

const WARNING: &str = "warning ValueNotSealed";

fn sealed(value: &Value) -> Value {
    json!({"apiVersion": "bitnami.com/v1alpha1", "kind": "SealedSecret", "metadata": {"name": "db"},
        "spec": {"encryptedData": {"a": ciphertext(530), "host": value}}})
}

/// What kubeseal writes with a key of 4,096 bits, with `length` bytes after the two that announce 512.
fn ciphertext(length: usize) -> String {
    STANDARD.encode([vec![2, 0], vec![7; length]].concat())
}

#[test]
fn only_a_sealed_secret_that_patches_keeps_other_keys() {
    for (annotation, expected) in [("managed", "error KeyNotMade"), ("patch", "")] {
        let metadata = json!({"annotations": {format!("sealedsecrets.bitnami.com/{annotation}"): "true"}});
        let sealed = json!({"apiVersion": "bitnami.com/v1alpha1", "kind": "SealedSecret", "metadata": {"name": "mail"},
            "spec": {"encryptedData": {"TOKEN": "AAEA"}, "template": {"metadata": metadata}}});
        assert_eq!(found(&[], &[sealed, web(taking("mail", &["LOGIN"]))]), expected);
    }
}

#[test]
fn a_value_of_a_sealed_secret_must_look_sealed() {
    let whole = ciphertext(530);
    let (start, end) = whole.split_at(64);
    let cases = [
        (json!("CANARY.example.test"), WARNING),
        (json!(STANDARD.encode("db.example.test")), WARNING),
        (json!("CANARY12"), WARNING),
        (json!(ciphertext(511)), WARNING),
        (json!(format!("{start} {end}")), WARNING),
        (json!("AA=="), WARNING),
        (json!(""), WARNING),
        (json!("CANARY é".repeat(1 << 17)), WARNING),
        (json!(ciphertext(512)), ""),
        (json!(format!("{start}\r\n{end}\n")), ""),
        (json!(ciphertext(3 << 18)), ""),
        (json!("${SEALED_HOST}"), ""),
        (json!("Ag{{ .Values.host }}"), ""),
        (json!("ENC[AES256_GCM,data:Q0FO,iv:dXA=,tag:dGFn,type:str]"), ""),
        (json!(5432), ""),
        (json!(null), ""),
        (json!({"CANARY": ["CANARY"]}), ""),
    ];

    for (number, (value, expected)) in cases.into_iter().enumerate() {
        assert_eq!(found(&[], &[sealed(&value), taking_whole("db")]), expected, "case {number}");
    }
}

#[test]
fn a_value_that_is_not_sealed_is_located_and_never_shown() {
    let mut object = sealed(&json!("CANARY.example.test"));
    let line = text(&[object.clone()]).lines().position(|line| line.contains("CANARY")).unwrap() + 1;
    assert_eq!(scan(&["-o", "json"], &[object.clone()]).json()["findings"][0]["line"], line);

    // `scan` fails if the output has the value. In flow style, a comma makes a key of the rest of a value.
    object["spec"]["encryptedData"]["CANARY!"] = json!("");
    for format in ["text", "json", "markdown", "sarif", "junit", "github"] {
        assert!(scan(&["-o", format], &[object.clone()]).out.contains("is not sealed"), "{format}");
    }
}

#[test]
fn a_renamed_sealed_secret_cannot_be_decrypted_unless_its_scope_is_wider() {
    let scan = |scope: &str| {
        let sealed = format!(
            "apiVersion: bitnami.com/v1alpha1\nkind: SealedSecret\n\
             metadata: {{name: prod-mail, annotations: {{sealedsecrets.bitnami.com/{scope}: 'true'}}}}\n\
             spec: {{encryptedData: {{token: AAEA}}, template: {{metadata: {{name: mail}}}}}}"
        );
        scan_file("sealed", &[&deployment("web", "prod-mail", "token"), &sealed], &[]).findings
    };
    assert_eq!(
        ["other", "namespace-wide", "cluster-wide"].map(scan),
        ["warning SealedForOtherNamespace", "", ""]
    );
}

#[test]
fn ignoring_implausible_values_does_not_hide_a_committed_password() {
    let repository = Repository::new("unsealed");
    repository.file("db.yaml", &text(&[sealed(&json!("CANARY12")), taking_whole("db")]));

    for (ignored, code) in [("ImplausibleValue", 1), ("ValueNotSealed", 0)] {
        repository
            .file(".covenant.yaml", &format!("scan: {{ignore: [{{finding: {ignored}, secret: db}}]}}\n"));
        assert_eq!(repository.scan(&["--strict"]).code, code, "{ignored}");
    }
}

#[test]
fn a_ciphertext_stays_valid_only_for_the_moves_that_its_scope_allows() {
    const MOVED: &str = "warning CiphertextMoved";
    let repository = Repository::new("sealed-moved");
    let write = |[name, namespace]: [&str; 2]| {
        let object = |(scope, length): (&str, usize)| {
            let mut object = sealed(&json!(ciphertext(length)));
            object["spec"]["encryptedData"]["a"] = json!(ciphertext(length + 1));
            object["metadata"] = json!({"name": format!("{name}-{scope}"), "namespace": namespace,
                "annotations": {format!("sealedsecrets.bitnami.com/{scope}"): "true"}});
            object
        };
        repository.file(
            "all.yaml",
            &text(&[("strict", 520), ("namespace-wide", 530), ("cluster-wide", 540)].map(object)),
        )
    };
    write(["db", "shop"]).commit();

    for (place, count) in
        [(["db", "shop"], 0), (["mail", "shop"], 1), (["db", "bank"], 2), (["db", "${TEAM}"], 0)]
    {
        assert_eq!(write(place).scan(&BASE).findings.matches(MOVED).count(), count, "{place:?}");
    }
}

//! Tests that `covenant check` catches mistakes that caused publicly reported incidents. For example, a workload reads a
//! missing key, a value is still encrypted, or a SealedSecret creates the wrong type of Secret.

use super::harness::{GOOD, SECRET, check_input};

#[test]
fn a_workload_that_no_contract_names_is_warned_of_a_missing_key() {
    let job = "apiVersion: batch/v1\nkind: Job\nmetadata: {name: dump}\nspec: {template: {spec: {containers: \
               [{name: a, env: [{name: A, valueFrom: {secretKeyRef: {name: web, key: KEY}}}]}]}}}\n";
    let check = |job: &str| check_input(&["-"], &[GOOD, SECRET, job].join("---\n"));
    let run = check(job);
    run.assert_code(0).assert_prints("does not have [KeyNotInSecret]");
    for harmless in ["token", "KEY, optional: true"] {
        assert!(!check(&job.replace("KEY", harmless)).out.contains("warning"), "{harmless}");
    }
}

#[test]
fn ciphertext_is_unknown_in_a_file_and_an_error_in_a_stored_secret() {
    let contract = GOOD.replace("spec: {", "spec: {policy: {requirePlausibleValues: true}, ");
    let secret = SECRET.replace("CANARY-3f1", "'ENC[AES256_GCM,data:bWFkZQ==,iv:dXA=,tag:dGFn,type:str]'");
    let run = check_input(&["-"], &format!("{contract}---\n{secret}"));
    run.assert_code(0).assert_prints("1 Unknown").assert_prints("StillEncrypted");
    let stored = secret.replace("{name: web}", "{name: web, uid: stored}");
    assert_eq!(check_input(&["-"], &format!("{contract}---\n{stored}")).code, 1);
}

#[test]
fn secret_type_from_a_producer_is_checked() {
    let contract = GOOD.replace("{name: web}", "{name: web, type: kubernetes.io/dockerconfigjson}");
    let sealed = "apiVersion: bitnami.com/v1alpha1\nkind: SealedSecret\nmetadata: {name: web}\nspec: {encryptedData: {token: x}}";
    let run = check_input(&["-"], &format!("{contract}---\n{sealed}"));
    run.assert_code(1).assert_prints("has the type \"Opaque\"");
}

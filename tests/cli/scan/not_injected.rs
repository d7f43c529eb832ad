//! Tests that `covenant check` and `covenant scan` take into account the environment variables that the webhook would inject
//! into Pods.

use std::path::Path;

use super::Outcome;
use crate::check::harness::run;
use crate::manifests::{deployment, external};
use crate::repository::Repository;

const PAYMENTS: &str = include_str!("payments.yaml");

/// Splits `payments.yaml` into its three documents: the Secret, the SecretContract and the Deployment.
fn parts() -> [&'static str; 3] {
    PAYMENTS.split("---\n").collect::<Vec<_>>().try_into().unwrap()
}

/// Runs `covenant` with the documents on standard input. Returns its output joined into one line.
fn covenant(arguments: &[&str], documents: &[&str]) -> String {
    let run = run(&[arguments, &["-"]].concat(), Path::new("."), &documents.join("---\n"));
    assert!(run.code < 2, "{}{}", run.out, run.err);
    run.assert_stdout_lacks("an-example-token");
    run.out.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn assert_both_report(documents: &[&str], expected: &str) {
    for command in ["check", "scan"] {
        let out = covenant(&[command], documents);
        assert!(out.contains(expected), "{command}: {out}");
    }
}

#[track_caller]
fn both_find_nothing(documents: &[&str]) {
    for command in ["check", "scan"] {
        let out = covenant(&[command], documents);
        assert!(!out.contains("error:"), "{command}: {out}");
        assert!(!out.contains("warning:"), "{command}: {out}");
    }
}

#[test]
fn injected_variables_are_checked_wherever_the_contract_is_in_the_input() {
    let [secret, contract, deployment] = parts();
    let mount = "{name: api, volumeMounts: [{name: data, mountPath: /data, subPathExpr: $(PAYMENTS_TOKEN)}],";
    let mounting = deployment.replace("{name: api,", mount) + "      volumes: [{name: data, emptyDir: {}}]\n";
    both_find_nothing(&[&mounting, contract, secret]);
    assert!(covenant(&["scan"], &[deployment, contract, secret]).contains("1 Pod template, 1 Secret in use"));
    let renamed = secret.replace("token:", "other:");
    for documents in [[&renamed, contract, deployment], [deployment, contract, &renamed]] {
        let out = covenant(&["scan"], &documents);
        assert!(out.contains("Deployment \"payments\" takes the key \"token\""), "{out}");
        assert!(out.contains("1 error"), "{out}");
    }
}

#[test]
fn refused_or_uninjected_pods_are_reported() {
    for (from, to, expected) in [
        (", secrets.codepop.tech/inject: \"true\"", "", "so its Pods get no injected variables"),
        ("inject: \"true\"", "inject: true", "set that label to \"true\", in quotes"),
        (
            "secrets.codepop.tech/contracts",
            "secrets.codepop.tech/contract",
            "\"payments\" in the annotation secrets.codepop.tech/contracts, so its Pods are refused",
        ),
        (
            "containers: [api]",
            "containers: [app]",
            "has no container \"app\", which SecretContract \"payments\" lists",
        ),
        (
            "metadata: {name: payments}",
            "metadata: {name: payments, namespace: kube-system}",
            "injection webhook excludes",
        ),
    ] {
        assert_both_report(&[&PAYMENTS.replace(from, to)], expected);
    }

    let [secret, contract, deployment] = parts();
    let second = contract.replace("metadata: {name: payments}", "metadata: {name: second}");
    let both = deployment.replace("contracts: payments", "contracts: 'payments,second'");
    assert_both_report(
        &[secret, contract, &second, &both],
        "from both SecretContract \"payments\" and SecretContract \"second\"",
    );
}

#[test]
fn a_contract_that_is_not_in_the_input_is_no_error_unless_the_input_is_complete() {
    let input = PAYMENTS.replace("contracts: payments", "contracts: 'payments,mail'");
    both_find_nothing(&[&input]);
    assert!(
        covenant(&["check", "-o", "json"], &[&input])
            .contains(r#"SecretContract \"mail\" is not part of the input"#)
    );
    assert!(covenant(&["scan"], &[&input]).contains("SecretContract \"mail\", which the scan has not found"));
    assert!(covenant(&["scan", "--complete"], &[&input]).contains("so its Pods are refused"));
}

#[test]
fn a_contract_in_the_input_that_does_not_inject_is_an_error() {
    assert!(
        covenant(&["scan"], &[&PAYMENTS.replace("EnvVars", "Disabled")]).contains("so its Pods are refused")
    );
}

#[test]
fn a_contract_without_injection_counts_the_variables_of_another() {
    let [_, contract, _] = parts();
    let observer = contract
        .replace("metadata: {name: payments}", "metadata: {name: observer}")
        .replace("EnvVars", "Disabled");
    both_find_nothing(&[PAYMENTS, &observer]);
}

#[test]
fn a_variable_that_the_container_sets_itself_is_reported() {
    let input = PAYMENTS.replace("{name: api,", "{name: api, env: [{name: PAYMENTS_TOKEN, value: none}],");
    assert!(covenant(&["check"], &[&input]).contains("which wins over injection"));
}

#[test]
fn scan_accepts_a_pod_without_an_owner_only_if_velero_has_restored_it() {
    let restored = "apiVersion: v1
kind: Pod
metadata:
  name: payments-5d8f-x7k2p
  labels: {velero.io/restore-name: nightly, secrets.codepop.tech/inject: 'true'}
  annotations: {secrets.codepop.tech/contracts: payments}
spec: {containers: [{name: api}]}
";
    both_find_nothing(&[PAYMENTS, restored]);
    assert!(covenant(&["scan", "--complete"], &[restored]).contains("0 errors"));
    let bare = restored.replace("velero.io/restore-name: nightly, ", "");
    assert!(covenant(&["scan"], &[PAYMENTS, &bare]).contains("has no owner"));
}

#[test]
fn a_workload_must_opt_into_injection_even_if_its_contract_is_in_another_root() {
    let repository = Repository::new("injection");
    let contract = "apiVersion: secrets.codepop.tech/v1alpha1\nkind: SecretContract\nmetadata: {name: mail}\nspec:\n  \
                    secretRef: {name: mail}\n  requiredKeys: [{name: token}]\n  injection: {mode: EnvVars}\n  \
                    workloadRefs: [{kind: Deployment, name: web}]\n";
    repository.kustomization("contracts", "", &[("mail.yaml", contract)]);
    let files =
        [("web.yaml", &*deployment("web", "mail", "token")), ("mail.yaml", &external("mail", "token"))];
    let Outcome { code, findings } = repository.kustomization("web", "", &files).scan(&[]);
    assert_eq!(code, 1, "{findings}");
    assert!(findings.starts_with("error NotInjected web/web.yaml:1 [web]"), "{findings}");
}

//! Tests of `covenant check --server --affected`, which checks its input against the contracts that are already in the
//! cluster.

use harness::contracts::{apply, contract, secret};
use harness::operator::definition;
use harness::program::{Run, covenant};
use harness::{Finished as _, cluster, namespace, temporary_folder, wait_until};
use serde_json::{Value, json};

pub(super) fn deployment(key: &str) -> String {
    let variable = json!({"name": "PASSWORD", "valueFrom": {"secretKeyRef": {"name": "web", "key": key}}});
    let labels = json!({"app": "web"});
    json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": {
        "replicas": 0, "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "app", "image": "app", "env": [variable]}]}}}})
    .to_string()
}

/// Creates a namespace with a Secret, a Deployment and a satisfied contract, all named `web`, plus an unrelated contract.
/// Returns the namespace's name.
pub(super) fn application() -> String {
    let namespace = namespace("affected");
    apply(&secret(&namespace, "web", &json!({"user": "shop", "password": "CANARY-stored-value"})));
    apply(&deployment("password").replacen(
        "\"metadata\":{",
        &format!("\"metadata\":{{\"namespace\":\"{namespace}\","),
        1,
    ));
    let spec = json!({"secretRef": {"name": "web"}, "requiredKeys": [{"name": "password", "minLength": 16}],
        "workloadRefs": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}],
        "policy": {"requireWorkloadReference": true}});
    apply(&contract(&namespace, "web", &spec));
    apply(&contract(&namespace, "unrelated", &json!({"secretRef": {"name": "absent"}})));
    namespace
}

fn check(namespace: &str, flags: &[&str], input: &str) -> Run {
    let run = covenant(
        cluster().kubeconfig(),
        &[&["check", "--server", "-n", namespace, "-"], flags].concat(),
        input,
    );
    run.assert_stdout_lacks("CANARY").assert_stdout_lacks("unrelated");
    run
}

#[test]
fn a_secret_or_workload_alone_is_checked_against_the_stored_contract() {
    let namespace = &application();
    let with_password =
        |password: &str| secret(namespace, "web", &json!({"user": "shop", "password": password}));
    let without_flag = check(namespace, &["--strict"], &with_password("CANARY"));
    without_flag.assert_code(0).assert_prints("--affected");

    let external = json!({"apiVersion": "external-secrets.io/v1", "kind": "ExternalSecret", "metadata": {"name": "source"},
        "spec": {"target": {"name": "web"}, "data": [{"secretKey": "renamed", "remoteRef": {"key": "web"}}]}});
    for (input, code, text) in [
        (with_password("CANARY"), 1, "\"password\" has fewer than 16 bytes"),
        (deployment("other"), 1, "ReferenceMissing"),
        (external.to_string(), 1, "\"password\" is missing"),
        (with_password("CANARY-generated-again"), 0, "the value of \"password\" would change"),
        (with_password("CANARY-stored-value"), 0, "contracts: 1 Ready"),
    ] {
        let run = check(namespace, &["--affected"], &input);
        assert_eq!(run.code, code, "{text}: {}{}", run.out, run.err);
        assert!(run.out.contains(text), "{text}: {}{}", run.out, run.err);
    }

    let renamed = secret(namespace, "web", &json!({"renamed": "CANARY"}))
        + &contract(
            namespace,
            "web",
            &json!({"secretRef": {"name": "web"}, "requiredKeys": [{"name": "renamed"}]}),
        );
    let run = check(namespace, &["--affected", "-o", "json"], &renamed);
    let report: Value = serde_json::from_str(&run.out).unwrap();
    assert_eq!(
        (run.code, report["results"].as_array().unwrap().len()),
        (0, 1),
        "the input's own contract counts"
    );
}

#[test]
fn a_secret_that_is_still_encrypted_is_not_evaluated_by_its_stored_value() {
    let namespace = &application();
    let ciphertext = "ENC[AES256_GCM,data:CANARY,iv:dXA=,tag:dGFn,type:str]";
    let rendered = secret(namespace, "web", &json!({"password": ciphertext}));
    let not_base64 = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "web"}, "data": {"password": ciphertext}});

    for (input, code) in [(rendered, 1), (not_base64.to_string(), 2)] {
        let run = check(namespace, &["--affected", "--strict"], &input);

        assert_eq!(run.code, code, "{}{}", run.out, run.err);
        assert!(run.out.contains("0 Ready, 0 not Ready, 1 Unknown"), "{}", run.out);
    }
}

#[test]
fn a_missing_key_gets_the_similar_key_of_the_stored_secret() {
    let namespace = &application();
    let with_keys = |keys: Value| {
        contract(namespace, "web", &json!({"secretRef": {"name": "web"}, "requiredKeys": keys}))
    };
    let typo = with_keys(json!([{"name": "pasword"}]));
    let hint = "did you mean the Secret's key \"password\"?";

    let text = check(namespace, &[], &typo).out;
    assert!(text.contains(hint), "{text}");

    let report = check(namespace, &["-o", "json"], &typo).json();
    let conditions = report["results"][0]["conditions"].to_string();
    assert!(conditions.contains("pasword"), "{conditions}");
    assert!(!conditions.contains("password"), "{conditions}");

    let text = check(namespace, &[], &with_keys(json!([{"name": "pasword"}, {"name": "password"}]))).out;
    assert!(text.contains("→ add what is missing"), "{text}");
}

#[test]
fn a_changed_external_secret_counts_instead_of_the_stored_secret() {
    let namespace = &application();
    cluster().apply(&definition([true, true]));
    let path = format!("/apis/external-secrets.io/v1/namespaces/{namespace}/externalsecrets");
    wait_until("the kind is served", || cluster().get_path(&path).code == 200);
    // `kubectl apply` finds the kind through discovery, which lists it later.
    cluster().wait_for_definitions();
    let external = |keys: &[&str], source: &str| {
        let data: Vec<_> =
            keys.iter().map(|key| json!({"secretKey": key, "remoteRef": {"key": source}})).collect();
        json!({"apiVersion": "external-secrets.io/v1", "kind": "ExternalSecret",
            "metadata": {"name": "web", "namespace": namespace}, "spec": {"refreshInterval": "1h", "data": data}})
        .to_string()
    };
    let unchanged = external(&["password"], "web");
    let run = check(namespace, &["--affected"], &unchanged);
    assert_eq!(run.code, 0, "a new one replaces the values: {}", run.out);
    assert!(run.out.contains("1 Unknown"), "a new one replaces the values: {}", run.out);

    apply(&unchanged.replace("\"1h\"", "\"1h0m0s\""));
    let mail = contract(
        namespace,
        "web",
        &json!({"secretRef": {"name": "web"}, "requiredKeys": [{"name": "mail"}]}),
    );
    for (input, code, text) in [
        (unchanged.clone(), 0, "contracts: 1 Ready"),
        (external(&["password"], "elsewhere"), 0, "1 Unknown"),
        (external(&["password", "mail"], "web") + &mail, 0, "1 Unknown"),
        (external(&["password", "mial"], "web") + &mail, 1, "\"mail\" is missing"),
        (unchanged + &mail, 1, "\"mail\" is missing"),
    ] {
        let run = check(namespace, &["--affected"], &input);
        assert_eq!(run.code, code, "{input}: {}{}", run.out, run.err);
        assert!(run.out.contains(text), "{input}: {}{}", run.out, run.err);
    }
}

#[test]
fn two_deployed_folders_with_the_same_secret_are_refused() {
    let namespace = &namespace("folders");
    let top = temporary_folder().join(namespace);
    for name in ["dev", "prod"] {
        let deployer = json!({"apiVersion": "kustomize.toolkit.fluxcd.io/v1", "kind": "Kustomization", "metadata": {"name": name},
            "spec": {"path": name, "sourceRef": {"kind": "GitRepository", "name": "flux-system"}}});
        std::fs::create_dir_all(top.join(name)).unwrap();
        std::fs::create_dir_all(top.join(".git")).unwrap();
        std::fs::write(top.join(".git/HEAD"), "").unwrap();
        std::fs::write(top.join(format!("{name}.yaml")), deployer.to_string()).unwrap();
        std::fs::write(top.join(name).join("web.yaml"), secret(namespace, "web", &json!({}))).unwrap();
    }

    let run = covenant(cluster().kubeconfig(), &["check", "--server", top.to_str().unwrap()], "");
    std::fs::remove_dir_all(&top).unwrap();

    assert_eq!(run.code, 2, "{}", run.out);
    assert!(run.err.contains("--server needs one environment"), "{}", run.err);
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn advice_for_a_missing_secret_names_its_producer() {
        let namespace = &application();
        cluster().kubectl(&["delete", "secret", "web", "-n", namespace]).success();
        let external = json!({"apiVersion": "external-secrets.io/v1", "kind": "ExternalSecret", "metadata": {"name": "web"},
            "spec": {"dataFrom": [{"extract": {"key": "web"}}]}});
        let run = check(namespace, &["--affected", "-o", "json"], &external.to_string());
        run.assert_prints("is expected to make it").assert_stdout_lacks("create the Secret yourself");
    }
}

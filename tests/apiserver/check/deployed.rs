//! Tests of `covenant check --server` on folders that Flux or Argo CD deploys.

use harness::program::{Run, covenant};
use harness::{cluster, namespace, temporary_folder};
use serde_json::json;

use super::affected::application;

/// Runs `check --server --strict` on a repository with `files`. `namespace` is the default namespace.
fn check(namespace: &str, files: &[(&str, &str)]) -> Run {
    let top = temporary_folder().join(namespace);
    for (file, content) in [(".git/HEAD", "")].iter().chain(files) {
        let path = top.join(file);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, content).unwrap();
    }

    let arguments = ["check", "--server", "--strict", "-n", namespace, top.to_str().unwrap()];
    let run = covenant(cluster().kubeconfig(), &arguments, "");
    std::fs::remove_dir_all(&top).unwrap();
    run.assert_stdout_lacks("CANARY");
    run
}

#[test]
fn a_secret_that_flux_can_decrypt_is_evaluated_by_its_stored_value() {
    let namespace = &application();
    let flux = json!({"apiVersion": "kustomize.toolkit.fluxcd.io/v1", "kind": "Kustomization", "metadata": {"name": "app"},
        "spec": {"path": "app", "sourceRef": {"kind": "GitRepository", "name": "flux-system"}, "decryption": {"provider": "sops"}}});
    let contract = json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract", "metadata": {"name": "web"},
        "spec": {"secretRef": {"name": "web"}, "requiredKeys": [{"name": "password", "minLength": 16}]}});
    let ciphertext = "ENC[AES256_GCM,data:CANARY,iv:dXA=,tag:dGFn,type:str]";

    for (source, content) in [
        ("envs: [encrypted]", format!("password={ciphertext}\nsops_mac={ciphertext}\n")),
        ("files: [password=encrypted]", format!("data: {ciphertext}\nsops:\n  mac: {ciphertext}\n")),
    ] {
        let kustomization = format!(
            "resources: [contract.yaml]\ngeneratorOptions: {{disableNameSuffixHash: true}}\n\
             secretGenerator: [{{name: web, {source}}}]\n"
        );

        let run = check(
            namespace,
            &[
                ("cluster/app.yaml", &flux.to_string()),
                ("app/kustomization.yaml", &kustomization),
                ("app/contract.yaml", &contract.to_string()),
                ("app/encrypted", &content),
            ],
        );

        assert_eq!(run.code, 0, "{source}: {}{}", run.out, run.err);
        assert!(run.out.contains("1 Ready"), "{source}: {}", run.out);
    }
}

#[test]
fn the_same_tenant_for_two_clusters_is_two_environments() {
    let namespace = &namespace("clusters");
    let tenant = json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": "PostgreSQLTenant",
        "metadata": {"name": "orders"}, "spec": {"provision": {"instanceRef": {"name": "main"}, "database": "orders"}}});
    let deployer = |stage: &str, cluster: &str| {
        json!({"apiVersion": "argoproj.io/v1alpha1", "kind": "Application", "metadata": {"name": stage}, "spec": {
            "source": {"repoURL": "https://git.example.com/shop", "path": "app"},
            "destination": {"name": cluster, "namespace": stage}}})
        .to_string()
    };

    for (cluster, code) in [("prod", 2), ("dev", 1)] {
        let run = check(
            namespace,
            &[
                ("app/tenant.yaml", &tenant.to_string()),
                ("apps/dev.yaml", &deployer("dev", "dev")),
                ("apps/prod.yaml", &deployer("prod", cluster)),
            ],
        );

        assert_eq!(run.code, code, "{}{}", run.out, run.err);
        assert_eq!(run.err.contains("--server needs one environment"), code == 2, "{}", run.err);
    }
}

#[test]
fn one_cluster_of_a_repository_is_checked_against_the_server() {
    let namespace = &application();
    let contract = json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract", "metadata": {"name": "web"},
        "spec": {"secretRef": {"name": "web"}, "requiredKeys": [{"name": "password"}]}})
    .to_string();
    let [dev, prod] = ["dev", "prod"].map(|cluster| {
        json!({"apiVersion": "argoproj.io/v1alpha1", "kind": "Application", "metadata": {"name": cluster}, "spec": {
            "source": {"repoURL": "https://git.example.com/shop", "path": cluster},
            "destination": {"name": cluster, "namespace": namespace}}})
        .to_string()
    });
    let mut files = vec![
        ("dev/contract.yaml", contract.as_str()),
        ("prod/contract.yaml", &contract),
        ("apps/dev.yaml", &dev),
        ("apps/prod.yaml", &prod),
    ];

    let run = check(namespace, &files);
    assert!(run.err.contains("--server needs one environment"), "{}", run.err);

    files.push((".covenant.yaml", "check: {exclude: [dev/, dev.yaml]}\n"));
    let run = check(namespace, &files);
    assert_eq!(run.code, 0, "{}{}", run.out, run.err);
    assert!(run.out.contains("1 Ready"), "{}", run.out);
}

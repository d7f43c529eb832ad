//! Tests that `covenant scan --server` calls nothing fine without evidence. No controller runs, so the tests write the
//! statuses themselves.

use std::path::PathBuf;

use harness::program::{Run, covenant, unwrapped};
use harness::{assert_contains, cluster, namespace};
use serde_json::{Value, json};

use super::kinds::{Findings, findings, object};

const TENANTS: &str = "database.ayatori.ddupan.top/v1alpha1";
const RBAC: &str = "rbac.authorization.k8s.io/v1";

fn create(namespace: &str, mut object: Value) {
    object["metadata"]["namespace"] = json!(namespace);
    cluster().create(&object);
}

fn secret(name: &str, token: &str) -> Value {
    object("v1", "Secret", name, json!({"stringData": {"token": token}}))
}

fn deployment(name: &str, secret: &str) -> Value {
    let container =
        json!({"name": "app", "image": "example.com/app", "envFrom": [{"secretRef": {"name": secret}}]});
    let template = json!({"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}});
    let spec = json!({"replicas": 0, "selector": {"matchLabels": {"app": name}}, "template": template});
    object("apps/v1", "Deployment", name, json!({"spec": spec}))
}

/// Scans the cluster, or `input` together with the cluster.
fn scan(namespace: &str, input: &[Value]) -> Run {
    let list = json!({"apiVersion": "v1", "kind": "List", "items": input}).to_string();
    let mut arguments = vec!["scan", "--server", "--strict", "-n", namespace, "-o", "json"];
    if !input.is_empty() {
        arguments.push("-");
    }

    let run = covenant(cluster().kubeconfig(), &arguments, &list);
    assert!(!run.out.contains("CANARY"), "{}", run.out);
    assert_eq!(run.err, "");
    run
}

/// The kubeconfig of a new account that may get and list only `resources`, and only in `namespace`.
fn reader_of(namespace: &str, name: &str, resources: &[&str]) -> PathBuf {
    let rules = json!([{"apiGroups": ["*"], "resources": resources, "verbs": ["get", "list"]}]);
    let binding = json!({"roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": name},
        "subjects": [{"kind": "ServiceAccount", "namespace": namespace, "name": name}]});
    create(namespace, object("v1", "ServiceAccount", name, json!({})));
    create(namespace, object(RBAC, "Role", name, json!({"rules": rules})));
    create(namespace, object(RBAC, "RoleBinding", name, binding));
    cluster().kubeconfig_of(namespace, name)
}

#[test]
fn a_cluster_scan_fails_if_no_kind_of_workload_may_be_listed() {
    let namespace = &namespace("forbidden");
    create(namespace, secret("mail", "CANARY"));
    create(namespace, deployment("web", "mail"));
    let outsider = reader_of(namespace, "outsider", &["secrets", "serviceaccounts"]);
    let team = reader_of(namespace, "team", &["secrets", "deployments"]);
    let batch = reader_of(namespace, "batch", &["cronjobs"]);

    let run = covenant(&outsider, &["scan", "--server", "-n", namespace], "");
    assert_eq!(run.code, 2, "{}{}", run.out, run.err);
    assert_eq!(run.out, "");
    assert_contains(&run.err, &[&format!("you may not list workloads or Pods in namespace {namespace}; ")]);

    let run = covenant(&team, &["scan", "--server", "-A"], "");
    assert_eq!(run.code, 2, "{}{}", run.out, run.err);
    assert_eq!(
        run.out + &run.err,
        "covenant: you may not list workloads or Pods across namespaces; scan one namespace with -n\n"
    );

    // One kind is enough, even if it has no objects.
    let run = covenant(&team, &["scan", "--server", "-n", namespace], "");
    assert_eq!(run.code, 0, "{}{}", run.out, run.err);
    assert_contains(&run.out, &["1 of 1 reference evaluated", "[NotReadable]"]);
    let run = covenant(&batch, &["scan", "--server", "-n", namespace], "");
    assert_eq!(run.code, 0, "{}{}", run.out, run.err);
    assert_contains(&run.out, &["[NoPodTemplate]"]);
    assert!(!run.out.contains("helm template"), "{}", run.out);

    // With a PATH, the workloads come from the manifests.
    let input = deployment("new", "mail").to_string();
    let run = covenant(&outsider, &["scan", "--server", "-n", namespace, "-"], &input);
    assert_eq!(run.code, 0, "{}{}", run.out, run.err);
}

#[test]
fn a_good_stored_value_does_not_excuse_ciphertext_in_the_manifest() {
    let namespace = &namespace("ciphertext");
    create(namespace, secret("mail", "CANARY"));
    create(namespace, deployment("web", "mail"));

    let run = scan(namespace, &[secret("mail", "ENC[AES256_GCM,data:CANARY,iv:CANARY,tag:CANARY,type:str]")]);

    let Findings { found, messages } = findings(&run.json());
    assert_eq!(found, ["warning ImplausibleValue mail"], "{messages}");
    assert_eq!(run.json()["secrets"][0]["result"], "Warning");
    assert_eq!(run.code, 1);
}

fn tenant(name: &str) -> Value {
    let spec = json!({"provision": {"instanceRef": {"name": "main"}}, "secretName": name});
    object(TENANTS, "PostgreSQLTenant", name, json!({"spec": spec}))
}

fn set_ready(namespace: &str, tenant: &str, status: &str, reason: &str) {
    let ready = json!({"type": "Ready", "status": status, "reason": reason, "message": "CANARY",
        "observedGeneration": 1, "lastTransitionTime": "2026-01-01T00:00:00Z"});
    let patch = json!({"status": {"conditions": [ready]}});
    cluster().patch("pgt", namespace, &format!("{tenant}/status"), &patch);
}

#[test]
fn the_secret_of_a_tenant_that_is_not_ready_is_a_warning_if_it_is_in_use() {
    let namespace = &namespace("unready");
    for (name, status, reason) in [
        ("refused", "False", "CredentialRefused"),
        ("ready", "True", "Ready"),
        ("foreign", "False", "SecretNameTaken"),
        ("unused", "False", "CredentialRefused"),
    ] {
        create(namespace, tenant(name));
        set_ready(namespace, name, status, reason);
        create(namespace, secret(name, "CANARY"));
        if name != "unused" {
            create(namespace, deployment(name, name));
        }
    }

    // With `databaseRef`, only the status says which of these two Secrets is the Tenant's.
    let spec = json!({"spec": {"databaseRef": {"name": "old"}}});
    create(namespace, object(TENANTS, "PostgreSQLTenant", "static", spec));
    set_ready(namespace, "static", "False", "ExtensionPending");
    let delivered = json!({"status": {"secretName": "main-static-postgresql"}});
    cluster().patch("pgt", namespace, "static/status", &delivered);
    for name in ["main-static-postgresql", "other-static-postgresql"] {
        create(namespace, secret(name, "CANARY"));
        create(namespace, deployment(name, name));
    }

    let run = scan(namespace, &[]);
    let Findings { found, messages } = findings(&run.json());
    let expected =
        ["error MakerConflict foreign", "warning MakerFailing refused", "warning MakerFailing static"];
    assert_eq!(found, expected, "{messages}");
    assert_contains(&messages, &["(CredentialRefused)", "its Secret \"main-static-postgresql\""]);
    assert!(!messages.contains("login"), "{messages}");

    let command = format!("covenant status pgt/refused --namespace {namespace}");
    assert_contains(&messages, &[&command]);
    let status = covenant(cluster().kubeconfig(), &command.split(' ').skip(1).collect::<Vec<_>>(), "");
    assert_contains(&unwrapped(&status.out), &["CredentialRefused"]);

    let viewer = reader_of(namespace, "viewer", &["deployments", "postgresqltenants"]);
    let run = covenant(&viewer, &["scan", "--server", "--strict", "-n", namespace], "");
    run.assert_code(1).assert_prints("is not Ready (CredentialRefused)");

    // Manifests get the warning too, unless they change the Tenant, which may be the repair.
    let user = deployment("new", "refused");
    let mut changed = tenant("refused");
    changed["spec"]["rotation"] = json!({"every": "720h"});
    for (input, expected) in
        [(vec![user.clone()], 1), (vec![user.clone(), tenant("refused")], 1), (vec![user, changed], 0)]
    {
        let messages = findings(&scan(namespace, &input).json()).messages;
        assert_eq!(messages.matches("is not Ready").count(), expected, "{messages}");
    }
}

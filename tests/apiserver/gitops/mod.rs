//! Tests that Covenant works with deployment tools: Flux, Helm, and any other client of server-side apply.

mod cluster;
mod field_ownership;
mod nightly;

use serde_json::{Value, json};

use cluster::GitOpsCluster;

const SYSTEM: &str = "covenant-system";
const DATABASE_API: &str = "database.ayatori.ddupan.top/v1alpha1";
const REVOKE: &str = "database.ayatori.ddupan.top/revoke";

fn namespace(name: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
}

/// Builds a Tenant that provisions a new database. Its Secret will be named `<instance>-<name>-postgresql`.
fn tenant(namespace: &str, name: &str, instance: &str) -> Value {
    json!({"apiVersion": DATABASE_API, "kind": "PostgreSQLTenant", "metadata": {"namespace": namespace, "name": name},
        "spec": {"provision": {"instanceRef": {"name": instance}}}})
}

/// Builds the contract `web`, which requires a `password` key in `secret` and lists the Deployment `web` as its workload.
fn contract(namespace: &str, secret: &str) -> Value {
    json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
        "metadata": {"namespace": namespace, "name": "web"},
        "spec": {"secretRef": {"name": secret}, "requiredKeys": [{"name": "password"}],
            "workloadRefs": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}]}})
}

/// Builds the Deployment `web`. The cluster has no node, so the Deployment becomes healthy only if `replicas` is 0.
fn deployment(namespace: &str, secret: &str, replicas: u32) -> Value {
    let labels = json!({"app": "web"});
    json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"namespace": namespace, "name": "web"},
        "spec": {"replicas": replicas, "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels},
            "spec": {"containers": [{"name": "web", "image": "web", "envFrom": [{"secretRef": {"name": secret}}]}]}}}})
}

//! The shapes of `covenant status`. Each input is a local API server, and its folder has only the kubeconfig.

use std::cell::RefCell;
use std::path::Path;

use harness::ClusterGuard;
use serde_json::{Value, json};

use super::Shape;
use crate::support::repository::write;

pub const SHAPES: &[Shape] = &[
    Shape {
        name: "broken contracts with ExternalSecrets",
        command: &["status", "--kubeconfig", "kubeconfig", "--namespace", "shop", "-o", "json"],
        count: 50,
        generate: broken_contracts,
        code: 1,
        prints: |count| format!("describe externalsecret app-{}\"", count - 1),
    },
    Shape {
        name: "Tenants during an outage",
        command: &["status", "--kubeconfig", "kubeconfig", "-A"],
        count: 100,
        generate: tenants_in_an_outage,
        code: 1,
        prints: |count| format!("{0} objects: {0} not Ready", 2 * count),
    },
];

thread_local!(static SERVERS: RefCell<Vec<ClusterGuard>> = const { RefCell::new(Vec::new()) });

/// Stops the API servers that the generators have started.
pub fn stop_servers() {
    SERVERS.take();
}

/// No ExternalSecret has made its Secret. No controller runs, so this writes the statuses too.
fn broken_contracts(top: &Path, count: usize) {
    let cluster = ClusterGuard::take().disposable();
    cluster.apply(&harness::operator::definition([true, true]));
    cluster.wait_for_definitions();
    cluster.create_namespace("shop");

    let condition = |type_| {
        json!({"type": type_, "status": "False", "reason": "SecretNotFound", "message": "The Secret does not exist.",
            "observedGeneration": 1, "lastTransitionTime": "2026-01-01T00:00:00Z"})
    };
    let status = json!({"status": {"observedGeneration": 1, "conditions": (["Ready", "SecretExists"].map(condition))}});
    for name in (0..count).map(|number| format!("app-{number}")) {
        let metadata = json!({"name": name, "namespace": "shop"});
        cluster.create(
            &json!({"apiVersion": "external-secrets.io/v1", "kind": "ExternalSecret", "metadata": metadata,
            "spec": {"data": [{"secretKey": "password", "remoteRef": {"key": name}}]}}),
        );
        cluster.create(&json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
            "metadata": metadata, "spec": {"secretRef": {"name": name}}}));
        cluster.patch("SecretContract", "shop", &format!("{name}/status"), &status);
    }

    write(top, "kubeconfig", &std::fs::read_to_string(cluster.kubeconfig()).expect("a kubeconfig"));
    SERVERS.with_borrow_mut(|servers| servers.push(cluster));
}

/// Each Tenant has its Database and its Secret, and both objects have an Event.
fn tenants_in_an_outage(top: &Path, count: usize) {
    const VERSION: &str = "database.ayatori.ddupan.top/v1alpha1";
    let cluster = ClusterGuard::take().disposable();
    cluster.create_namespace("shop");

    let uid = |object: &Value| object.pointer("/metadata/uid").cloned();
    let report = |object: &Value, reason: &str, database: Option<Value>| {
        let [kind, name, namespace] = ["/kind", "/metadata/name", "/metadata/namespace"]
            .map(|field| object.pointer(field).and_then(Value::as_str).unwrap_or_default());
        let ready = json!({"type": "Ready", "status": "False", "reason": reason, "observedGeneration": 1,
            "message": "The server does not answer.", "lastTransitionTime": "2026-01-01T00:00:00Z"});
        let status = match database {
            Some(uid) => {
                json!({"conditions": [ready], "databaseRef": {"name": name, "uid": uid}, "binding": {"name": name}})
            }
            None => json!({"conditions": [ready]}),
        };
        cluster.patch(kind, namespace, &format!("{name}/status"), &json!({"status": status}));
        cluster.create(&json!({"apiVersion": "v1", "kind": "Event", "type": "Warning", "reason": reason,
            "metadata": {"name": name, "namespace": if namespace.is_empty() { "default" } else { namespace }},
            "involvedObject": {"kind": kind, "name": name, "namespace": namespace, "uid": uid(object)}}));
    };
    for name in (0..count).map(|number| format!("app{number}")) {
        let metadata = json!({"name": name, "namespace": "shop"});
        cluster.create(&json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata}));
        let tenant = cluster
            .create(&json!({"apiVersion": VERSION, "kind": "PostgreSQLTenant", "metadata": metadata,
            "spec": {"databaseRef": {"name": name}}}));
        let database = cluster.create(&json!({"apiVersion": VERSION, "kind": "PostgreSQLDatabase", "metadata": {"name": name},
            "spec": {"instanceRef": {"name": "main"}, "database": name, "loginRole": name, "source": "Provision",
                "tenantRef": {"namespace": "shop", "name": name, "uid": uid(&tenant)}}}));

        report(&tenant, "InstanceNotReady", uid(&database));
        report(&database, "ServerUnreachable", None);
    }

    write(top, "kubeconfig", &std::fs::read_to_string(cluster.kubeconfig()).expect("a kubeconfig"));
    SERVERS.with_borrow_mut(|servers| servers.push(cluster));
}

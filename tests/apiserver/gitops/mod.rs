//! Covenant beside the tools that apply manifests for people: Flux's own library, Helm, and server-side apply in general.

mod cluster;
mod field_ownership;
mod flux;
mod helm;
mod replace;

use serde_json::{Value, json};

use crate::support::pool::{Pool, Taken};
use cluster::Cluster;

const SYSTEM: &str = "covenant-system";
const DATABASE_API: &str = "database.ayatori.ddupan.top/v1alpha1";
const REVOKE: &str = "database.ayatori.ddupan.top/revoke";

/// A cluster in which Flux has installed the chart and the Instance `main`. Tests take turns, so each may stop the controller.
fn shared_cluster() -> Taken<Cluster> {
    static POOL: Pool<Cluster> = Pool::new(1);
    let cluster = POOL.take(|| {
        let cluster = Cluster::start();
        flux::sync(&cluster, "covenant", &[vec![namespace(SYSTEM)], cluster.chart()].concat());
        cluster.start_webhook();
        cluster.start_controller(&[]);
        cluster.wait_for_webhook();
        flux::sync(&cluster, "platform", &cluster.instance());
        cluster
    });
    // The previous test may have failed while the controller was stopped.
    if cluster.plane.processes().exited("controller").is_some() {
        cluster.start_controller(&[]);
    }
    cluster
}

fn namespace(name: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
}

/// A Tenant for a new database. Its Secret is `INSTANCE-NAME-postgresql`.
fn tenant(namespace: &str, name: &str, instance: &str) -> Value {
    json!({"apiVersion": DATABASE_API, "kind": "PostgreSQLTenant", "metadata": {"namespace": namespace, "name": name},
        "spec": {"provision": {"instanceRef": {"name": instance}}}})
}

/// A contract for the Secret of the Deployment `web`.
fn contract(namespace: &str, secret: &str) -> Value {
    json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
        "metadata": {"namespace": namespace, "name": "web"},
        "spec": {"secretRef": {"name": secret}, "requiredKeys": [{"name": "password"}],
            "workloadRefs": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}]}})
}

/// The Deployment `web`. There is no node, so it is healthy only without replicas.
fn deployment(namespace: &str, secret: &str, replicas: u32) -> Value {
    let labels = json!({"app": "web"});
    json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"namespace": namespace, "name": "web"},
        "spec": {"replicas": replicas, "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels},
            "spec": {"containers": [{"name": "web", "image": "web", "envFrom": [{"secretRef": {"name": secret}}]}]}}}})
}

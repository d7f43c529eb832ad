//! Tests of the admission rules that compare Tenants and Databases ("claims") with other objects in the cluster. They use a
//! real API server, the real webhook binary and the production manifests.
//!
//! Each test has exclusive use of an empty cluster, because Databases and Instances are cluster-scoped.

mod bindings;
mod caches;
mod deletions;
mod duplicates;
mod hand_back;
mod protocol;

use std::path::Path;

use covenant::controlplane::Output;
use serde_json::{Value, json};

use crate::installation::Installation;
use crate::support::pool::{Pool, Taken};
use crate::support::{Finished as _, eventually};

const GROUP: &str = "database.ayatori.ddupan.top";
const PLURALS: [&str; 3] = ["postgresqltenants", "postgresqldatabases", "postgresqlinstances"];

/// A cluster with Covenant installed, for one test's exclusive use.
struct Cluster(Taken<Installation>);

impl std::ops::Deref for Cluster {
    type Target = Installation;
    fn deref(&self) -> &Installation {
        &self.0
    }
}

/// Takes a cluster from the pool, and deletes all its Tenants, Databases and Instances.
fn cluster() -> Cluster {
    static POOL: Pool<Installation> = Pool::new(2);
    let cluster = Cluster(POOL.take(Installation::new));
    cluster.ready();
    for plural in PLURALS {
        cluster.empty(plural);
    }
    cluster
}

/// A guard that restarts the webhook with its usual kubeconfig when dropped.
struct OtherWebhook(&'static Installation);

impl Drop for OtherWebhook {
    fn drop(&mut self) {
        self.0.kill_webhook();
        self.0.start_webhook();
    }
}

impl Cluster {
    /// Restarts the webhook with another kubeconfig, until the returned guard is dropped.
    fn with_webhook_of(&self, kubeconfig: &Path) -> OtherWebhook {
        self.kill_webhook();
        self.start_webhook_with(kubeconfig);
        OtherWebhook(self.0.as_static())
    }

    /// Waits until the webhook is ready, restarting it if a failed test left it stopped.
    fn ready(&self) {
        if self.webhook_health("/readyz").is_none() && self.plane.processes().exited("webhook").is_some() {
            self.start_webhook();
        }
        eventually("the webhook is ready", || (self.webhook_health("/readyz")?.0 == 200).then_some(()));
        self.wait_until_asked();
    }

    fn list(&self, plural: &str) -> Vec<Value> {
        let text = self.kubectl(&["get", plural, "-A", "-o", "json"]).success();
        serde_json::from_str::<Value>(&text).unwrap()["items"].as_array().unwrap().clone()
    }

    /// Deletes all objects of a resource. Removes their finalizers first, because no controller is running. Retries, because
    /// the webhook may reject a deletion while its cache is stale.
    fn empty(&self, plural: &str) {
        eventually(&format!("no {plural}"), || {
            let objects = self.list(plural);
            for object in &objects {
                let name = object["metadata"]["name"].as_str().unwrap();
                let namespace = object["metadata"]["namespace"].as_str().unwrap_or("default");
                let patch = r#"{"metadata": {"finalizers": null}}"#;
                self.kubectl(&["-n", namespace, "patch", plural, name, "--type=merge", "-p", patch]);
                self.kubectl(&["-n", namespace, "delete", plural, name, "--wait=false"]);
            }
            objects.is_empty().then_some(())
        });
    }

    /// Runs `kubectl create` for an object.
    #[track_caller]
    fn create(&self, object: &Value) -> Output {
        self.kubectl_with_input(&["create", "-f", "-"], &object.to_string())
    }

    /// Creates an object as a server-side dry run.
    #[track_caller]
    fn rehearse(&self, object: &Value) -> Output {
        self.kubectl_with_input(&["create", "--dry-run=server", "-f", "-"], &object.to_string())
    }

    /// Creates an object and returns its UID.
    #[track_caller]
    fn created(&self, object: &Value) -> String {
        let arguments = ["create", "-f", "-", "-o", "jsonpath={.metadata.uid}"];
        self.kubectl_with_input(&arguments, &object.to_string()).success()
    }

    /// Applies a JSON merge patch to an object. `more` holds extra kubectl arguments.
    fn patch(&self, object: &Value, patch: &Value, more: &[&str]) -> Output {
        let (plural, namespace, name) = address(object);
        let patch = patch.to_string();
        let arguments = ["-n", &namespace, "patch", &plural, &name, "--type=merge", "-p", &patch];
        self.kubectl(&[&arguments[..], more].concat())
    }

    /// Writes the status, as a controller or a restored backup would.
    #[track_caller]
    fn set_status(&self, object: &Value, status: &Value) {
        self.patch(object, &json!({"status": status}), &["--subresource=status"]).success();
    }

    /// The admission requests for one object in the webhook's log, as strings such as "create allowed".
    fn reviews(&self, kind: &str, name: &str) -> Vec<String> {
        self.logged_reviews(name)
            .iter()
            .filter(|line| line["kind"] == kind)
            .map(|line| {
                format!("{} {}", line["operation"].as_str().unwrap(), line["verdict"].as_str().unwrap())
            })
            .collect()
    }
}

/// Repeats `attempt` until it fails, and returns its stderr. Early attempts may succeed while the webhook's caches lag.
#[track_caller]
fn refused(what: &str, mut attempt: impl FnMut() -> Output) -> String {
    eventually(&format!("{what} is refused"), || {
        let output = attempt();
        (!output.is_success()).then_some(output.stderr)
    })
}

/// The object's resource name (the plural), namespace and name, for use as kubectl arguments.
fn address(object: &Value) -> (String, String, String) {
    let plural = format!("{}s", object["kind"].as_str().unwrap().to_lowercase());
    let namespace = object["metadata"]["namespace"].as_str().unwrap_or("default");
    (plural, namespace.to_owned(), object["metadata"]["name"].as_str().unwrap().to_owned())
}

fn object(kind: &str, metadata: &Value, spec: &Value) -> Value {
    json!({"apiVersion": format!("{GROUP}/v1alpha1"), "kind": kind, "metadata": metadata, "spec": spec})
}

fn instance(name: &str) -> Value {
    let endpoint = json!({"host": "db.example.com", "hostaddr": "192.0.2.1"});
    let spec = json!({"endpoint": endpoint, "adminCredentialRef": {"name": "admin"}});
    object("PostgreSQLInstance", &json!({"name": name}), &spec)
}

fn database(name: &str, instance: &str, database: &str, role: &str) -> Value {
    let spec = json!({
        "instanceRef": {"name": instance}, "database": database, "loginRole": role, "source": "Provision",
    });
    object("PostgreSQLDatabase", &json!({"name": name}), &spec)
}

fn tenant(namespace: &str, name: &str, spec: &Value) -> Value {
    object("PostgreSQLTenant", &json!({"name": name, "namespace": namespace}), spec)
}

fn dynamic(namespace: &str, name: &str, instance: &str) -> Value {
    tenant(namespace, name, &json!({"provision": {"instanceRef": {"name": instance}}}))
}

fn existing(namespace: &str, name: &str, database: &str) -> Value {
    tenant(namespace, name, &json!({"databaseRef": {"name": database}}))
}

/// Builds a value for a Database's `spec.tenantRef` that points to `tenant`.
fn tenant_ref(tenant: &Value, uid: &str) -> Value {
    let metadata = &tenant["metadata"];
    json!({"namespace": metadata["namespace"], "name": metadata["name"], "uid": uid})
}

/// The message that kubectl prints when `object` is rejected with these field errors.
fn invalid(object: &Value, lines: &[&str]) -> String {
    let (kind, name) = (object["kind"].as_str().unwrap(), object["metadata"]["name"].as_str().unwrap());
    match lines {
        [line] => format!("The {kind} \"{name}\" is invalid: {line}\n"),
        lines => {
            let lines: Vec<String> = lines.iter().map(|line| format!("* {line}")).collect();
            format!("The {kind} \"{name}\" is invalid: \n{}\n", lines.join("\n"))
        }
    }
}

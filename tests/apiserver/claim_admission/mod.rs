//! Tests of the admission rules that compare Tenants and Databases ("claims") with other objects in the cluster. They use a
//! real API server, the real webhook binary and the production manifests.

mod bindings;
mod caches;
mod deletions;
mod duplicates;
mod hand_back;
mod nightly;
mod protocol;

use std::ops::Deref;
use std::path::Path;

use covenant::controlplane::Output;
use harness::installation::Installation;
use harness::{Finished as _, eventually};
use serde_json::{Value, json};

const GROUP: &str = "database.ayatori.ddupan.top";

/// Takes a cluster with a running webhook, and waits until the webhook's caches are filled.
fn start() -> WebhookCluster {
    let covenant = WebhookCluster(Installation::new());
    covenant.ready();
    covenant
}

/// An [`Installation`] with the steps that these tests share.
struct WebhookCluster(Installation);

impl Deref for WebhookCluster {
    type Target = Installation;

    fn deref(&self) -> &Installation {
        &self.0
    }
}

impl WebhookCluster {
    fn restart_webhook_with(&self, kubeconfig: &Path) {
        self.kill_webhook();
        self.start_webhook_with(kubeconfig);
    }

    /// Waits until the webhook is ready, restarting it if the test has stopped it.
    fn ready(&self) {
        if self.cluster.processes().exited("webhook").is_some() {
            self.start_webhook();
        }
        eventually("the webhook is ready", || (self.webhook_health("/readyz")?.code == 200).then_some(()));
        self.wait_until_asked();
    }

    fn list(&self, plural: &str) -> Vec<Value> {
        self.cluster.list(plural, "")
    }

    /// Runs `kubectl create` for an object.
    #[track_caller]
    fn create(&self, object: &Value) -> Output {
        self.cluster.kubectl_with_input(&["create", "-f", "-"], &object.to_string())
    }

    /// Creates an object as a server-side dry run.
    #[track_caller]
    fn dry_run(&self, object: &Value) -> Output {
        self.cluster.kubectl_with_input(&["create", "--dry-run=server", "-f", "-"], &object.to_string())
    }

    /// Creates an object and returns its UID.
    #[track_caller]
    fn created(&self, object: &Value) -> String {
        self.cluster.create(object)["metadata"]["uid"].as_str().unwrap().to_owned()
    }

    /// Applies a JSON merge patch to an object. `more` holds extra kubectl arguments.
    fn patch(&self, object: &Value, patch: &Value, more: &[&str]) -> Output {
        let (plural, namespace, name) = address(object);
        let patch = patch.to_string();
        let arguments = ["-n", &namespace, "patch", &plural, &name, "--type=merge", "-p", &patch];
        self.cluster.kubectl(&[&arguments[..], more].concat())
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

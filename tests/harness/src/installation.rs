//! A cluster with a running webhook, whose certificate is in files.

use std::path::Path;

use covenant::controlplane::Signal;
use covenant::pki::{Authority, LeafRequest};
use serde_json::{Value, json};

use crate::environment::Command;
use crate::health::{Response, ask, free_port};
use crate::{Cluster, ClusterGuard, binary, repository, wait_until_or};

/// The DNS name that the API server expects in the webhook's certificate.
pub const SERVICE_NAME: &str = "covenant-webhook.covenant-system.svc";

/// A control plane with Covenant's manifests applied and its webhook running.
pub struct Installation {
    pub cluster: ClusterGuard,
    /// The webhook's HTTPS port.
    pub port: u16,
    pub health_port: u16,
    /// The CA that signed the webhook's certificate, as PEM.
    pub bundle: String,
}

/// Returns the absolute path of `manifests/<path>`.
pub fn shipped(path: &str) -> String {
    repository().join("manifests").join(path).display().to_string()
}

/// Writes the webhook's certificate and key into `folder`, and returns the CA certificate as PEM.
fn make_certificate(folder: &Path) -> String {
    let now = covenant::process::clock::now();
    let hour = jiff::SignedDuration::from_hours(1);
    let authority = Authority::new("test-ca", now - hour, now + hour * 12).unwrap();
    let request = LeafRequest::serving("webhook", now - hour, now + hour * 12).dns_name(SERVICE_NAME);
    let pair = authority.issue(request).unwrap();
    std::fs::write(folder.join("webhook.crt"), &pair.cert_pem).unwrap();
    std::fs::write(folder.join("webhook.key"), pair.key_pem.pem()).unwrap();
    authority.cert_pem()
}

/// Points the webhook's Service to this host, where the webhook runs as a process.
pub fn serve_locally(cluster: &Cluster) {
    cluster.apply(&json!({"apiVersion": "v1", "kind": "Service",
        "metadata": {"namespace": "covenant-system", "name": "covenant-webhook"},
        "spec": {"type": "ExternalName", "externalName": "localhost"}}));
}

/// Waits until the API server can call the webhook, by submitting an invalid contract until the webhook rejects it.
pub fn wait_for_webhook(cluster: &Cluster) {
    let text = std::fs::read_to_string(shipped("samples/refused/contract-five-faults.yaml")).unwrap();
    let invalid: Value = serde_saphyr::from_str(&text).unwrap();
    let answer = || cluster.dry_run(&invalid).body["message"].to_string();
    // Look for the webhook's message, because the request also fails if the API server cannot reach the webhook.
    wait_until_or("the webhook answers", || answer().contains("spec.requiredKeys[0].envName"), answer);
}

fn register(cluster: &Cluster, policy: &str, port: u16, authority: &str) {
    let text = std::fs::read_to_string(shipped("webhook/validating-webhook-configuration.yaml")).unwrap();
    let mut configuration: Value = serde_saphyr::from_str(&text).unwrap();
    let bundle = base64::Engine::encode(&base64::engine::general_purpose::STANDARD, authority);
    for entry in configuration["webhooks"].as_array_mut().unwrap() {
        entry["clientConfig"]["service"]["port"] = json!(port);
        entry["clientConfig"]["caBundle"] = json!(bundle);
        if entry["rules"][0]["operations"] != json!(["DELETE"]) {
            entry["failurePolicy"] = json!(policy);
        }
    }
    cluster.apply(&configuration);
}

fn spawn_webhook(cluster: &Cluster, port: u16, health_port: u16, kubeconfig: &Path, flags: &[&str]) {
    let folder = cluster.folder();
    let mut webhook = Command::new(binary("covenant-webhook"));
    webhook.args([
        format!("--kubeconfig={}", kubeconfig.display()),
        format!("--listen=127.0.0.1:{port}"),
        format!("--metrics-listen=127.0.0.1:{health_port}"),
        format!("--tls-cert-file={}", folder.join("webhook.crt").display()),
        format!("--tls-key-file={}", folder.join("webhook.key").display()),
        "--drain-delay=0s".to_owned(),
        // Log at debug level, because tests read each review's outcome from the log.
        "--log-level=debug".to_owned(),
    ]);
    webhook.args(flags);
    cluster.processes().start("webhook", webhook).unwrap();
}

/// Registers and starts the webhook in a cluster that the test already has, and waits until it answers.
pub fn add_webhook(cluster: &Cluster) {
    add_webhook_with(cluster, &cluster.kubeconfig_of("covenant-system", "covenant-webhook"));
}

/// Like [`add_webhook`], with this kubeconfig.
pub fn add_webhook_with(cluster: &Cluster, kubeconfig: &Path) {
    let port = free_port();
    let bundle = make_certificate(cluster.folder());
    serve_locally(cluster);
    register(cluster, "Fail", port, &bundle);
    spawn_webhook(cluster, port, free_port(), kubeconfig, &[]);
    wait_for_webhook(cluster);
}

impl Installation {
    /// Takes a cluster from the pool, and starts the webhook in it.
    pub fn new() -> Self {
        Self::on(ClusterGuard::take())
    }

    /// Registers and starts the webhook, and waits until it rejects invalid objects.
    pub fn on(cluster: ClusterGuard) -> Self {
        let (port, health_port) = (free_port(), free_port());
        let bundle = make_certificate(cluster.folder());
        let installation = Self { cluster, port, health_port, bundle };
        serve_locally(&installation.cluster);
        installation.configure("Ignore", installation.port, &installation.bundle);
        installation.start_webhook();
        installation.wait_until_asked();
        installation
    }

    /// Applies the shipped webhook configuration with the given port and CA (PEM). `policy` is the `failurePolicy` for
    /// CREATE and UPDATE; DELETE keeps `Ignore`, as in production. The API server takes a moment to pick up the change.
    pub fn configure(&self, policy: &str, port: u16, authority: &str) {
        register(&self.cluster, policy, port, authority);
    }

    /// Like [`configure`](Self::configure), with the port and CA of this installation's webhook.
    pub fn configure_own(&self, policy: &str) {
        self.configure(policy, self.port, &self.bundle);
    }

    /// Starts the webhook as in production: as a separate process, under its own service account.
    pub fn start_webhook(&self) {
        let kubeconfig = self.cluster.kubeconfig_of("covenant-system", "covenant-webhook");
        self.start_webhook_with(&kubeconfig);
    }

    /// Starts the webhook with the given kubeconfig.
    pub fn start_webhook_with(&self, kubeconfig: &Path) {
        self.start_webhook_as(kubeconfig, &[]);
    }

    /// Starts the webhook with the given kubeconfig and extra flags.
    pub fn start_webhook_as(&self, kubeconfig: &Path, flags: &[&str]) {
        spawn_webhook(&self.cluster, self.port, self.health_port, kubeconfig, flags);
    }

    /// Kills the webhook with SIGKILL, and waits for it to exit.
    pub fn kill_webhook(&self) {
        self.cluster.processes().signal("webhook", Signal::KILL);
        self.cluster.processes().wait("webhook", crate::PATIENCE).unwrap();
    }

    pub fn wait_until_asked(&self) {
        wait_for_webhook(&self.cluster);
    }

    /// Applies an object as the administrator.
    pub fn apply(&self, object: &Value) -> Value {
        self.cluster.apply(object)
    }

    pub fn namespace(&self, name: &str) -> String {
        self.cluster.create_namespace(name)
    }

    /// Sends a GET to the webhook's health port. Returns the status and body, or `None` if nothing is listening.
    pub fn webhook_health(&self, path: &str) -> Option<Response> {
        ask(self.health_port, path)
    }

    /// Returns the webhook's log entries for reviews of objects called `name`. An entry may be written after the response is
    /// sent, so callers should poll.
    pub fn logged_reviews(&self, name: &str) -> Vec<Value> {
        let log = self.webhook_log();
        let lines = log.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        lines.filter(|line| line["message"] == "review" && line["name"] == name).collect()
    }

    /// Returns everything that the webhook has logged so far.
    pub fn webhook_log(&self) -> String {
        std::fs::read_to_string(self.cluster.processes().log_file("webhook")).unwrap()
    }
}

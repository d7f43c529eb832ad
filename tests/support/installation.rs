//! A separate control plane with the shipped manifests and a webhook process under its service account. Other tests share a
//! control plane without the webhook, so that it cannot block them.

use std::path::Path;
use std::process::Command;
use std::sync::OnceLock;
use std::time::Duration;

use covenant::cli::demo;
use covenant::controlplane::{ControlPlane, Output, Signal};
use covenant::pki::{Authority, LeafRequest};
use serde_json::{Value, json};

use crate::support::health::{ask, free_port};
use crate::support::{Finished as _, eventually, start_control_plane, wait_for_definitions};

/// The name that API servers call the webhook by.
pub const SERVICE_NAME: &str = "covenant-webhook.covenant-system.svc";

/// The control plane with Covenant in it.
pub struct Installation {
    pub plane: ControlPlane,
    /// Where the webhook listens.
    pub port: u16,
    health_port: u16,
    /// The CA of the webhook's certificate, PEM.
    pub bundle: String,
}

/// Shared by all tests of this process.
pub fn installation() -> &'static Installation {
    static SHARED: OnceLock<Installation> = OnceLock::new();
    SHARED.get_or_init(Installation::new)
}

/// A file of `manifests/`.
pub fn shipped(path: &str) -> String {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("manifests").join(path).display().to_string()
}

/// Writes the webhook's certificate and key into `folder` and returns the CA, PEM.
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

impl Installation {
    /// Starts an installation for the caller alone.
    pub fn new() -> Self {
        Self::on(start_control_plane().expect("a control plane"))
    }

    /// Installs into a control plane that the caller has started.
    pub fn on(plane: ControlPlane) -> Self {
        let (port, health_port) = (free_port(), free_port());
        let bundle = make_certificate(plane.folder());
        let installation = Self { plane, port, health_port, bundle };
        demo::install(&installation.plane, port).expect("what is shipped is installed");
        wait_for_definitions(&installation.plane);
        installation.configure("Ignore", installation.port, &installation.bundle);
        installation.start_webhook();
        installation.wait_until_asked();
        installation
    }

    /// Applies the shipped configuration with this failurePolicy for CREATE and UPDATE, this port and this CA (PEM). DELETE
    /// stays at Ignore, as in production. The API server picks it up a moment later.
    pub fn configure(&self, policy: &str, port: u16, authority: &str) {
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
        self.apply(&configuration);
    }

    /// The same with the webhook's own endpoint.
    pub fn configure_own(&self, policy: &str) {
        self.configure(policy, self.port, &self.bundle);
    }

    /// Starts the webhook as it runs in production: its own process, its own service account.
    pub fn start_webhook(&self) {
        let kubeconfig =
            self.plane.kubeconfig_for_service_account("covenant-system", "covenant-webhook").unwrap();
        self.start_webhook_with(&kubeconfig);
    }

    /// Starts the webhook with another kubeconfig.
    pub fn start_webhook_with(&self, kubeconfig: &Path) {
        self.start_webhook_as(kubeconfig, &[]);
    }

    /// Starts the webhook with another kubeconfig and further flags.
    pub fn start_webhook_as(&self, kubeconfig: &Path, flags: &[&str]) {
        let folder = self.plane.folder();
        let mut webhook = Command::new(env!("CARGO_BIN_EXE_covenant-webhook"));
        webhook.args([
            format!("--kubeconfig={}", kubeconfig.display()),
            format!("--listen=127.0.0.1:{}", self.port),
            format!("--metrics-listen=127.0.0.1:{}", self.health_port),
            format!("--tls-cert-file={}", folder.join("webhook.crt").display()),
            format!("--tls-key-file={}", folder.join("webhook.key").display()),
            "--drain-delay=0s".to_owned(),
            // Tests read each review's outcome from the log.
            "--log-level=debug".to_owned(),
        ]);
        webhook.args(flags);
        self.plane.processes().start("webhook", webhook).unwrap();
    }

    /// Ends the webhook at once.
    pub fn kill_webhook(&self) {
        self.plane.processes().signal("webhook", Signal::KILL);
        self.plane.processes().wait("webhook", Duration::from_secs(10)).unwrap();
    }

    /// Waits until an invalid object is refused. Until the webhook answers, failurePolicy Ignore lets it pass.
    pub fn wait_until_asked(&self) {
        let faulty = shipped("samples/refused/contract-five-faults.yaml");
        eventually("the webhook is asked", || {
            let output = self.kubectl(&["create", "--dry-run=server", "-f", &faulty]);
            // Check the message, because the webhook call itself may have failed.
            output.stderr.contains("spec.requiredKeys[0].envName").then_some(())
        });
    }

    pub fn kubectl(&self, arguments: &[&str]) -> Output {
        self.plane.kubectl(arguments, None).expect("kubectl runs")
    }

    pub fn kubectl_with_input(&self, arguments: &[&str], input: &str) -> Output {
        self.plane.kubectl(arguments, Some(input)).expect("kubectl runs")
    }

    /// Applies an object as the administrator.
    pub fn apply(&self, object: &Value) -> String {
        self.kubectl_with_input(&["apply", "--server-side", "-f", "-"], &object.to_string()).success()
    }

    pub fn namespace(&self, name: &str) -> String {
        self.kubectl(&["create", "namespace", name]).success();
        name.to_owned()
    }

    /// What the webhook's health listener answers; None while nobody listens.
    pub fn webhook_health(&self, path: &str) -> Option<(u16, String)> {
        ask(self.health_port, path)
    }

    /// The lines that the webhook has logged about objects of this name. A line may come later than the answer.
    pub fn logged_reviews(&self, name: &str) -> Vec<Value> {
        let log = self.webhook_log();
        let lines = log.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        lines.filter(|line| line["message"] == "review" && line["name"] == name).collect()
    }

    /// The log of the webhook's process.
    pub fn webhook_log(&self) -> String {
        std::fs::read_to_string(self.plane.processes().log_file("webhook")).unwrap()
    }
}

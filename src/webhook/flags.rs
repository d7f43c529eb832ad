//! The command-line flags of `covenant-webhook`.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use http::Uri;
use kube::Client;

use super::certificates::Source;
use super::config::{Limits, Timeouts};
use super::spans;
use crate::api::names;
use crate::cluster::client;
use crate::format;
use crate::process::exit::StartError;
use crate::process::flags::{SharedFlags, duration_between, socket_address};

/// Covenant's admission webhook.
#[derive(Debug, clap::Parser)]
#[command(name = "covenant-webhook", version)]
pub struct Arguments {
    #[command(flatten)]
    pub(super) shared: SharedFlags,

    /// Address and port on which to serve admission requests over TLS. Without an address, all IPv4 and IPv6 addresses.
    #[arg(long, env = "COVENANT_LISTEN", value_name = "ADDRESS:PORT", default_value = ":8443", value_parser = socket_address)]
    pub(super) listen: SocketAddr,

    /// PEM file with the serving certificate and its chain. It is reloaded when it changes.
    #[arg(long, env = "COVENANT_TLS_CERT_FILE", value_name = "FILE")]
    tls_cert_file: Option<PathBuf>,

    /// PEM file with the serving certificate's private key. It is reloaded when it changes.
    #[arg(long, env = "COVENANT_TLS_KEY_FILE", value_name = "FILE")]
    tls_key_file: Option<PathBuf>,

    /// Secret with the serving certificate in tls.crt and its key in tls.key, read from the API server. Use it instead of
    /// --tls-cert-file and --tls-key-file.
    #[arg(long, env = "COVENANT_TLS_SECRET", value_name = "NAMESPACE/NAME", value_parser = secret_name)]
    tls_secret: Option<SecretName>,

    /// PEM file with the CAs that client certificates must be signed by. It is reloaded when it changes. If unset, clients
    /// are not authenticated.
    #[arg(long, env = "COVENANT_CLIENT_CA_FILE", value_name = "FILE")]
    pub(super) client_ca_file: Option<PathBuf>,

    /// Base URL of an OpenTelemetry collector that accepts OTLP over HTTP, such as http://localhost:4318. The webhook sends
    /// it a span for each review whose trace is sampled. If unset, no spans are sent.
    #[arg(long, env = "COVENANT_OTLP_ENDPOINT", value_name = "URL", value_parser = spans::endpoint)]
    pub(super) otlp_endpoint: Option<Uri>,

    /// Maximum size of an admission review's body, in bytes.
    #[arg(long, env = "COVENANT_MAX_BODY_BYTES", value_name = "BYTES", default_value_t = Limits::default().body_bytes as u64, value_parser = clap::value_parser!(u64).range(64 * 1024..=64 * 1024 * 1024))]
    max_body_bytes: u64,

    /// Maximum number of admission reviews evaluated at the same time.
    #[arg(long, env = "COVENANT_MAX_CONCURRENT_REVIEWS", value_name = "COUNT", default_value_t = Limits::default().concurrent_reviews as u64, value_parser = clap::value_parser!(u64).range(1..=1024))]
    max_concurrent_reviews: u64,

    /// Maximum number of admission reviews waiting in the queue. Further reviews get HTTP 429, and the API server retries
    /// them.
    #[arg(long, env = "COVENANT_MAX_QUEUED_REVIEWS", value_name = "COUNT", default_value_t = Limits::default().queued_reviews as u64, value_parser = clap::value_parser!(u64).range(0..=100_000))]
    max_queued_reviews: u64,

    /// Maximum total body size of all queued and running admission reviews, in bytes.
    #[arg(long, env = "COVENANT_MAX_QUEUED_BYTES", value_name = "BYTES", default_value_t = Limits::default().queued_bytes as u64, value_parser = clap::value_parser!(u64).range(64 * 1024..=1 << 32))]
    max_queued_bytes: u64,

    /// Maximum number of open connections.
    #[arg(long, env = "COVENANT_MAX_CONNECTIONS", value_name = "COUNT", default_value_t = Limits::default().connections as u64, value_parser = clap::value_parser!(u64).range(1..=100_000))]
    max_connections: u64,

    /// How long to keep accepting new requests after the shutdown signal.
    #[arg(long, env = "COVENANT_DRAIN_DELAY", value_name = "DURATION", default_value = "15s", value_parser = duration_between("0s", "10m"))]
    pub(super) drain_delay: Duration,

    /// How long in-flight requests may take to finish after the drain delay.
    #[arg(long, env = "COVENANT_DRAIN_TIMEOUT", value_name = "DURATION", default_value = "30s", value_parser = duration_between("1s", "10m"))]
    drain_timeout: Duration,
}

/// The parsed value of `--tls-secret`.
#[derive(Clone, Debug, PartialEq, Eq)]
struct SecretName {
    namespace: String,
    name: String,
}

fn secret_name(text: &str) -> Result<SecretName, String> {
    let parts = text
        .split_once('/')
        .filter(|(namespace, name)| format::is_dns_label(namespace) && format::is_dns_subdomain(name));
    let (namespace, name) =
        parts.ok_or("must be NAMESPACE/NAME, such as covenant-system/covenant-webhook-tls")?;
    Ok(SecretName { namespace: namespace.to_owned(), name: name.to_owned() })
}

impl Arguments {
    /// Determines where to load the serving certificate from. Fails unless the flags give either both files or a Secret.
    pub(super) async fn source(&self) -> Result<Source, StartError> {
        let what = match (&self.tls_cert_file, &self.tls_key_file, &self.tls_secret) {
            (Some(certificate), Some(key), None) => {
                return Ok(Source::Files { certificate: certificate.clone(), key: key.clone() });
            }
            (None, None, Some(SecretName { namespace, name })) => {
                let client = self.connect().await?;
                let namespace = namespace.clone();
                let name = name.clone();
                return Ok(Source::Secret { client, namespace, name });
            }
            (_, _, Some(_)) => "--tls-secret together with --tls-cert-file or --tls-key-file",
            (Some(_), None, None) => "--tls-cert-file without --tls-key-file",
            (None, Some(_), None) => "--tls-key-file without --tls-cert-file",
            (None, None, None) => "no certificate",
        };
        Err(StartError::configuration(
            what,
            "give either --tls-cert-file and --tls-key-file, or --tls-secret NAMESPACE/NAME",
        ))
    }

    pub(super) async fn connect(&self) -> Result<Client, StartError> {
        client::connect(self.shared.kubeconfig.as_deref(), names::WEBHOOK).await
    }

    pub(super) fn limits(&self) -> Limits {
        let size = |value: u64| usize::try_from(value).unwrap_or(usize::MAX);
        Limits {
            body_bytes: size(self.max_body_bytes),
            concurrent_reviews: size(self.max_concurrent_reviews),
            queued_reviews: size(self.max_queued_reviews),
            queued_bytes: size(self.max_queued_bytes),
            connections: size(self.max_connections),
        }
    }

    pub(super) fn timeouts(&self) -> Timeouts {
        Timeouts { drain_delay: self.drain_delay, drain_timeout: self.drain_timeout, ..Timeouts::default() }
    }
}

//! The flags of the webhook.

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

    /// Address and port of the admission endpoint, TLS.
    #[arg(long, env = "COVENANT_LISTEN", value_name = "ADDRESS:PORT", default_value = "0.0.0.0:8443", value_parser = socket_address)]
    pub(super) listen: SocketAddr,

    /// PEM file of the serving certificate with its chain; read again when it changes.
    #[arg(long, env = "COVENANT_TLS_CERT_FILE", value_name = "FILE")]
    tls_cert_file: Option<PathBuf>,

    /// PEM file of the certificate's private key; read again when it changes.
    #[arg(long, env = "COVENANT_TLS_KEY_FILE", value_name = "FILE")]
    tls_key_file: Option<PathBuf>,

    /// Secret that holds certificate and key as tls.crt and tls.key, instead of the two files; read through the API.
    #[arg(long, env = "COVENANT_TLS_SECRET", value_name = "NAMESPACE/NAME", value_parser = secret_name)]
    tls_secret: Option<SecretName>,

    /// PEM file of the CAs that must have signed a client's certificate; read again when it changes. None given: clients
    /// are not authenticated.
    #[arg(long, env = "COVENANT_CLIENT_CA_FILE", value_name = "FILE")]
    pub(super) client_ca_file: Option<PathBuf>,

    /// Base address of an OpenTelemetry collector that takes OTLP over HTTP, such as http://localhost:4318, for the spans of
    /// reviews whose trace is sampled. None given: no spans.
    #[arg(long, env = "COVENANT_OTLP_ENDPOINT", value_name = "URL", value_parser = spans::endpoint)]
    pub(super) otlp_endpoint: Option<Uri>,

    /// Largest body of a review, in bytes.
    #[arg(long, env = "COVENANT_MAX_BODY_BYTES", value_name = "BYTES", default_value_t = Limits::default().body_bytes as u64, value_parser = clap::value_parser!(u64).range(64 * 1024..=64 * 1024 * 1024))]
    max_body_bytes: u64,

    /// How many reviews are evaluated at once.
    #[arg(long, env = "COVENANT_MAX_CONCURRENT_REVIEWS", value_name = "COUNT", default_value_t = Limits::default().concurrent_reviews as u64, value_parser = clap::value_parser!(u64).range(1..=1024))]
    max_concurrent_reviews: u64,

    /// How many reviews may be queued; further ones get HTTP 429, and the API server retries them.
    #[arg(long, env = "COVENANT_MAX_QUEUED_REVIEWS", value_name = "COUNT", default_value_t = Limits::default().queued_reviews as u64, value_parser = clap::value_parser!(u64).range(0..=100_000))]
    max_queued_reviews: u64,

    /// How many bytes the bodies of all in-flight reviews may hold together.
    #[arg(long, env = "COVENANT_MAX_QUEUED_BYTES", value_name = "BYTES", default_value_t = Limits::default().queued_bytes as u64, value_parser = clap::value_parser!(u64).range(64 * 1024..=1 << 32))]
    max_queued_bytes: u64,

    /// How many connections may be open at once.
    #[arg(long, env = "COVENANT_MAX_CONNECTIONS", value_name = "COUNT", default_value_t = Limits::default().connections as u64, value_parser = clap::value_parser!(u64).range(1..=100_000))]
    max_connections: u64,

    /// How long new requests are still served after the signal to stop.
    #[arg(long, env = "COVENANT_DRAIN_DELAY", value_name = "DURATION", default_value = "15s", value_parser = duration_between("0s", "10m"))]
    pub(super) drain_delay: Duration,

    /// How long in-flight requests may take to finish after the drain delay.
    #[arg(long, env = "COVENANT_DRAIN_TIMEOUT", value_name = "DURATION", default_value = "30s", value_parser = duration_between("1s", "10m"))]
    drain_timeout: Duration,
}

/// What `--tls-secret` names.
#[derive(Clone, Debug, PartialEq, Eq)]
struct SecretName {
    namespace: String,
    name: String,
}

fn secret_name(text: &str) -> Result<SecretName, String> {
    let parts = text.split_once('/').filter(|(namespace, name)| {
        format::dns_label(namespace).is_empty() && format::dns_subdomain(name).is_empty()
    });
    let (namespace, name) =
        parts.ok_or("must be NAMESPACE/NAME, such as covenant-system/covenant-webhook-tls")?;
    Ok(SecretName { namespace: namespace.to_owned(), name: name.to_owned() })
}

impl Arguments {
    /// The one source of the certificate.
    pub(super) async fn source(&self) -> Result<Source, StartError> {
        let what = match (&self.tls_cert_file, &self.tls_key_file, &self.tls_secret) {
            (Some(certificate), Some(key), None) => {
                return Ok(Source::Files { certificate: certificate.clone(), key: key.clone() });
            }
            (None, None, Some(SecretName { namespace, name })) => {
                let (client, namespace, name) = (self.connect().await?, namespace.clone(), name.clone());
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

//! A TLS client that reports the server's certificate and whether the connection was accepted.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use covenant::pki::{Authority, LeafRequest, Pair};
use jiff::SignedDuration;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::time_provider::TimeProvider;
use rustls::{ClientConfig, RootCertStore};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

/// The DNS name that the API server expects in the webhook's certificate.
pub const SERVICE_NAME: &str = "covenant-webhook.covenant-system.svc";

/// Creates a CA that is valid from one hour ago until one hour from now.
pub fn authority() -> Authority {
    let now = covenant::process::clock::now();
    let hour = SignedDuration::from_hours(1);
    Authority::new("test-authority", now - hour, now + hour).unwrap()
}

/// A request for a server certificate. `from` and `to` give its validity period in minutes relative to now.
pub fn leaf(from: i64, to: i64) -> LeafRequest {
    let now = covenant::process::clock::now();
    let minutes = SignedDuration::from_mins;
    LeafRequest::serving("webhook", now + minutes(from), now + minutes(to))
}

/// Issues a valid certificate for the webhook's Service.
pub fn good(authority: &Authority) -> Pair {
    authority.issue(leaf(-30, 30).dns_name(SERVICE_NAME)).unwrap()
}

pub fn der(pem: &str) -> CertificateDer<'static> {
    CertificateDer::from_pem_slice(pem.as_bytes()).unwrap()
}

/// Sends an HTTPS request, trusting the CAs in `bundle` and presenting the certificate `client` if given. Returns the
/// server's certificate, or the error.
pub async fn connect(
    port: u16,
    bundle: &str,
    client: Option<&Pair>,
) -> Result<CertificateDer<'static>, String> {
    let config = config(bundle, client, Duration::ZERO);
    exchange_within(port, config).await
}

/// Like [`connect`], with the client's clock set back by `behind`.
pub async fn connect_behind(
    port: u16,
    bundle: &str,
    behind: Duration,
) -> Result<CertificateDer<'static>, String> {
    exchange_within(port, config(bundle, None, behind)).await
}

async fn exchange_within(port: u16, config: ClientConfig) -> Result<CertificateDer<'static>, String> {
    match tokio::time::timeout(Duration::from_secs(20), exchange(port, config)).await {
        Ok(result) => result.map_err(|error| error.to_string()),
        Err(_) => Err("no answer".to_owned()),
    }
}

/// A rustls clock that lags behind the real time by this duration.
#[derive(Debug)]
struct Behind(Duration);

impl TimeProvider for Behind {
    fn current_time(&self) -> Option<UnixTime> {
        let now = Duration::from_secs(UnixTime::now().as_secs());
        Some(UnixTime::since_unix_epoch(now.saturating_sub(self.0)))
    }
}

fn config(bundle: &str, client: Option<&Pair>, behind: Duration) -> ClientConfig {
    let mut roots = RootCertStore::empty();
    for certificate in CertificateDer::pem_slice_iter(bundle.as_bytes()) {
        roots.add(certificate.unwrap()).unwrap();
    }
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let config = ClientConfig::builder_with_details(provider, Arc::new(Behind(behind)))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots);
    match client {
        None => config.with_no_client_auth(),
        Some(pair) => {
            let key = PrivateKeyDer::from_pem_slice(pair.key_pem.pem().as_bytes()).unwrap();
            config.with_client_auth_cert(vec![der(&pair.cert_pem)], key).unwrap()
        }
    }
}

async fn exchange(port: u16, config: ClientConfig) -> std::io::Result<CertificateDer<'static>> {
    let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
    let name = ServerName::try_from(SERVICE_NAME).unwrap();
    let mut stream = TlsConnector::from(Arc::new(config)).connect(name, stream).await?;
    // Send a request to find out whether the server accepted the client certificate. The handshake can succeed on the
    // client's side even if the server rejects it.
    stream.write_all(b"GET / HTTP/1.1\r\nHost: webhook\r\nConnection: close\r\n\r\n").await?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await?;
    if !answer.starts_with("HTTP/1.1 ") {
        return Err(std::io::Error::other(format!("an answer that is none: {answer:?}")));
    }
    let shown = stream.get_ref().1.peer_certificates().and_then(|chain| chain.first().cloned());
    shown.ok_or_else(|| std::io::Error::other("no certificate"))
}

//! An HTTP client that calls the webhook the way an API server does. It uses HTTP/1.1 keep-alive, never resumes a TLS
//! session, adds `?timeout=` to each POST, and validates each response.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::body::Bytes;
use harness::reviews::Template;
use http_body_util::{BodyExt as _, Full};
use hyper::client::conn::http1;
use hyper::{HeaderMap, Request, StatusCode};
use hyper_util::rt::TokioIo;
use rustls::ClientConfig;
use rustls::client::Resumption;
use rustls::pki_types::ServerName;
use serde_json::Value;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use crate::rig::{NAME, Rig};

/// The webhook's address and the CA to trust.
#[derive(Clone)]
pub(crate) struct Endpoint {
    pub(crate) address: SocketAddr,
    tls: Arc<ClientConfig>,
    path: &'static str,
}

/// The error message of a failed call, as printed in the results.
pub(crate) type Failure = String;

/// A complete HTTP response.
pub(crate) struct Answer {
    pub(crate) status: StatusCode,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Bytes,
}

impl Answer {
    /// Parses the body as an AdmissionReview and returns its `response` field. Fails if an API server would reject the body.
    pub(crate) fn review(&self, uid: &str) -> Result<Value, Failure> {
        if self.status != StatusCode::OK {
            return Err(format!("http {}", self.status.as_u16()));
        }
        let review: Value = serde_json::from_slice(&self.body).map_err(|_| "no JSON")?;
        if review["apiVersion"] != "admission.k8s.io/v1" || review["kind"] != "AdmissionReview" {
            return Err("no AdmissionReview v1".to_owned());
        }
        if review["response"]["uid"] != uid {
            return Err("another uid".to_owned());
        }
        Ok(review["response"].clone())
    }
}

impl Endpoint {
    pub(crate) fn new(rig: &Rig, address: SocketAddr) -> Self {
        Self { address, tls: Arc::new(tls(rig)), path: "/validate?timeout=5s" }
    }

    /// Returns a copy of this endpoint that posts to another URL path.
    pub(crate) fn at(&self, path: &'static str) -> Self {
        Self { path, ..self.clone() }
    }

    /// Opens a TLS connection to the webhook, without starting HTTP.
    pub(crate) async fn tls(&self) -> Result<TlsStream<TcpStream>, Failure> {
        let stream = TcpStream::connect(self.address).await.map_err(|error| format!("dial: {error}"))?;
        let _ = stream.set_nodelay(true);
        let name = ServerName::try_from(NAME).unwrap();
        TlsConnector::from(self.tls.clone())
            .connect(name, stream)
            .await
            .map_err(|error| format!("tls: {error}"))
    }

    /// Opens an HTTP/1.1 connection to the webhook.
    pub(crate) async fn connect(&self) -> Result<Connection, Failure> {
        let stream = self.tls().await?;
        let (sender, connection) =
            http1::handshake(TokioIo::new(stream)).await.map_err(|error| format!("h1: {error}"))?;
        tokio::spawn(connection);
        Ok(Connection { sender, host: NAME, path: self.path })
    }

    /// Sends one review on a new connection. Returns the response and the time taken, including the handshake.
    pub(crate) async fn once(&self, template: &Template) -> Result<(Value, Duration), Failure> {
        let begun = Instant::now();
        let mut connection = self.connect().await?;
        let response = connection.ask(template).await?;
        Ok((response, begun.elapsed()))
    }
}

fn tls(rig: &Rig) -> ClientConfig {
    let mut config =
        ClientConfig::builder_with_provider(rustls::crypto::aws_lc_rs::default_provider().into())
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(rig.roots())
            .with_no_client_auth();
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    config.resumption = Resumption::disabled();
    config
}

/// An HTTP keep-alive connection to the webhook.
pub(crate) struct Connection {
    sender: http1::SendRequest<Full<Bytes>>,
    host: &'static str,
    path: &'static str,
}

impl Connection {
    /// Posts `body` and reads the complete response.
    pub(crate) async fn post(&mut self, body: Bytes) -> Result<Answer, Failure> {
        self.post_with(&[], body).await
    }

    /// Like [`Self::post`], with further headers.
    pub(crate) async fn post_with(
        &mut self,
        headers: &[(&str, &str)],
        body: Bytes,
    ) -> Result<Answer, Failure> {
        let request = headers
            .iter()
            .fold(Request::post(self.path), |request, (name, value)| request.header(*name, *value))
            .header("host", self.host)
            .header("content-type", "application/json")
            .header("accept", "application/json, */*")
            .header("user-agent", "kube-apiserver-admission")
            .body(Full::new(body))
            .unwrap();
        self.sender.ready().await.map_err(|error| format!("closed: {error}"))?;
        let response =
            self.sender.send_request(request).await.map_err(|error| format!("sending: {error}"))?;
        let (parts, body) = response.into_parts();
        let body = body.collect().await.map_err(|error| format!("receiving: {error}"))?.to_bytes();
        Ok(Answer { status: parts.status, headers: parts.headers, body })
    }

    /// Sends an AdmissionReview built from `template`, and returns the `response` field of the reply.
    pub(crate) async fn ask(&mut self, template: &Template) -> Result<Value, Failure> {
        let (uid, body) = template.review();
        self.post(body).await?.review(&uid)
    }
}

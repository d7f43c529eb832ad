//! Calls an admission endpoint as an API server does: TLS without resumption, HTTP/1.1 keep-alive, POST with
//! `?timeout=`, and the same validation of each response.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::body::Bytes;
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

use crate::reviews::Template;
use crate::rig::{NAME, Rig};

/// The webhook's address and the CA to trust.
#[derive(Clone)]
pub(crate) struct Endpoint {
    pub(crate) address: SocketAddr,
    tls: Arc<ClientConfig>,
    path: &'static str,
}

/// Why a call failed, as shown in the results.
pub(crate) type Failure = String;

/// A complete HTTP response.
pub(crate) struct Answer {
    pub(crate) status: StatusCode,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Bytes,
}

impl Answer {
    /// The review's `response`, if an API server would accept it.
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

    /// The same webhook with another route.
    pub(crate) fn at(&self, path: &'static str) -> Self {
        Self { path, ..self.clone() }
    }

    /// A TLS connection.
    pub(crate) async fn tls(&self) -> Result<TlsStream<TcpStream>, Failure> {
        let stream = TcpStream::connect(self.address).await.map_err(|error| format!("dial: {error}"))?;
        let _ = stream.set_nodelay(true);
        let name = ServerName::try_from(NAME).unwrap();
        TlsConnector::from(self.tls.clone())
            .connect(name, stream)
            .await
            .map_err(|error| format!("tls: {error}"))
    }

    /// A connection to send reviews on.
    pub(crate) async fn connect(&self) -> Result<Connection, Failure> {
        let stream = self.tls().await?;
        let (sender, connection) =
            http1::handshake(TokioIo::new(stream)).await.map_err(|error| format!("h1: {error}"))?;
        tokio::spawn(connection);
        Ok(Connection { sender, host: NAME, path: self.path })
    }

    /// One review on a connection of its own.
    pub(crate) async fn once(&self, template: &Template) -> Result<(Value, Duration), Failure> {
        let begun = Instant::now();
        let mut connection = self.connect().await?;
        let response = connection.ask(template).await?;
        Ok((response, begun.elapsed()))
    }
}

fn tls(rig: &Rig) -> ClientConfig {
    let mut config = ClientConfig::builder().with_root_certificates(rig.roots()).with_no_client_auth();
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    config.resumption = Resumption::disabled();
    config
}

/// A keep-alive connection.
pub(crate) struct Connection {
    sender: http1::SendRequest<Full<Bytes>>,
    host: &'static str,
    path: &'static str,
}

impl Connection {
    /// Sends a body and waits for the whole answer.
    pub(crate) async fn post(&mut self, body: Bytes) -> Result<Answer, Failure> {
        let request = Request::post(self.path)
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

    /// Sends a review from the template and returns its `response`, if an API server would accept it.
    pub(crate) async fn ask(&mut self, template: &Template) -> Result<Value, Failure> {
        let (uid, body) = template.review();
        self.post(body).await?.review(&uid)
    }
}

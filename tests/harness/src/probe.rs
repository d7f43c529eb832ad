//! A fake admission webhook, served over real TLS. It returns scripted responses and records the requests, so that tests can
//! observe how a real API server calls webhooks.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use covenant::pki::{Authority, LeafRequest, Pair};
use http_body_util::{BodyExt as _, Full};
use hyper::body::{Bytes, Incoming};
use hyper::service::service_fn;
use hyper::{Request, Response, Version};
use hyper_util::rt::{TokioIo, TokioTimer};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use serde_json::Value;
use tokio_rustls::TlsAcceptor;

/// One request that the fake webhook received.
#[derive(Clone, Debug)]
pub struct Call {
    /// HTTP version of the request.
    pub version: Version,
    /// The server name (SNI) that the client sent in the TLS handshake.
    pub server_name: Option<String>,
    /// The `Host` header.
    pub host: String,
    /// The `User-Agent` header.
    pub user_agent: String,
    /// The request's path and query string.
    pub target: String,
    /// The AdmissionReview in the request body.
    pub review: Value,
}

/// The response that the fake webhook sends.
#[derive(Clone, Debug)]
pub struct Reply {
    /// HTTP status.
    pub status: u16,
    /// Additional headers.
    pub headers: Vec<(&'static str, &'static str)>,
    /// The raw response body. If `None`, the body is an AdmissionReview that contains `response`.
    pub body: Option<String>,
    /// The `response` field of the AdmissionReview. If it has no `uid`, the request's is used.
    pub response: Value,
    /// How long to wait before responding.
    pub delay: Duration,
}

impl Reply {
    /// An HTTP 200 reply whose AdmissionReview contains `response`.
    pub fn review(response: Value) -> Self {
        Self { status: 200, headers: Vec::new(), body: None, response, delay: Duration::ZERO }
    }

    /// A raw HTTP reply with this status, headers and body.
    pub fn http(status: u16, headers: &[(&'static str, &'static str)], body: &str) -> Self {
        Self { status, headers: headers.to_vec(), body: Some(body.to_owned()), ..Self::review(Value::Null) }
    }

    /// A reply that admits the request.
    pub fn allow() -> Self {
        Self::review(serde_json::json!({"allowed": true}))
    }
}

type Script = Arc<dyn Fn(&Value, usize) -> Reply + Send + Sync>;

/// A running fake webhook. It has its own Tokio runtime, and stops on drop.
pub struct Probe {
    /// The address that the fake webhook listens on.
    pub address: SocketAddr,
    /// The CA that signed the fake webhook's certificate, as PEM.
    pub ca_pem: String,
    calls: Arc<Mutex<Vec<Call>>>,
    _runtime: tokio::runtime::Runtime,
}

impl Probe {
    /// Starts a fake webhook whose certificate is valid for `names` and 127.0.0.1. `script` computes each reply from the
    /// AdmissionReview and the number of earlier calls.
    pub fn start(names: &[&str], script: impl Fn(&Value, usize) -> Reply + Send + Sync + 'static) -> Self {
        let now = covenant::process::clock::now();
        let hour = jiff::SignedDuration::from_hours(1);
        let (from, to) = (now - hour, now + hour);
        let authority = Authority::new("probe-ca", from, to).unwrap();
        let mut request = LeafRequest::serving("probe", from, to).ip_address([127, 0, 0, 1]);
        for name in names {
            request = request.dns_name(name);
        }
        let pair = authority.issue(request).unwrap();
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let calls = Arc::new(Mutex::new(Vec::new()));
        let listener = runtime.block_on(tokio::net::TcpListener::bind(("127.0.0.1", 0))).unwrap();
        let address = listener.local_addr().unwrap();
        let accept = accept(listener, acceptor(&pair), Arc::new(script), calls.clone());
        runtime.spawn(accept);
        Self { address, ca_pem: authority.cert_pem(), calls, _runtime: runtime }
    }

    /// Returns all requests received so far.
    pub fn calls(&self) -> Vec<Call> {
        self.calls.lock().unwrap().clone()
    }
}

/// The server's side of TLS for HTTP/1.1, with this certificate.
pub fn acceptor(pair: &Pair) -> TlsAcceptor {
    let chain = vec![CertificateDer::from_pem_slice(pair.cert_pem.as_bytes()).unwrap()];
    let key = PrivateKeyDer::from_pem_slice(pair.key_pem.pem().as_bytes()).unwrap();
    let mut tls =
        rustls::ServerConfig::builder_with_provider(rustls::crypto::aws_lc_rs::default_provider().into())
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(chain, key)
            .unwrap();
    tls.alpn_protocols = vec![b"http/1.1".to_vec()];
    TlsAcceptor::from(Arc::new(tls))
}

async fn accept(
    listener: tokio::net::TcpListener,
    acceptor: TlsAcceptor,
    script: Script,
    calls: Arc<Mutex<Vec<Call>>>,
) {
    while let Ok((stream, _)) = listener.accept().await {
        let (acceptor, script, calls) = (acceptor.clone(), script.clone(), calls.clone());
        tokio::spawn(async move {
            let Ok(stream) = acceptor.accept(stream).await else { return };
            let server_name = stream.get_ref().1.server_name().map(str::to_owned);
            let service = service_fn(move |request| {
                answer(request, server_name.clone(), script.clone(), calls.clone())
            });
            let mut builder = hyper::server::conn::http1::Builder::new();
            let _ = builder.timer(TokioTimer::new()).serve_connection(TokioIo::new(stream), service).await;
        });
    }
}

async fn answer(
    request: Request<Incoming>,
    server_name: Option<String>,
    script: Script,
    calls: Arc<Mutex<Vec<Call>>>,
) -> Result<Response<Full<Bytes>>, Infallible> {
    let header = |name: &str| {
        request.headers().get(name).and_then(|value| value.to_str().ok()).unwrap_or_default().to_owned()
    };
    let mut call = Call {
        version: request.version(),
        server_name,
        host: header("host"),
        user_agent: header("user-agent"),
        target: request.uri().path_and_query().map_or_default(ToString::to_string),
        review: Value::Null,
    };
    let body = request.into_body().collect().await.map_or_default(http_body_util::Collected::to_bytes);
    call.review = serde_json::from_slice(&body).unwrap_or_default();
    let review = call.review.clone();
    let before = {
        let mut calls = calls.lock().unwrap();
        calls.push(call);
        calls.len() - 1
    };
    let reply = script(&review, before);
    tokio::time::sleep(reply.delay).await;
    let mut response = Response::builder().status(reply.status);
    for (name, value) in &reply.headers {
        response = response.header(*name, *value);
    }
    let body = reply.body.unwrap_or_else(|| {
        response = std::mem::take(&mut response).header("content-type", "application/json");
        let mut answer = reply.response.clone();
        if answer.get("uid").is_none() {
            answer["uid"] = review["request"]["uid"].clone();
        }
        serde_json::json!({"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "response": answer})
            .to_string()
    });
    Ok(response.body(Full::new(Bytes::from(body))).unwrap())
}

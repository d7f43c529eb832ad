//! The fault injection proxy's server. It terminates TLS, injects the configured faults, and forwards requests to the API
//! server.

use std::convert::Infallible;
use std::sync::{Arc, Mutex};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use covenant::pki::{Authority, LeafRequest};
use futures::StreamExt as _;
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt as _, Full, StreamBody};
use hyper::body::{Bytes, Incoming};
use hyper::http::request::Parts;
use hyper::service::service_fn;
use hyper::{Method, Response};
use hyper_util::rt::{TokioIo, TokioTimer};
use kube::client::Body;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;

use super::silence::Connection;
use super::{Cut, Fault, Plan, Request, lag};
use crate::Cluster;
use crate::report::{Class, OpenLine, Tail};

type Answer = Response<UnsyncBoxBody<Bytes, std::io::Error>>;

/// The state that all request handlers share.
#[derive(Clone)]
struct Shared {
    /// A client for the API server. It has no credentials, because each forwarded request carries its sender's token.
    upstream: kube::Client,
    plan: Arc<Mutex<Plan>>,
    held: watch::Receiver<Vec<String>>,
    cut: watch::Receiver<Cut>,
    log: Tail,
    /// The connection on which the request has arrived.
    connection: Arc<Connection>,
}

/// A running proxy. It has its own Tokio runtime, and stops on drop.
pub struct Server {
    address: String,
    ca_pem: String,
    upstream: String,
    upstream_ca: String,
    runtime: Option<tokio::runtime::Runtime>,
}

impl Server {
    pub fn start(
        cluster: &'static Cluster,
        log: Tail,
        plan: Arc<Mutex<Plan>>,
        held: watch::Receiver<Vec<String>>,
        cut: watch::Receiver<Cut>,
    ) -> Self {
        let now = covenant::process::clock::now();
        let hour = jiff::SignedDuration::from_hours(12);
        let (from, to) = (now - hour, now + hour);
        let authority = Authority::new("fault-proxy", from, to).unwrap();
        let pair = authority
            .issue(LeafRequest::serving("fault-proxy", from, to).ip_address([127, 0, 0, 1]))
            .unwrap();
        let chain = vec![CertificateDer::from_pem_slice(pair.cert_pem.as_bytes()).unwrap()];
        let key = PrivateKeyDer::from_pem_slice(pair.key_pem.pem().as_bytes()).unwrap();
        let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
        let tls = rustls::ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(chain, key)
            .unwrap();
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let listener = runtime.block_on(TcpListener::bind(("127.0.0.1", 0))).unwrap();
        let address = format!("https://{}", listener.local_addr().unwrap());
        let upstream = runtime.block_on(async {
            let mut config = kube::Config::new(cluster.server().parse().unwrap());
            let authority = CertificateDer::from_pem_slice(cluster.authority_pem().as_bytes()).unwrap();
            config.root_cert = Some(vec![authority.to_vec()]);
            config.read_timeout = None;
            kube::Client::try_from(config).unwrap()
        });
        let shared = Shared { upstream, plan, held, cut, log, connection: Arc::default() };
        runtime.spawn(accept(listener, TlsAcceptor::from(Arc::new(tls)), shared));
        Self {
            address,
            ca_pem: authority.cert_pem(),
            upstream: cluster.server().to_owned(),
            upstream_ca: cluster.authority_pem().to_owned(),
            runtime: Some(runtime),
        }
    }

    /// Rewrites a kubeconfig to point at this proxy.
    pub fn rewritten(&self, kubeconfig: &str) -> String {
        kubeconfig
            .replace(&self.upstream, &self.address)
            .replace(&STANDARD.encode(&self.upstream_ca), &STANDARD.encode(&self.ca_pem))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // Shut down without blocking, because the proxy may be dropped inside another runtime.
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

async fn accept(listener: TcpListener, acceptor: TlsAcceptor, shared: Shared) {
    while let Ok((stream, _)) = listener.accept().await {
        let _ = stream.set_nodelay(true);
        let (acceptor, mut shared) = (acceptor.clone(), shared.clone());
        tokio::spawn(async move {
            if shared.cut.borrow().takes_connections() {
                let _ = shared.cut.wait_for(|cut| !cut.takes_connections()).await;
                return;
            }
            let Ok(stream) = acceptor.accept(stream).await else { return };
            let connection = Arc::<Connection>::default();
            shared.plan.lock().unwrap().connections.push(Arc::downgrade(&connection));
            shared.connection = connection.clone();
            let service = service_fn(move |request| answer_and_log(request, shared.clone()));
            let mut server = hyper::server::conn::http1::Builder::new();
            // When `answer` returns an error, hyper closes the connection without a response. That simulates a network
            // failure.
            let serving = server.timer(TokioTimer::new()).serve_connection(TokioIo::new(stream), service);
            let _ = connection.serve(serving).await;
        });
    }
}

/// The error that a handler returns to close the connection without a response.
#[derive(Debug, thiserror::Error)]
#[error("the test breaks this connection")]
struct Broken;

async fn answer_and_log(request: hyper::Request<Incoming>, shared: Shared) -> Result<Answer, Broken> {
    let (parts, body) = request.into_parts();
    let body = body.collect().await.map_err(|_| Broken)?.to_bytes();
    let target = parts.uri.path_and_query().map_or_default(ToString::to_string);
    if parts.method != Method::GET
        && lag::applies_to(&target)
        && !shared.plan.lock().unwrap().is_exempt_from_lag
    {
        // The request is not recorded yet, so to the test this looks like a controller that gets no CPU.
        tokio::time::sleep(lag::LAG).await;
    }
    let (fault, line) = shared.meet(&parts.method, &target, &body);
    let answer = answer(parts, target, body, fault, shared).await;
    match &answer {
        Ok(response) => line.append(&format!(" → {}", response.status().as_u16())),
        Err(Broken) => line.append(" → connection broken"),
    }
    answer
}

async fn answer(
    parts: Parts,
    mut target: String,
    mut body: Bytes,
    fault: Option<Fault>,
    mut shared: Shared,
) -> Result<Answer, Broken> {
    match &fault {
        Some(Fault::FailBefore) => return Err(Broken),
        Some(Fault::KillBefore(kill)) => {
            run(kill).await;
            return Err(Broken);
        }
        Some(Fault::Answer(code)) => return Ok(refusal(*code, &format!("the fault proxy answers {code}"))),
        Some(Fault::Say(code, text)) => return Ok(refusal(*code, text)),
        Some(Fault::Delay(time)) => tokio::time::sleep(*time).await,
        Some(Fault::Hold(held)) => held.wait(&body).await,
        Some(Fault::First(first)) => run(first).await,
        Some(Fault::Change(change)) => {
            let mut value = serde_json::from_slice(&body).map_err(|_| Broken)?;
            change(&mut value);
            body = Bytes::from(value.to_string());
        }
        Some(Fault::ShortPage) => target = target.replace("limit=500", "limit=1"),
        Some(Fault::LoseReply | Fault::KillAfter(_) | Fault::HoldAnswer(_)) | None => {}
    }
    let mut onward = hyper::Request::new(Body::from(body.to_vec()));
    *onward.method_mut() = parts.method;
    *onward.uri_mut() = target.parse().map_err(|_| Broken)?;
    *onward.headers_mut() = parts.headers;
    onward.headers_mut().remove("host");
    onward.headers_mut().remove("content-length");
    let cut = *shared.cut.borrow();
    if cut.takes_request(&target) {
        if cut == Cut::Kept {
            shared.plan.lock().unwrap().on_their_way += 1;
            tokio::spawn(late(onward, target.clone(), shared.clone()));
        }
        let _ = shared.cut.wait_for(|cut| !cut.takes_request(&target)).await;
        return Err(Broken);
    }
    // Watches are resumed all the time, so they are no sign of work.
    let unanswered = (!is_watch(&target)).then(|| shared.plan.lock().unwrap().unanswered.clone());
    let response = shared.upstream.send(onward).await.map_err(|_| Broken)?;
    drop(unanswered);
    if shared.cut.borrow().takes_answer(&target) {
        let _ = shared.cut.wait_for(|cut| !cut.takes_answer(&target)).await;
        return Err(Broken);
    }
    match fault {
        Some(Fault::LoseReply) => Err(Broken),
        Some(Fault::KillAfter(kill)) => {
            run(&kill).await;
            Err(Broken)
        }
        Some(Fault::HoldAnswer(held)) => {
            held.wait(&body).await;
            Ok(passed(response, target, shared))
        }
        _ => Ok(passed(response, target, shared)),
    }
}

impl Shared {
    /// Records a request. Returns the fault to inject if a rule matches, and the request's line in the log.
    fn meet(&self, method: &Method, target: &str, body: &[u8]) -> (Option<Fault>, OpenLine) {
        let mut plan = self.plan.lock().unwrap();
        let (fault, class, text) = if *method == Method::GET {
            // Without its resourceVersion, a resumed watch keeps its line, and does not push other reads out of the log.
            let shown = target.split("&resourceVersion=").next().unwrap_or_default();
            (plan.meet_read(target), Class::Read, format!("GET {shown}"))
        } else {
            let body = serde_json::from_slice(body).unwrap_or_default();
            let write = Request { method: method.to_string(), target: target.to_owned(), body };
            (plan.meet(&write), Class::Write, write.to_string())
        };
        let line = match &fault {
            Some(fault) => self.log.begin(Class::Fault, format!("injected {}: {text}", fault.name())),
            None => self.log.begin(class, text),
        };
        (fault, line)
    }
}

/// Waits until the network partition ends and then forwards the request, even if its sender has given up.
async fn late(onward: hyper::Request<Body>, target: String, mut shared: Shared) {
    let _ = shared.cut.wait_for(|cut| !cut.takes_request(&target)).await;
    let method = onward.method().clone();
    let response = shared.upstream.send(onward).await;
    let mut plan = shared.plan.lock().unwrap();
    plan.on_their_way -= 1;
    if let Ok(response) = response
        && method != Method::GET
    {
        plan.kept.push(format!("{} {method} {target}", response.status().as_u16()));
    }
}

fn is_watch(target: &str) -> bool {
    target.contains("watch=true") || target.contains("watch=1")
}

/// Runs a fault's callback on a blocking thread, because it may wait for a child process.
async fn run(callback: &Arc<dyn Fn() + Send + Sync>) {
    let callback = callback.clone();
    let _ = tokio::task::spawn_blocking(move || callback()).await;
}

/// Streams the API server's response to the client, and simulates two faults:
///
/// A watch pauses while `Proxy::pause_watch` has paused its resource.
///
/// If data arrives during a network partition, the stream hangs. When the partition ends, the stream fails.
fn passed(response: Response<Body>, target: String, shared: Shared) -> Answer {
    let (parts, body) = response.into_parts();
    let path = target.split('?').next().unwrap_or_default().to_owned();
    let watch = is_watch(&target).then(|| shared.connection.watch.clone());
    let pieces = body.into_data_stream().then(move |piece| {
        let is_watch = watch.is_some();
        let (mut shared, path, target) = (shared.clone(), path.clone(), target.clone());
        async move {
            if is_watch {
                let free = |held: &Vec<String>| !held.iter().any(|resource| path.ends_with(resource));
                let _ = shared.held.wait_for(free).await;
            }
            if shared.cut.borrow().takes_answer(&target) {
                let _ = shared.cut.wait_for(|cut| !cut.takes_answer(&target)).await;
                return Err(std::io::Error::other(Broken));
            }
            piece.map(hyper::body::Frame::data).map_err(std::io::Error::other)
        }
    });
    Response::from_parts(parts, StreamBody::new(pieces).boxed_unsync())
}

/// Builds an error response with a `Status` body, like the API server's.
fn refusal(code: u16, message: &str) -> Answer {
    let reason = match code {
        403 => "Forbidden",
        404 => "NotFound",
        409 => "Conflict",
        422 => "Invalid",
        429 => "TooManyRequests",
        _ => "InternalError",
    };
    let status: Value = json!({"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Failure",
        "message": message, "reason": reason, "code": code});
    let body = Full::new(Bytes::from(status.to_string())).map_err(|never: Infallible| match never {});
    Response::builder()
        .status(code)
        .header("content-type", "application/json")
        .body(body.boxed_unsync())
        .unwrap()
}

//! A minimal webhook that parses each review and admits it. Covenant's latency is compared with this one's in the same run, so
//! that the limits hold on fast and slow machines alike.

use harness::probe::acceptor;
use http_body_util::{BodyExt as _, Full};
use hyper::body::{Bytes, Incoming};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::runtime::Runtime;
use tokio_rustls::TlsAcceptor;

use crate::caller::Endpoint;
use crate::rig::{NAME, Rig};

/// The running server. Like a process, it has threads of its own. It stops on drop.
pub(crate) struct Baseline {
    pub(crate) endpoint: Endpoint,
    _runtime: Runtime,
}

impl Baseline {
    pub(crate) fn start(rig: &Rig) -> Self {
        let runtime = Runtime::new().unwrap();
        let listener = runtime.block_on(TcpListener::bind(("127.0.0.1", 0))).unwrap();
        let endpoint = Endpoint::new(rig, listener.local_addr().unwrap());
        runtime.spawn(serve(listener, acceptor(&rig.leaf(NAME))));
        Self { endpoint, _runtime: runtime }
    }
}

async fn serve(listener: TcpListener, acceptor: TlsAcceptor) {
    while let Ok((stream, _)) = listener.accept().await {
        stream.set_nodelay(true).unwrap();
        let handshake = acceptor.accept(stream);
        tokio::spawn(async move {
            let stream = TokioIo::new(handshake.await.unwrap());
            http1::Builder::new().serve_connection(stream, service_fn(admit)).await
        });
    }
}

async fn admit(request: Request<Incoming>) -> hyper::Result<Response<Full<Bytes>>> {
    let review: Value = serde_json::from_slice(&request.into_body().collect().await?.to_bytes()).unwrap();
    let answer = json!({"apiVersion": review["apiVersion"], "kind": review["kind"],
        "response": {"uid": review["request"]["uid"], "allowed": true}});
    Ok(Response::new(answer.to_string().into()))
}

//! The webhook's server: HTTP/1.1 over TLS, with a connection limit and an idle timeout.

use std::convert::Infallible;
use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use http::{HeaderValue, header};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::io::BufReader;
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Handle;
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};
use tokio_rustls::TlsAcceptor;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tower::ServiceExt as _;

use super::certificates::Tls;
use super::config::Timeouts;
use super::metrics::{Counted, Metrics};

/// The delay after a failed accept, such as when file descriptors run out.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// How long an idle connection stays open during shutdown. Closing it immediately could drop a request that is already in
/// transit, and the API server would not retry that request.
const IDLE_GRACE: Duration = Duration::from_secs(1);

/// The size of the socket's read buffer, which fits a typical request. Without it, TLS reads only 4 KiB at a time.
const READ_BUFFER: usize = 8 * 1024;

/// How often a helper thread wakes the Tokio runtime. Without these wake-ups, one hung request could stall the whole server:
/// while its worker is busy, Tokio may leave all other workers asleep, so no worker polls timers or sockets.
const WAKE_INTERVAL: Duration = Duration::from_millis(100);

/// The webhook's HTTPS server. Its fields are shared by all connections.
pub struct Server {
    /// Routes each HTTP request to its handler.
    pub router: Router,
    /// The current TLS configuration, which is swapped when the certificate changes.
    pub tls: Tls,
    /// The maximum number of open connections. Connections beyond the limit are closed immediately.
    pub connections: usize,
    /// The timeouts for TLS handshakes, idle connections and shutdown.
    pub timeouts: Timeouts,
    /// The webhook's metrics.
    pub metrics: Metrics,
}

impl Server {
    /// Serves until `stop` is cancelled, then shuts down gracefully. During the drain delay, the server still handles
    /// requests, but closes each connection after its response so that clients move to other replicas. After the delay, it
    /// stops accepting connections and waits for in-flight requests.
    pub async fn run(self, listener: TcpListener, stop: CancellationToken) {
        let server = Arc::new(self);
        let slots = Arc::new(Semaphore::new(server.connections));
        let connections = TaskTracker::new();
        let closing = CancellationToken::new();

        let runtime = Handle::current();
        let ended = closing.clone();
        std::thread::spawn(move || {
            while !ended.is_cancelled() {
                std::thread::sleep(WAKE_INTERVAL);
                runtime.spawn(async {});
            }
        });

        let mut drained = pin!(async {
            stop.cancelled().await;
            sleep(server.timeouts.drain_delay).await;
        });

        loop {
            let accepted = tokio::select! {
                accepted = listener.accept() => accepted,
                () = &mut drained => break,
            };
            let stream = match accepted {
                Ok((stream, _)) => stream,
                Err(error) => {
                    tracing::warn!(error = %error, "cannot accept a connection");
                    sleep(ACCEPT_PAUSE).await;
                    continue;
                }
            };

            let Ok(slot) = slots.clone().try_acquire_owned() else {
                server.metrics.shed.get_or_create(&[("reason", "connections")]).inc();
                continue;
            };

            let server = server.clone();
            let stop = stop.clone();
            let closing = closing.clone();
            connections.spawn(async move {
                let _slot = slot;
                server.serve(stream, &stop, &closing).await;
            });
        }

        drop(listener);
        closing.cancel();
        connections.close();
        if timeout(server.timeouts.drain_timeout, connections.wait()).await.is_err() {
            tracing::warn!("requests were still under way at the end of --drain-timeout");
        }
    }

    /// Serves one connection until the peer disconnects, it is idle for too long, or `closing` is cancelled.
    async fn serve(&self, stream: TcpStream, stop: &CancellationToken, closing: &CancellationToken) {
        let _open = Counted::new(&self.metrics.connections);
        let _ = stream.set_nodelay(true);
        // Drop the connection if no serving certificate has been loaded yet.
        let Some(tls) = self.tls.load_full() else { return };

        let handshake = TlsAcceptor::from(tls).accept(BufReader::with_capacity(READ_BUFFER, stream));
        let handshake = timeout(self.timeouts.handshake, handshake).await;
        let handshake = handshake.unwrap_or_else(|elapsed| Err(elapsed.into()));
        let result = handshake.as_ref().map_or_else(failure_label, |_| "ok");
        self.metrics.handshakes.get_or_create(&[("result", result)]).inc();
        let stream = match handshake {
            Ok(stream) => stream,
            Err(error) => return tracing::debug!(error = %error, "a TLS handshake failed"),
        };

        let service = service_fn(|request: http::Request<Incoming>| async {
            let mut response = self.router.clone().oneshot(request).await?;
            if stop.is_cancelled() {
                response.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
            }
            Ok::<_, Infallible>(response)
        });

        let connection = http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(self.timeouts.idle)
            .max_buf_size(16 * 1024)
            .serve_connection(TokioIo::new(stream), service);
        let mut connection = pin!(connection);

        // Ignore connection errors: the peer may disconnect at any time.
        tokio::select! {
            _ = connection.as_mut() => return,
            () = closing.cancelled() => {}
        }
        if timeout(IDLE_GRACE, connection.as_mut()).await.is_err() {
            connection.as_mut().graceful_shutdown();
            let _ = connection.await;
        }
    }
}

/// The metric label for a failed TLS handshake. `client-refused` means that the client did not present a certificate trusted
/// by `--client-ca-file`.
fn failure_label(error: &io::Error) -> &'static str {
    match error.get_ref().and_then(|inner| inner.downcast_ref()) {
        Some(rustls::Error::NoCertificatesPresented | rustls::Error::InvalidCertificate(_)) => {
            "client-refused"
        }
        _ if error.kind() == io::ErrorKind::TimedOut => "timeout",
        _ => "failed",
    }
}

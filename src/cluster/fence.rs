//! Keeps a leader that has lost its Lease, without having noticed, from writing: the last layer before the wire looks at the
//! clock before each request that changes something.
//!
//! A process can be stopped for a minute between any two of its instructions and go on as if nothing had happened; only a
//! look at the clock after that is worth anything. What is under way when the time runs out has a few seconds more to land
//! and is then given up, before another leader can have begun.

use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use futures::TryFutureExt as _;
use http::{Method, Request};
use parking_lot::{Mutex, MutexGuard};
use tower::{BoxError, Layer, Service};

/// How long a write that has begun in time may go on after the time has run out. A leader's time runs out 5 s before another
/// one may begin.
const GRACE: Duration = Duration::from_secs(4);

/// Until when this process may write; none for ever. The clock goes on while the process is stopped. Clones share it.
#[derive(Clone, Debug)]
pub struct Fence(Arc<Mutex<Option<Instant>>>);

impl Fence {
    /// A fence that never closes, for a process without an election.
    pub fn open() -> Self {
        Self(Arc::default())
    }

    /// A fence that nothing passes until it is opened for a time.
    pub fn closed() -> Self {
        Self(Arc::new(Mutex::new(Some(Instant::now()))))
    }

    /// From now on writes pass until `instant`.
    pub fn open_until(&self, instant: Instant) {
        *self.end() = Some(instant);
    }

    /// Nothing passes any more.
    pub fn close(&self) {
        // An end that has passed must not move: what is under way would get more time.
        if self.is_open() {
            self.open_until(Instant::now());
        }
    }

    /// Whether a write may begin now.
    pub fn is_open(&self) -> bool {
        self.end().is_none_or(|end| Instant::now() < end)
    }

    fn end(&self) -> MutexGuard<'_, Option<Instant>> {
        self.0.lock()
    }

    /// Waits until whatever is under way has to be given up; the time may be lengthened meanwhile.
    async fn over(self) {
        loop {
            let Some(end) = *self.end() else { return std::future::pending().await };
            let given_up = end + GRACE;
            if Instant::now() >= given_up {
                return;
            }
            tokio::time::sleep_until(given_up.into()).await;
        }
    }
}

impl<S> Layer<S> for Fence {
    type Service = Fenced<S>;
    fn layer(&self, inner: S) -> Fenced<S> {
        Fenced { inner, fence: self.clone() }
    }
}

/// A service behind a fence.
#[derive(Clone)]
pub struct Fenced<S> {
    inner: S,
    fence: Fence,
}

impl<S, B> Service<Request<B>> for Fenced<S>
where
    S: Service<Request<B>>,
    S::Error: Into<BoxError>,
    S::Future: Send + 'static,
    S::Response: 'static,
{
    type Response = S::Response;
    type Error = BoxError;
    type Future = futures::future::BoxFuture<'static, Result<S::Response, BoxError>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), BoxError>> {
        self.inner.poll_ready(context).map_err(Into::into)
    }

    fn call(&mut self, request: Request<B>) -> Self::Future {
        if request.method() == Method::GET {
            return Box::pin(self.inner.call(request).err_into());
        }
        if !self.fence.is_open() {
            return Box::pin(async { Err("not sent: this process may not lead any more".into()) });
        }
        let (write, fence) = (self.inner.call(request), self.fence.clone());
        Box::pin(async move {
            tokio::select! {
                answer = write => answer.map_err(Into::into),
                () = fence.over() => Err("given up: this process may not lead any more".into()),
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use tower::ServiceExt as _;

    use super::*;

    async fn passes(fence: &Fence, method: Method) -> bool {
        let service = tower::service_fn(async |_: Request<()>| Ok::<_, Infallible>(()));
        let request = Request::builder().method(method).body(()).unwrap();
        fence.layer(service).oneshot(request).await.is_ok()
    }

    #[tokio::test]
    async fn writes_pass_while_it_is_open_and_reads_always() {
        let fence = Fence::closed();
        for method in [Method::POST, Method::PUT, Method::PATCH, Method::DELETE] {
            assert!(!passes(&fence, method.clone()).await, "{method}");
            assert!(passes(&Fence::open(), method).await);
        }
        assert!(passes(&fence, Method::GET).await);
        fence.open_until(Instant::now() + Duration::from_mins(1));
        assert!(passes(&fence.clone(), Method::PUT).await);
        fence.open_until(Instant::now());
        assert!(!passes(&fence, Method::PUT).await, "the time has run out");
        fence.open_until(Instant::now() + Duration::from_mins(1));
        fence.close();
        assert!(!passes(&fence, Method::PUT).await);
    }

    #[tokio::test]
    async fn what_is_under_way_is_given_up_before_another_one_may_begin() {
        let service = || tower::service_fn(|_: Request<()>| std::future::pending::<Result<(), Infallible>>());
        let request = |method| Request::builder().method(method).body(()).unwrap();
        let fence = Fence::closed();
        let end = Instant::now() + Duration::from_millis(500);
        fence.open_until(end);
        let read = tokio::spawn(fence.layer(service()).oneshot(request(Method::GET)));
        let error = fence.layer(service()).oneshot(request(Method::PUT)).await.unwrap_err();
        assert_eq!(error.to_string(), "given up: this process may not lead any more");
        assert!(Instant::now() >= end + GRACE, "it had its time");
        assert!(!read.is_finished(), "reads may go on");
        read.abort();
    }
}

//! Limits the API requests of futures that also wait for other things, such as a PostgreSQL connection.
//!
//! A permit is held only while one request is in flight. Its holder waits for nothing else, so it cannot deadlock.
//!
//! This is not a layer of the client, because the wait for a permit would then count towards the request's timeout.

use std::sync::Arc;

use super::fair::FairSemaphore;
use super::slow;

tokio::task_local! {
    /// The limit that applies to the running future, and the namespace that it works for.
    static SCOPE: (Arc<FairSemaphore>, String);
}

/// A limit on concurrent requests, which namespaces share fairly.
pub(crate) struct RequestLimit(Arc<FairSemaphore>);

impl RequestLimit {
    pub(crate) fn new(requests: usize) -> Self {
        Self(Arc::new(FairSemaphore::new(requests)))
    }

    /// Runs `work`, whose requests wait in the queue of `namespace`.
    pub(crate) fn scope<F: Future>(&self, namespace: String, work: F) -> impl Future<Output = F::Output> {
        SCOPE.scope((self.0.clone(), namespace), work)
    }
}

/// Runs `request` once the caller's [`RequestLimit`] allows it, or at once if it has none.
pub(super) async fn when_permitted<F: Future>(request: F) -> F::Output {
    let scope = SCOPE.try_with(Clone::clone);
    let _permit = match &scope {
        Ok((permits, namespace)) => Some(permits.acquire(namespace).await),
        Err(_) => None,
    };
    request.await
}

/// Like [`when_permitted`], for a write to the URL path `target` that may wait for admission.
///
/// Writes queue by the namespace that they go to, apart from the reads. Otherwise a call that holds a PostgreSQL connection
/// would wait behind the slow deliveries of its namespace, and all other namespaces would wait for that connection.
pub(super) async fn write_when_permitted<F: Future + Unpin>(target: &str, write: F) -> F::Output {
    let Ok((permits, namespace)) = SCOPE.try_with(Clone::clone) else {
        return slow::counted(write).await;
    };
    let destination = target.split('/').skip_while(|segment| *segment != "namespaces").nth(1);
    let queue = format!("{namespace}/{}", destination.unwrap_or_default());
    permits.acquire(&queue).await.during_write(write).await
}

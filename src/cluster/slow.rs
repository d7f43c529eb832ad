//! Keeps a write that waits for a slow admission webhook from occupying what all namespaces share.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{Notify, Semaphore};

/// After this time, a write counts as slow. The API server normally needs a few milliseconds.
const SLOW: Duration = Duration::from_millis(500);
/// How many slow writes a [`SlowWrites`] counts. This bounds the memory of the reconciles that wait for them.
const MAX_COUNTED: usize = 64;

tokio::task_local! {
    static CURRENT: Arc<SlowWrites>;
}

/// Runs `write`, and calls `step_aside` if it turns out slow. The result of that call is kept until the write ends.
pub(super) async fn if_slow<F: Future + Unpin, G>(mut write: F, step_aside: impl FnOnce() -> G) -> F::Output {
    if let Ok(output) = tokio::time::timeout(SLOW, &mut write).await {
        return output;
    }
    let _guard = step_aside();
    write.await
}

/// Counts the reconciles that wait for a slow write, so that others can be started in their place.
pub(crate) struct SlowWrites {
    places: Arc<Semaphore>,
    grown: Notify,
}

impl SlowWrites {
    pub(crate) fn new() -> Arc<Self> {
        Arc::new(Self { places: Arc::new(Semaphore::new(MAX_COUNTED)), grown: Notify::new() })
    }

    /// Runs `work`, and counts its slow writes.
    pub(crate) fn scope<F: Future>(self: Arc<Self>, work: F) -> impl Future<Output = F::Output> {
        CURRENT.scope(self, work)
    }

    pub(crate) fn count(&self) -> usize {
        MAX_COUNTED - self.places.available_permits()
    }

    /// Waits until another write has turned out slow.
    pub(crate) async fn grown(&self) {
        self.grown.notified().await;
    }
}

/// Runs `write`. While it is slow, it counts in the caller's [`SlowWrites`], if there is one.
pub(super) async fn counted<F: Future + Unpin>(write: F) -> F::Output {
    let count = |writes: &Arc<SlowWrites>| {
        let place = writes.places.clone().try_acquire_owned();
        writes.grown.notify_one();
        place
    };
    if_slow(write, || CURRENT.try_with(count)).await
}

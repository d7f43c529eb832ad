//! A semaphore that is fair across namespaces.

use std::collections::HashMap;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, SemaphorePermit};

use super::slow::if_slow;

/// A semaphore that keeps a busy namespace from starving the others.
///
/// A task first acquires its namespace's semaphore, then the common one. So at most `permits` tasks per namespace compete
/// for the common semaphore. One namespace can still use all permits while the others are idle.
pub(crate) struct FairSemaphore {
    permits: usize,
    common: Semaphore,
    namespaces: Mutex<HashMap<String, Weak<Semaphore>>>,
}

/// A permit of a [`FairSemaphore`]. Dropping it releases it.
pub(crate) struct Permit<'a> {
    // Both fields start as `Some`: acquiring fails only on a closed semaphore, and these are never closed.
    common: Option<SemaphorePermit<'a>>,
    _namespace: Option<OwnedSemaphorePermit>,
}

impl Permit<'_> {
    /// Runs `write`. If it is slow, gives the common permit back, so that only the same namespace waits for it.
    pub(crate) async fn during_write<F: Future + Unpin>(&mut self, write: F) -> F::Output {
        if_slow(write, || self.common = None).await
    }

    /// Whether a slow write has given the common permit back.
    pub(crate) const fn has_lapsed(&self) -> bool {
        self.common.is_none()
    }
}

impl FairSemaphore {
    pub(crate) fn new(permits: usize) -> Self {
        Self { permits, common: Semaphore::new(permits), namespaces: Mutex::default() }
    }

    pub(crate) async fn acquire(&self, namespace: &str) -> Permit<'_> {
        let namespace = self.queue_of(namespace).acquire_owned().await.ok();
        Permit { common: self.common.acquire().await.ok(), _namespace: namespace }
    }

    fn queue_of(&self, namespace: &str) -> Arc<Semaphore> {
        let mut queues = self.namespaces.lock();
        if let Some(queue) = queues.get(namespace).and_then(Weak::upgrade) {
            return queue;
        }
        // Before the map has to grow, remove the namespaces that have no running or waiting task.
        if queues.len() == queues.capacity() {
            queues.retain(|_, queue| queue.strong_count() > 0);
        }
        let queue = Arc::new(Semaphore::new(self.permits));
        queues.insert(namespace.to_owned(), Arc::downgrade(&queue));
        queue
    }
}

#[cfg(test)]
mod tests {
    use futures::future::join_all;

    use super::*;

    #[tokio::test]
    async fn a_namespace_does_not_wait_for_the_backlog_of_another() {
        let (semaphore, served) = (FairSemaphore::new(2), Mutex::new(Vec::new()));
        let work = async |namespace| {
            let _permit = semaphore.acquire(namespace).await;
            served.lock().push(namespace);
            tokio::task::yield_now().await;
        };
        join_all(["busy"; 25].into_iter().chain(["quiet"]).map(work)).await;
        // Two "busy" tasks already held the permits when "quiet" arrived. "quiet" must be among the next two tasks served.
        assert!(served.lock().iter().take(4).any(|namespace| *namespace == "quiet"));
    }

    #[tokio::test]
    async fn idle_namespaces_are_evicted() {
        let semaphore = FairSemaphore::new(2);
        for number in 0..1000 {
            drop(semaphore.acquire(&number.to_string()).await);
        }
        assert!(semaphore.namespaces.lock().len() < 10);
    }
}

//! A semaphore that is fair across namespaces.

use std::collections::HashMap;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, SemaphorePermit};

/// Each namespace has its own queue, and at most `permits` of its waiters enter the common queue. A lone
/// namespace gets all permits, and a newcomer waits for one round of the others, however long their queues
/// are.
pub(crate) struct FairSemaphore {
    permits: usize,
    common: Semaphore,
    namespaces: Mutex<HashMap<String, Weak<Semaphore>>>,
}

/// Released when it is dropped.
pub(crate) struct Permit<'a> {
    // Always `Some`, because the semaphores are never closed.
    _common: Option<SemaphorePermit<'a>>,
    _namespace: Option<OwnedSemaphorePermit>,
}

impl FairSemaphore {
    pub(crate) fn new(permits: usize) -> Self {
        Self { permits, common: Semaphore::new(permits), namespaces: Mutex::default() }
    }

    pub(crate) async fn acquire(&self, namespace: &str) -> Permit<'_> {
        let namespace = self.queue_of(namespace).acquire_owned().await.ok();
        Permit { _common: self.common.acquire().await.ok(), _namespace: namespace }
    }

    fn queue_of(&self, namespace: &str) -> Arc<Semaphore> {
        let mut queues = self.namespaces.lock();
        if let Some(queue) = queues.get(namespace).and_then(Weak::upgrade) {
            return queue;
        }
        // Evict unused queues only when the map is full.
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
        // Two tasks already held the permits when "quiet" arrived, and it is one of the next two.
        assert!(served.lock().iter().take(4).any(|namespace| *namespace == "quiet"));
    }

    #[tokio::test]
    async fn namespaces_that_are_done_are_forgotten() {
        let semaphore = FairSemaphore::new(2);
        for number in 0..1000 {
            drop(semaphore.acquire(&number.to_string()).await);
        }
        assert!(semaphore.namespaces.lock().len() < 10);
    }
}

//! Runs the reconciles of one kind, and recovers from their errors and panics.
//!
//! An object is reconciled when a trigger arrives, or when its last reconcile requested a requeue. Reconciles
//! of the same object never overlap.

use std::collections::HashMap;
use std::panic::AssertUnwindSafe;
use std::time::Duration;

use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, Stream, StreamExt as _};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::queue::{Dequeued, Priority, Queue};
use super::retry;
use crate::api::Kind;
use crate::cluster::request::{FailureClass, RequestError};
use crate::cluster::slow::SlowWrites;
use crate::controller::metrics::Metrics;
use crate::objects::ObjectName;
use crate::process::telemetry::milliseconds;
use crate::rules::facts::ReadFailure;

/// An object to enqueue, with its priority.
pub(crate) type Trigger = (ObjectName, Priority);

/// Builds a high-priority trigger, for when an object or one of its dependencies has changed.
pub(crate) const fn urgent(object: ObjectName) -> Trigger {
    (object, Priority::Urgent)
}

/// When to requeue an object if nothing changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Next {
    /// Do not requeue; wait for a change.
    Change,
    /// Requeue after this delay, at high priority.
    After(Duration),
    /// Requeue after this delay, at low priority.
    Routine(Duration),
}

/// Reconciles the objects of one kind.
pub(crate) trait Reconciler: Send + Sync {
    /// How many objects are reconciled concurrently, not counting those that wait for a slow write.
    const CONCURRENCY: usize;

    /// Reconciles the named object, and returns when to requeue it.
    fn reconcile(&self, object: &ObjectName) -> impl Future<Output = Result<Next, RequestError>> + Send;

    /// Overrides the retry delay after an error. If this returns `None`, the delay depends on the error's class.
    fn retry_after(&self, _object: &ObjectName) -> Option<Duration> {
        None
    }
}

/// Reconciles each object that the stream `due` yields. When `stop` is cancelled, waits for the running reconciles and
/// returns.
pub(crate) async fn run<R: Reconciler>(
    kind: Kind,
    reconciler: &R,
    due: impl Stream<Item = Trigger> + Send,
    metrics: &Metrics,
    stop: &CancellationToken,
) {
    let mut due = std::pin::pin!(due.fuse());
    let mut queue = Queue::default();
    let mut failures = HashMap::new();
    let mut running = FuturesUnordered::new();
    let slow_writes = SlowWrites::new();

    loop {
        let working = running.len().saturating_sub(slow_writes.count());
        // Start low-priority reconciles only while fewer than a quarter of the workers are busy. More would load the API
        // server and delay urgent reconciles.
        let is_busy = working >= R::CONCURRENCY.div_ceil(4);

        tokio::select! {
            // Drain the triggers before dequeuing, so that several changes of one object cause one reconcile.
            biased;
            () = stop.cancelled() => break,
            Some((object, outcome)) = running.next() => {
                queue.done(&object);
                let next = match outcome {
                    Ok(next) => {
                        failures.remove(&object);
                        next
                    }
                    Err(error) => {
                        let pause = failed(kind, &object, &error, &mut failures);
                        reconciler.retry_after(&object).or(pause).map_or(Next::Change, Next::After)
                    }
                };

                match next {
                    Next::Change => {}
                    Next::After(pause) => queue.add(object, Instant::now() + pause, Priority::Urgent),
                    Next::Routine(pause) => queue.add(object, Instant::now() + pause, Priority::Routine),
                }
            }
            Some((object, priority)) = due.next() => queue.add(object, Instant::now(), priority),
            Dequeued { object, waited } = queue.next(is_busy), if working < R::CONCURRENCY => {
                if let Some(waited) = waited {
                    metrics.dequeued(kind, waited);
                }
                running.push(slow_writes.clone().scope(reconcile(kind, reconciler, object, metrics)));
            }
            () = slow_writes.grown() => {}
        }
    }

    running.for_each(|_| std::future::ready(())).await;
}

async fn reconcile(
    kind: Kind,
    reconciler: &impl Reconciler,
    object: ObjectName,
    metrics: &Metrics,
) -> (ObjectName, Result<Next, RequestError>) {
    let ObjectName { namespace, name } = &object;
    tracing::trace!(kind = kind.as_str(), namespace, name, "reconcile started");

    let begun = Instant::now();
    // Catch panics, so that a bug triggered by one object does not affect the others.
    let outcome = AssertUnwindSafe(reconciler.reconcile(&object)).catch_unwind().await;
    metrics.reconciled(kind, begun.elapsed());
    let outcome = outcome.unwrap_or_else(|_| Err(panicked()));
    if let Err(error) = &outcome {
        metrics.failed(kind, error.class());
    }

    tracing::trace!(
        kind = kind.as_str(),
        namespace,
        name,
        outcome = if outcome.is_ok() { "succeeded" } else { "failed" },
        duration_ms = milliseconds(begun.elapsed()),
        "reconcile finished"
    );
    (object, outcome)
}

/// Logs a failed reconcile, and returns the retry delay if a retry can help.
fn failed(
    kind: Kind,
    object: &ObjectName,
    error: &RequestError,
    failures: &mut HashMap<ObjectName, u32>,
) -> Option<Duration> {
    let kind = kind.as_str();
    let ObjectName { namespace, name } = object;
    if error.class() == FailureClass::NotFound {
        failures.remove(object);
        tracing::debug!(kind, namespace, name, error = %error, "deleted meanwhile");
        return None;
    }

    let count = failures.entry(object.clone()).or_default();
    *count = count.saturating_add(1);
    // Conflicts with other writers are normal, so warn only if they keep happening.
    if error.class() == FailureClass::Conflict && *count < 5 {
        tracing::debug!(kind, namespace, name, error = %error, "conflict, trying again");
    } else {
        tracing::warn!(kind, namespace, name, error = %error, "reconcile failed, trying again");
    }
    retry::pause(error.class(), *count, &format!("{namespace}/{name}"))
}

/// The error of a reconcile that panicked. It omits the panic message, which could hold a Secret value.
pub(crate) fn panicked() -> RequestError {
    let text = "an internal error; the previous log line gives its location in the code";
    RequestError::new(ReadFailure::Internal, text)
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use futures::stream;
    use prometheus_client::registry::Registry;

    use super::*;

    /// A fake reconciler that records which objects it is called for. It panics, fails or requeues depending on the object's
    /// name.
    #[derive(Default)]
    struct Recording(Mutex<Vec<String>>);

    impl Recording {
        fn reconciles(&self, name: &str) -> usize {
            self.0.lock().unwrap().iter().filter(|reconcile| *reconcile == name).count()
        }
    }

    impl Reconciler for Recording {
        const CONCURRENCY: usize = 2;

        #[expect(
            clippy::unused_async_trait_impl,
            reason = "it must panic when it is polled, as a real one would"
        )]
        async fn reconcile(&self, ObjectName { name, .. }: &ObjectName) -> Result<Next, RequestError> {
            self.0.lock().unwrap().push(name.clone());
            match name.as_str() {
                "panics" => panic!("on purpose"),
                "fails" => Err(RequestError::new(ReadFailure::Status(409), "x")),
                "again" => Ok(Next::After(Duration::from_millis(10))),
                _ => Ok(Next::Change),
            }
        }
    }

    #[tokio::test]
    async fn a_change_does_not_wait_for_a_resync() {
        let (metrics, stop) = (Metrics::register(&mut Registry::default()), CancellationToken::new());
        let (recording, key) = (Recording::default(), |name: &str| ObjectName::new("", name));
        let resync = (0..100).map(|number| (key(&number.to_string()), Priority::Routine));
        let due = stream::iter(resync.chain([(key("changed"), Priority::Urgent)]));
        let all = async {
            while recording.0.lock().unwrap().len() < 101 {
                tokio::task::yield_now().await;
            }
            stop.cancel();
        };
        tokio::join!(run(Kind::SecretContract, &recording, due, &metrics, &stop), all);
        assert_eq!(recording.0.lock().unwrap()[0], "changed");
    }

    #[tokio::test]
    async fn panic_or_error_does_not_affect_other_objects() {
        let mut registry = Registry::default();
        let (metrics, stop) = (Metrics::register(&mut registry), CancellationToken::new());
        let recording = Arc::new(Recording::default());
        let (reconciles, ending) = (recording.clone(), stop.clone());
        let running = tokio::spawn(async move {
            let due = ["panics", "fails", "again", "good", "good"].map(|name| ObjectName::new("n", name));
            let due = stream::iter(due).map(urgent).chain(stream::pending());
            run(Kind::SecretContract, &*reconciles, due, &metrics, &ending).await;
        });

        let enough = async {
            while recording.reconciles("again") < 5 || recording.reconciles("fails") < 2 {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        tokio::time::timeout(Duration::from_mins(1), enough).await.unwrap();
        assert_eq!((recording.reconciles("good"), recording.reconciles("panics")), (1, 1));

        stop.cancel();
        tokio::time::timeout(Duration::from_mins(1), running).await.unwrap().unwrap();
        let text = crate::process::metrics::text(&registry);
        assert!(
            text.contains("covenant_reconcile_errors_total{kind=\"SecretContract\",class=\"internal\"} 1\n"),
            "{text}"
        );
    }
}

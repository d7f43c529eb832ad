//! Runs the passes over the objects of one kind, and survives whatever a pass does.
//!
//! A pass is due when a stream says so, and when the last one asked for it. One object has at most one pass at a time.

use std::collections::HashMap;
use std::panic::AssertUnwindSafe;
use std::time::Duration;

use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, Stream, StreamExt as _};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::queue::{Priority, Queue};
use super::retry;
use crate::api::Kind;
use crate::cluster::request::{FailureClass, RequestError};
use crate::controller::metrics::Metrics;
use crate::rules::facts::ReadFailure;

/// A namespace, empty for an object without one, with a name in it.
pub(crate) type Key = (String, String);

/// An object that is due now.
pub(crate) type Trigger = (Key, Priority);

/// An object that has changed, or something that it depends on.
pub(crate) const fn urgent(object: Key) -> Trigger {
    (object, Priority::Urgent)
}

/// When the next pass over an object is due if nothing changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Next {
    /// Never.
    Change,
    /// After this time.
    After(Duration),
    /// After this time, or later where other passes are more urgent.
    Routine(Duration),
}

/// One pass over one object of a kind.
pub(crate) trait Reconciler: Send + Sync {
    /// How many objects are worked on at once.
    const CONCURRENCY: usize;

    /// Looks at the object of this name and what it depends on, and brings its status up to date.
    fn reconcile(&self, object: &Key) -> impl Future<Output = Result<Next, RequestError>> + Send;
}

/// Works on the objects that `due` names, until `stop`: then no new pass begins, and those under way are finished.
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
    let mut passes = FuturesUnordered::new();
    loop {
        // Routine passes get a quarter of the workers. More would keep the API server busy, and changes waiting.
        let is_busy = passes.len() >= R::CONCURRENCY.div_ceil(4);
        tokio::select! {
            // Changes are taken in before a pass begins, so that several of one object cost one pass.
            biased;
            () = stop.cancelled() => break,
            Some((object, outcome)) = passes.next() => {
                queue.done(&object);
                let next = match outcome {
                    Ok(next) => {
                        failures.remove(&object);
                        next
                    }
                    Err(error) => failed(kind, &object, &error, &mut failures).map_or(Next::Change, Next::After),
                };
                match next {
                    Next::Change => {}
                    Next::After(pause) => queue.add(object, Instant::now() + pause, Priority::Urgent),
                    Next::Routine(pause) => queue.add(object, Instant::now() + pause, Priority::Routine),
                }
            }
            Some((object, priority)) = due.next() => queue.add(object, Instant::now(), priority),
            object = queue.next(is_busy), if passes.len() < R::CONCURRENCY => {
                passes.push(pass(kind, reconciler, object, metrics));
            }
        }
    }
    passes.for_each(|_| std::future::ready(())).await;
}

async fn pass(
    kind: Kind,
    reconciler: &impl Reconciler,
    object: Key,
    metrics: &Metrics,
) -> (Key, Result<Next, RequestError>) {
    let begun = Instant::now();
    // A defect that one object brings to light costs that object its pass and nobody else anything.
    let outcome = AssertUnwindSafe(reconciler.reconcile(&object)).catch_unwind().await;
    metrics.pass(kind, begun.elapsed());
    let outcome = outcome.unwrap_or_else(|_| Err(panicked()));
    if let Err(error) = &outcome {
        metrics.failed(kind, error.class());
    }
    (object, outcome)
}

/// Tells of a failed pass; when to try again, if a new try can help.
fn failed(
    kind: Kind,
    object: &Key,
    error: &RequestError,
    failures: &mut HashMap<Key, u32>,
) -> Option<Duration> {
    let (kind, (namespace, name)) = (kind.as_str(), object);
    if error.class() == FailureClass::NotFound {
        failures.remove(object);
        tracing::debug!(kind, namespace, name, error = %error, "gone in between");
        return None;
    }
    let count = failures.entry(object.clone()).or_default();
    *count = count.saturating_add(1);
    // A conflict is the normal way to learn that somebody else was faster.
    if error.class() == FailureClass::Conflict && *count < 5 {
        tracing::debug!(kind, namespace, name, error = %error, "changed in between, looking again");
    } else {
        tracing::warn!(kind, namespace, name, error = %error, "pass failed, trying again");
    }
    retry::pause(error.class(), *count, &format!("{namespace}/{name}"))
}

/// The error of a pass that panicked. What the panic said stays unsaid.
pub(crate) fn panicked() -> RequestError {
    let text = "an internal error; the log line before this one has its place in the code";
    RequestError::new(ReadFailure::Internal, text)
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use futures::stream;
    use prometheus_client::registry::Registry;

    use super::*;

    /// Remembers the passes in their order, and panics or fails for objects of that name.
    #[derive(Default)]
    struct Recording(Mutex<Vec<String>>);

    impl Recording {
        fn passes(&self, name: &str) -> usize {
            self.0.lock().unwrap().iter().filter(|pass| *pass == name).count()
        }
    }

    impl Reconciler for Recording {
        const CONCURRENCY: usize = 2;

        async fn reconcile(&self, (_, name): &Key) -> Result<Next, RequestError> {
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
        let (recording, key) = (Recording::default(), |name: &str| (String::new(), name.to_owned()));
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
    async fn a_panic_or_an_error_costs_nobody_else_anything() {
        let mut registry = Registry::default();
        let (metrics, stop) = (Metrics::register(&mut registry), CancellationToken::new());
        let recording = Arc::new(Recording::default());
        let (passes, ending) = (recording.clone(), stop.clone());
        let running = tokio::spawn(async move {
            let due =
                ["panics", "fails", "again", "good", "good"].map(|name| ("n".to_owned(), name.to_owned()));
            let due = stream::iter(due).map(urgent).chain(stream::pending());
            run(Kind::SecretContract, &*passes, due, &metrics, &ending).await;
        });
        let enough = async {
            while recording.passes("again") < 5 || recording.passes("fails") < 2 {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        tokio::time::timeout(Duration::from_mins(1), enough).await.unwrap();
        assert_eq!((recording.passes("good"), recording.passes("panics")), (1, 1));
        stop.cancel();
        tokio::time::timeout(Duration::from_mins(1), running).await.unwrap().unwrap();
        let text = crate::process::metrics::text(&registry);
        assert!(
            text.contains("covenant_reconcile_errors_total{kind=\"SecretContract\",class=\"internal\"} 1\n"),
            "{text}"
        );
    }
}

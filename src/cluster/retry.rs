//! How the command-line tool waits for a slow or busy API server.
//!
//! The tool reads objects with the same functions as the controller. The controller must give up after seconds and has a work
//! queue to try again, so a [`Policy`] applies only to the requests that are made inside [`Policy::scope`].

use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use super::request::{Reply, RequestError};

/// How many times a request is repeated because the server asks for it. kubectl has the same limit.
const RETRIES: u32 = 10;
/// The delay after a 429 without `Retry-After`.
const PAUSE: Duration = Duration::from_secs(1);
/// For how long requests fail without being sent, once the server has stopped answering. A scan ends meanwhile, and
/// `status --wait` then tries again.
const COOLDOWN: Duration = Duration::from_secs(10);
/// A path that every user may read, and that needs no other server than the API server.
pub(crate) const VERSION: &str = "/version";

tokio::task_local! {
    static CURRENT: Policy;
}

/// A timeout for each request, within which the request is repeated as the server asks.
#[derive(Clone, Debug)]
pub struct Policy {
    pub(super) timeout: Duration,
    /// When the server was last found to answer nothing at all.
    unresponsive_at: Arc<Mutex<Option<Instant>>>,
}

impl Policy {
    /// A `timeout` of zero means no limit.
    pub fn new(timeout: Duration) -> Self {
        Self {
            timeout: if timeout.is_zero() { Duration::MAX } else { timeout },
            unresponsive_at: Arc::default(),
        }
    }

    /// Applies this policy to the requests of `future`.
    pub async fn scope<T>(&self, future: impl Future<Output = T>) -> T {
        CURRENT.scope(self.clone(), future).await
    }

    /// The policy of the enclosing [`Self::scope`].
    pub(super) fn current() -> Option<Self> {
        CURRENT.try_with(Self::clone).ok()
    }

    /// Reads `target`. `get` sends one request.
    pub(super) async fn read<'a, F>(
        &self,
        target: &'a str,
        get: impl Fn(&'a str) -> F,
    ) -> Result<Reply, RequestError>
    where
        F: Future<Output = Result<Reply, RequestError>>,
    {
        if self.unresponsive_at.lock().is_some_and(|time| time.elapsed() < COOLDOWN) {
            return Err(RequestError::timeout(self.timeout));
        }
        if let Ok(reply) = tokio::time::timeout(self.timeout, self.repeat(|| get(target))).await {
            return reply;
        }
        // One API may hang while the others work. If the whole server hangs, do not wait again for each of hundreds of kinds.
        if target == VERSION || tokio::time::timeout(self.timeout, get(VERSION)).await.is_err() {
            *self.unresponsive_at.lock() = Some(Instant::now());
        }
        Err(RequestError::timeout(self.timeout))
    }

    async fn repeat<F>(&self, send: impl Fn() -> F) -> Result<Reply, RequestError>
    where
        F: Future<Output = Result<Reply, RequestError>>,
    {
        let begun = Instant::now();
        for _ in 0..RETRIES {
            let reply = send().await?;
            match delay(&reply) {
                Some(delay) if delay < self.timeout.saturating_sub(begun.elapsed()) => {
                    tokio::time::sleep(delay).await;
                }
                _ => return Ok(reply),
            }
        }
        send().await
    }
}

/// How long to wait before the next attempt, or `None` if `reply` is final.
fn delay(reply: &Reply) -> Option<Duration> {
    match reply.code {
        429 => Some(reply.retry_after.unwrap_or(PAUSE)),
        500.. => reply.retry_after,
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads `/a` and `/b`, which never answer, and returns the paths that were requested.
    async fn requested(version_answers: bool) -> Vec<&'static str> {
        let policy = Policy::new(Duration::from_millis(1));
        let paths = Mutex::new(Vec::new());
        let get = |path| {
            paths.lock().push(path);
            async move {
                if path != VERSION || !version_answers {
                    std::future::pending::<()>().await;
                }
                Err(RequestError::malformed())
            }
        };
        for path in ["/a", "/b"] {
            assert_eq!(policy.read(path, get).await.err().unwrap().message, "no answer within 0.001 s");
        }
        paths.into_inner()
    }

    #[tokio::test]
    async fn requests_stop_only_if_the_whole_server_hangs() {
        assert_eq!(requested(true).await, ["/a", VERSION, "/b", VERSION]);
        assert_eq!(requested(false).await, ["/a", VERSION]);
    }
}

//! Repeats a read that has failed in passing, so that one lost request changes no status.
//!
//! Only the reads inside [`scope`] are repeated. Leader election has its own deadlines, and the command-line tool has its
//! own [`Policy`](super::retry::Policy).

use std::cell::Cell;
use std::time::Duration;

/// The pause after a 429. It is the shortest that an API server asks for.
const THROTTLED_PAUSE: Duration = Duration::from_secs(1);

tokio::task_local! {
    /// Whether a repeated read has failed again in this scope.
    static IS_OUTAGE: Cell<bool>;
}

/// Runs `work`, and repeats each of its reads that fails in passing. Once a repetition has failed too, no further read is
/// repeated. So an outage delays the work, which may be a revocation, by only one request.
#[cfg_attr(not(feature = "controller"), allow(dead_code))]
pub(crate) fn scope<F: Future>(work: F) -> impl Future<Output = F::Output> {
    IS_OUTAGE.scope(Cell::new(false), work)
}

/// Sends a read with `send`, and once more if it gets no answer, a 429 or a 5xx. `code` returns an answer's HTTP status.
pub(crate) async fn read<T, E, F>(send: impl Fn() -> F, code: impl Fn(&T) -> u16) -> Result<T, E>
where
    F: Future<Output = Result<T, E>>,
{
    let first = send().await;
    let Some(pause) = pause_after(first.as_ref().ok().map(&code)) else { return first };
    if IS_OUTAGE.try_with(Cell::get).unwrap_or(true) {
        return first;
    }
    tokio::time::sleep(pause).await;
    let second = send().await;
    if pause_after(second.as_ref().ok().map(&code)).is_some() {
        IS_OUTAGE.with(|is_outage| is_outage.set(true));
    }
    second
}

/// How long to wait before a read is repeated, or `None` if its answer is final. `code` is `None` without an answer.
const fn pause_after(code: Option<u16>) -> Option<Duration> {
    match code {
        Some(429) => Some(THROTTLED_PAUSE),
        None | Some(500..) => Some(Duration::ZERO),
        Some(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use super::*;

    type Answer = Result<u16, &'static str>;

    /// Makes one read against a server that gives these `answers`, and returns the answer that counts.
    async fn read_from(answers: [Answer; 2]) -> Answer {
        let sent = Cell::new(0);
        read(|| ready(answers[sent.replace(sent.get() + 1)]), |code| *code).await
    }

    #[tokio::test]
    async fn only_a_failure_that_may_pass_is_repeated() {
        for failure in [Err("no answer"), Ok(429), Ok(500), Ok(503), Ok(504)] {
            assert_eq!(scope(read_from([failure, Ok(200)])).await, Ok(200), "{failure:?}");
            assert_eq!(scope(read_from([failure, Ok(502)])).await, Ok(502), "{failure:?}");
            assert_eq!(read_from([failure, Ok(200)]).await, failure, "outside a scope");
        }
        for code in [200, 400, 401, 403, 404, 410] {
            assert_eq!(scope(read_from([Ok(code), Ok(201)])).await, Ok(code));
        }
    }

    #[tokio::test]
    async fn an_outage_costs_one_more_request() {
        scope(async {
            assert_eq!(read_from([Ok(503), Ok(200)]).await, Ok(200));
            assert_eq!(read_from([Ok(503), Ok(404)]).await, Ok(404));
            assert_eq!(read_from([Ok(503), Ok(500)]).await, Ok(500));
            assert_eq!(read_from([Ok(503), Ok(200)]).await, Ok(503));
        })
        .await;
    }
}

//! Waits for a condition, so that a test is as quick as the machine allows and still passes on a busy one.
//!
//! A wait that times out prints the last status of each object that it has read, or that the object is gone.

use std::time::{Duration, Instant};

use crate::statuses::Statuses;

/// How long a test waits for a condition. It guards against hangs and is not a performance limit.
pub const PATIENCE: Duration = Duration::from_mins(2);

const SHORTEST_PAUSE: Duration = Duration::from_millis(50);
const LONGEST_PAUSE: Duration = Duration::from_millis(250);

/// Waits until `holds` returns true. Fails the test after [`PATIENCE`].
#[track_caller]
pub fn wait_until(what: &str, holds: impl FnMut() -> bool) {
    wait_until_or(what, holds, String::new);
}

/// Like [`wait_until`], but on a timeout it calls `instead` to add the actual state to the failure message.
#[track_caller]
pub fn wait_until_or(what: &str, mut holds: impl FnMut() -> bool, instead: impl FnOnce() -> String) {
    eventually_or(what, || holds().then_some(()), instead);
}

/// Calls `poll` until it returns `Some`, and returns that value. Fails the test after [`PATIENCE`].
#[track_caller]
pub fn eventually<T>(what: &str, poll: impl FnMut() -> Option<T>) -> T {
    eventually_or(what, poll, String::new)
}

/// Like [`eventually`], but on a timeout it calls `instead` to add the actual state to the failure message.
#[track_caller]
pub fn eventually_or<T>(what: &str, poll: impl FnMut() -> Option<T>, instead: impl FnOnce() -> String) -> T {
    eventually_within(PATIENCE, what, poll, instead)
}

/// Like [`eventually_or`], with a custom timeout.
#[track_caller]
pub fn eventually_within<T>(
    limit: Duration,
    what: &str,
    mut poll: impl FnMut() -> Option<T>,
    instead: impl FnOnce() -> String,
) -> T {
    let first_poll = Instant::now();
    let mut statuses = Statuses::default();
    loop {
        let begun = Instant::now();
        // Record only in the second half, so that a passing test does not pay for it.
        let result = if first_poll.elapsed() < limit / 2 { poll() } else { statuses.record(&mut poll) };
        if let Some(found) = result {
            return found;
        }
        assert!(
            first_poll.elapsed() < limit,
            "{what}: not within {} s{}{}",
            limit.as_secs(),
            instead(),
            statuses.into_text()
        );
        // Polls take CPU time from what they wait for. So slow down as the wait gets longer, and sleep at least as long as the
        // poll took.
        let pause = (first_poll.elapsed() / 4).clamp(SHORTEST_PAUSE, LONGEST_PAUSE);
        std::thread::sleep(pause.max(begun.elapsed()));
    }
}

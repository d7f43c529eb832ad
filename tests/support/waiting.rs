//! Waits for a condition, so that a test is as quick as the machine allows and still passes on a busy one.

use std::time::{Duration, Instant};

/// How long a test waits for a condition. It guards against hangs and is not a performance limit.
pub const PATIENCE: Duration = Duration::from_mins(2);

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
    let end = Instant::now() + limit;
    loop {
        let begun = Instant::now();
        if let Some(found) = poll() {
            return found;
        }
        assert!(Instant::now() < end, "{what}: not within {} s{}", limit.as_secs(), instead());
        // Sleep at least as long as the poll took, so that an expensive poll does not hog the CPU.
        std::thread::sleep(begun.elapsed().max(Duration::from_millis(50)));
    }
}

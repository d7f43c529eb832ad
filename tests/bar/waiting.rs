//! Waits inside a measurement, where the time between polls is part of the method.

use std::time::{Duration, Instant};

use harness::eventually_within;

/// Polls at a fixed interval until `holds` returns true. Returns false on timeout.
pub(crate) fn holds_within(timeout: Duration, interval: Duration, mut holds: impl FnMut() -> bool) -> bool {
    let begun = Instant::now();
    while !holds() {
        if begun.elapsed() > timeout {
            return false;
        }
        std::thread::sleep(interval);
    }
    true
}

/// Like `wait_until`, with an extra pause before each poll, because polls slow down what is measured.
#[track_caller]
pub(crate) fn poll_slowly(timeout: Duration, pause: Duration, what: &str, holds: impl Fn() -> bool) {
    let poll = || {
        std::thread::sleep(pause);
        holds().then_some(())
    };
    eventually_within(timeout, what, poll, String::new);
}

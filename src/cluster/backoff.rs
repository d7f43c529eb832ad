//! Exponential backoff for retries.

use std::time::{Duration, Instant};

/// Exponential backoff: `first` after the first failure, twice as long after each further one, at most `longest`.
pub(crate) fn doubled(first: Duration, longest: Duration, failures: u32) -> Duration {
    first.saturating_mul(2_u32.saturating_pow(failures.saturating_sub(1))).min(longest)
}

/// The delay before a watch is retried after its first failure.
const FIRST_PAUSE: Duration = Duration::from_millis(500);
/// The maximum delay between retries of a watch. It bounds how long it takes to notice a newly installed CRD.
const LONGEST_PAUSE: Duration = Duration::from_secs(8);

/// The retry delay of a watch. The delay resets after a period without failures. One success is not enough, because the list
/// request may succeed every time while the watch request keeps failing.
pub(super) struct Backoff {
    pub(super) first: Duration,
    failures: u32,
    last: Instant,
}

impl Backoff {
    pub(super) fn new() -> Self {
        Self { first: FIRST_PAUSE, failures: 0, last: Instant::now() }
    }

    /// Whether a failure at `now` follows others that began several seconds ago. The first three pauses take 3.5 s.
    pub(super) fn has_lasted(&self, now: Instant) -> bool {
        self.is_consecutive(now) && self.failures >= 3
    }

    fn is_consecutive(&self, now: Instant) -> bool {
        now - self.last <= 2 * LONGEST_PAUSE
    }

    pub(super) fn next(&mut self, now: Instant) -> Duration {
        self.failures = if self.is_consecutive(now) { self.failures.saturating_add(1) } else { 1 };
        self.last = now;
        doubled(self.first, LONGEST_PAUSE, self.failures)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delays_double_up_to_the_limit() {
        let now = Instant::now();
        let mut backoff = Backoff { last: now, ..Backoff::new() };
        assert_eq!(
            [now; 7].map(|now| backoff.next(now).as_millis()),
            [500, 1000, 2000, 4000, 8000, 8000, 8000]
        );
        assert_eq!(backoff.next(now + LONGEST_PAUSE), LONGEST_PAUSE, "the pause itself is no success");
        assert!(backoff.has_lasted(now + 2 * LONGEST_PAUSE));
        assert!(!backoff.has_lasted(now + 4 * LONGEST_PAUSE), "an earlier outage does not count");
        assert_eq!(backoff.next(now + 4 * LONGEST_PAUSE), FIRST_PAUSE);
    }
}

//! How long a watch waits after a failure.

use std::time::{Duration, Instant};

/// The pause after the first failure; it doubles with each further one.
const FIRST_PAUSE: Duration = Duration::from_millis(500);
/// The longest pause: a kind that is installed later is found within it.
const LONGEST_PAUSE: Duration = Duration::from_secs(8);

/// Pauses that double from [`FIRST_PAUSE`] to [`LONGEST_PAUSE`]. Only a time without any failure starts over: a list may
/// succeed each time before its watch fails.
pub(super) struct Backoff {
    pub(super) pause: Duration,
    last: Instant,
}

impl Backoff {
    pub(super) fn new() -> Self {
        Self { pause: FIRST_PAUSE, last: Instant::now() }
    }

    pub(super) fn next(&mut self, now: Instant) -> Duration {
        let pause = if now - self.last > 2 * LONGEST_PAUSE { FIRST_PAUSE } else { self.pause };
        *self = Self { pause: LONGEST_PAUSE.min(2 * pause), last: now };
        pause
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_and_are_bounded() {
        let now = Instant::now();
        let mut backoff = Backoff { pause: FIRST_PAUSE, last: now };
        assert_eq!(
            [now; 7].map(|now| backoff.next(now).as_millis()),
            [500, 1000, 2000, 4000, 8000, 8000, 8000]
        );
        assert_eq!(backoff.next(now + LONGEST_PAUSE), LONGEST_PAUSE, "the pause itself is no success");
        assert_eq!(backoff.next(now + 4 * LONGEST_PAUSE), FIRST_PAUSE);
    }
}

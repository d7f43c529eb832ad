//! Says when a check of a database or an inspection of a server is due.

use std::time::{Duration, Instant};

/// The delay before an outdated check is repeated, and after a database's first failed check.
pub(super) const FIRST_RETRY: Duration = Duration::from_millis(500);

/// When the next run is due. A run takes the epoch with its plan, so its result cannot cancel a later wake-up.
#[derive(Default)]
pub(super) struct Schedule {
    /// `None` means immediately.
    next: Option<Instant>,
    epoch: u64,
}

impl Schedule {
    pub(super) const fn next(&self) -> Option<Instant> {
        self.next
    }

    pub(super) const fn epoch(&self) -> u64 {
        self.epoch
    }

    pub(super) fn is_due(&self, now: Instant) -> bool {
        self.next.is_none_or(|next| next <= now)
    }

    /// Asks for a run now. One that is in progress will do.
    pub(super) const fn request(&mut self) {
        self.next = None;
    }

    /// Has a run that is in progress repeated, because it may have looked before a change.
    pub(super) const fn repeat_running(&mut self) {
        self.epoch += 1;
    }

    /// Asks for a run that begins after this moment.
    pub(super) const fn wake(&mut self) {
        self.request();
        self.repeat_running();
    }

    /// Records the end of a run that was planned in `epoch`, and asks for the next after `pause`.
    pub(super) fn record(&mut self, epoch: u64, pause: Duration, now: Instant) {
        self.next = Some(now + if epoch == self.epoch { pause } else { FIRST_RETRY });
    }
}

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

    /// Makes a run due now. A run that is already in progress satisfies the request.
    pub(super) const fn request(&mut self) {
        self.next = None;
    }

    /// Marks a run in progress as out of date, so that it is repeated soon after it ends.
    pub(super) const fn invalidate_running(&mut self) {
        self.epoch += 1;
    }

    /// Makes a run due now. A run that is already in progress does not satisfy the request, and is repeated.
    pub(super) const fn request_fresh_run(&mut self) {
        self.request();
        self.invalidate_running();
    }

    /// Schedules the next run for `pause` after `now`. If the epoch has increased since the finished run was planned in
    /// `epoch`, its result is out of date, and the next run comes after [`FIRST_RETRY`] instead.
    pub(super) fn record(&mut self, epoch: u64, pause: Duration, now: Instant) {
        self.next = Some(now + if epoch == self.epoch { pause } else { FIRST_RETRY });
    }
}

//! Decides how long a run waits for something that must happen.

use std::time::{Duration, Instant};

use harness::PATIENCE;

use super::Stage;

const PROBE_INTERVAL: Duration = Duration::from_secs(20);
/// A wait ends after this time even if Pods keep starting, or the machine stays slow.
const LONGEST_WAIT: Duration = Duration::from_mins(10);

/// The patience of one wait. It begins anew with each Pod that starts, and whenever the API server answers slowly, because the
/// controller's requests then time out.
pub struct Patience {
    begun: Instant,
    renewed: Instant,
    probed: Instant,
    starts: usize,
}

impl Patience {
    pub fn new(starts: usize) -> Self {
        let now = Instant::now();
        Self { begun: now, renewed: now, probed: now, starts }
    }

    /// Returns how long the wait has lasted, once the patience is used up.
    pub fn used_up(&mut self, stage: &Stage, starts: usize) -> Option<Duration> {
        if starts > self.starts {
            self.starts = starts;
            self.renewed = Instant::now();
        }
        if self.probed.elapsed() > PROBE_INTERVAL {
            if !stage.answers_promptly() {
                self.renewed = Instant::now();
            }
            self.probed = Instant::now();
        }
        let waited = self.begun.elapsed();
        (self.renewed.elapsed() > PATIENCE || waited > LONGEST_WAIT).then_some(waited)
    }
}

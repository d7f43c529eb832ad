//! Decides how long a run waits for something that must happen.

use std::time::{Duration, Instant};

use covenant::process::clock;
use harness::PATIENCE;
use jiff::SignedDuration;

use super::Stage;

/// How long a run waits for an event before it looks at its Pods again.
pub const TICK: Duration = Duration::from_millis(250);
const PROBE_INTERVAL: Duration = Duration::from_secs(20);
/// A wait ends after this time even if Pods keep starting, or the machine stays slow.
const LONGEST_WAIT: Duration = Duration::from_mins(10);

/// A run whose Pods go on starting while it waits.
pub trait Ticking {
    fn stage(&self) -> &Stage;

    /// The number of Pods that have started so far.
    fn starts(&self) -> usize;

    /// Takes the events of at most one [`TICK`], and lets the Pods follow them.
    fn tick(&mut self);

    /// Runs just before a wait fails.
    fn before_giving_up(&mut self) {}

    fn pause(&mut self, time: SignedDuration) {
        let end = clock::now() + time;
        while clock::now() < end {
            self.tick();
        }
    }

    /// Waits until `missing` names nothing more.
    fn wait(&mut self, missing: impl Fn(&Self) -> Option<String>) {
        let mut patience = Patience::new(self.starts());
        while let Some(what) = missing(self) {
            if let Some(waited) = patience.used_up(self.stage(), self.starts()) {
                self.before_giving_up();
                panic!("{what}, after {} s", waited.as_secs());
            }
            self.tick();
        }
    }
}

/// The patience of one wait. It begins anew with each Pod that starts, and whenever the API server answers slowly, because the
/// controller's requests then time out.
struct Patience {
    begun: Instant,
    renewed: Instant,
    probed: Instant,
    starts: usize,
}

impl Patience {
    fn new(starts: usize) -> Self {
        let now = Instant::now();
        Self { begun: now, renewed: now, probed: now, starts }
    }

    /// Returns how long the wait has lasted, once the patience is used up.
    fn used_up(&mut self, stage: &Stage, starts: usize) -> Option<Duration> {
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

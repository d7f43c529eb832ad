//! The waits of a drop, and what ends them: the timeout, Ctrl-C, or a problem that does not pass.

use std::time::{Duration, Instant};

use crate::cli::exit::Failure;
use crate::cli::request::announce::Announcer;
use crate::cli::request::plan::request::Progress;
use crate::cli::request::wait::{BLOCKED, PAUSE};
use crate::cli::view::Target;
use crate::process::signals::{self, Termination};

const INTERRUPTED: &str = "interrupted";

/// Each error of its methods is the reason why the command stops.
pub(super) struct Pace<'a> {
    target: &'a Target,
    pub(super) signals: Termination,
    deadline: Instant,
    announcer: Announcer,
    blocked_since: Option<Instant>,
}

impl<'a> Pace<'a> {
    /// From now on, Ctrl-C no longer kills the process.
    pub(super) fn new(target: &'a Target, timeout: Duration) -> Result<Self, Failure> {
        Ok(Self {
            target,
            signals: signals::termination().map_err(Failure::unusable)?,
            deadline: Instant::now() + timeout,
            announcer: Announcer::default(),
            blocked_since: None,
        })
    }

    /// Runs `future` until Ctrl-C. A write must not be cancelled like this, because it would have an unknown outcome.
    pub(super) async fn interruptible<T>(&self, future: impl Future<Output = T>) -> Result<T, String> {
        tokio::select! {
            biased;
            () = self.signals.stop.cancelled() => Err(INTERRUPTED.to_owned()),
            result = future => Ok(result),
        }
    }

    pub(super) async fn check_interrupt(&self) -> Result<(), String> {
        // Another task receives the signal, so let it run.
        self.interruptible(tokio::task::yield_now()).await
    }

    /// Says what the command waits for, and pauses before the next poll.
    pub(super) async fn wait(&mut self, progress: Progress) -> Result<(), String> {
        let is_late = Instant::now() >= self.deadline;
        let blocked_since = self.blocked_since.take().unwrap_or_else(Instant::now);
        match progress {
            Progress::Blocked(why) if is_late || blocked_since.elapsed() >= BLOCKED => {
                return Err(format!("it {why}"));
            }
            Progress::Blocked(_) => self.blocked_since = Some(blocked_since),
            Progress::Pending(awaited) => self.announcer.announce(self.target, &awaited),
            _ => {}
        }

        if is_late {
            self.announcer.print_awaited(self.target);
            return Err("timed out".to_owned());
        }
        self.interruptible(tokio::time::sleep(PAUSE)).await
    }
}

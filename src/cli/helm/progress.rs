//! Shows how many renders are done, if standard error is a terminal and the wait is noticeable.

use std::cell::Cell;
use std::env;
use std::io::{self, IsTerminal as _, Write as _};
use std::pin::pin;
use std::time::{Duration, Instant};

const QUIET_START: Duration = Duration::from_millis(1500);
const REFRESH: Duration = Duration::from_millis(100);
const ERASE_LINE: &str = "\r\x1b[K";

pub(crate) struct Progress {
    is_wanted: bool,
    started: Instant,
    done: Cell<usize>,
    /// This grows during a scan, because a render can lead to further charts.
    total: Cell<usize>,
}

impl Progress {
    pub(crate) fn new() -> Self {
        // Some CI systems provide a terminal, but keep every line that is written to it.
        let is_log = env::var_os("CI").is_some() || env::var_os("TERM").is_some_and(|term| term == "dumb");
        let is_wanted = io::stderr().is_terminal() && !is_log;
        Self { is_wanted, started: Instant::now(), done: Cell::new(0), total: Cell::new(0) }
    }

    pub(crate) fn expect(&self, renders: usize) {
        self.total.set(self.total.get() + renders);
    }

    pub(crate) fn advance(&self) {
        self.done.set(self.done.get() + 1);
    }

    /// Keeps the counter up to date until `work` is done, and then erases it.
    pub(crate) async fn show_during(&self, work: impl Future<Output = ()>) {
        if !self.is_wanted {
            return work.await;
        }

        let mut work = pin!(work);
        let mut is_shown = false;
        while tokio::time::timeout(REFRESH, &mut work).await.is_err() {
            if self.started.elapsed() >= QUIET_START {
                let counter =
                    format!("{ERASE_LINE}rendering charts: {} of {}", self.done.get(), self.total.get());
                is_shown |= io::stderr().write_all(counter.as_bytes()).is_ok();
            }
        }

        if is_shown {
            let _ = io::stderr().write_all(ERASE_LINE.as_bytes());
        }
    }
}

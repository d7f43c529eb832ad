//! Tells the user what a request waits for.

use std::time::{Duration, Instant};

use crate::cli::exit::tell_steps;
use crate::cli::view::Target;

/// How long a state must last to be printed. The messages of passing states give advice that the user must not follow.
const LASTING: Duration = Duration::from_secs(2);

#[derive(Default)]
pub(super) struct Announcer {
    /// What the request waits for, and since when.
    awaited: Option<(String, Instant)>,
    announced: String,
}

impl Announcer {
    /// Prints the first thing that the request waits for at once, and the others if they last.
    pub(super) fn announce(&mut self, target: &Target, awaited: &str) {
        self.awaited.take_if(|(known, _)| known != awaited);
        let (_, since) = self.awaited.get_or_insert_with(|| (awaited.to_owned(), Instant::now()));
        if self.announced.is_empty() || since.elapsed() >= LASTING {
            self.print_awaited(target);
        }
    }

    pub(super) fn print_awaited(&mut self, target: &Target) {
        if let Some((awaited, _)) = &self.awaited
            && *awaited != self.announced
        {
            tell_steps(format!("{target} waits for {awaited}"));
            self.announced.clone_from(awaited);
        }
    }
}

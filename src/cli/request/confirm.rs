//! Asks the user before a request that is hard to undo.

use std::io::{self, IsTerminal as _, Write as _};

use crate::cli::exit::Failure;

/// Fails unless the user agrees on a terminal.
pub(super) fn confirm() -> Result<(), Failure> {
    if !io::stdin().is_terminal() {
        let what = "nothing was changed, because there is no terminal to ask for confirmation";
        return Err(Failure::new(what, "add --yes to go ahead"));
    }
    let _ = write!(io::stderr(), "Continue? [y/N] ");
    let answer = io::stdin().lines().next().and_then(Result::ok).unwrap_or_default();
    if matches!(answer.trim().to_ascii_lowercase().as_str(), "y" | "yes") {
        Ok(())
    } else {
        Err(Failure::stopped("nothing was changed"))
    }
}

//! Runs the `git` command, for queries that change nothing and use no network.

use std::path::Path;
use std::process::{Command, Stdio};

/// Prepares a Git command for the work tree whose top-level folder is `top`.
pub(crate) fn command(top: &Path, arguments: &[&str]) -> Command {
    let mut git = Command::new("git");
    // A file system monitor is a program that the repository's configuration names.
    git.args(["-c", "core.fsmonitor="]).args(arguments).current_dir(top).stdin(Stdio::null());
    // Inside a Git hook, these variables may point at a different repository.
    git.env_remove("GIT_DIR").env_remove("GIT_WORK_TREE");
    // If `top` has a damaged `.git`, Git would answer for an enclosing repository instead.
    if let Some(above) = top.parent() {
        git.env("GIT_CEILING_DIRECTORIES", above);
    }
    // In a partial clone, Git would download missing objects. `GIT_NO_LAZY_FETCH` prevents that. Older Git versions ignore
    // that variable, so also forbid all network protocols.
    git.env("GIT_NO_LAZY_FETCH", "1").env("GIT_ALLOW_PROTOCOL", "");
    git
}

/// Runs a Git command that prints paths with `-z`. Returns them without the slash that ends a folder's path, or `None` if
/// the command fails.
pub(crate) fn paths(top: &Path, arguments: &[&str]) -> Option<Vec<String>> {
    let output = command(top, arguments).output().ok().filter(|output| output.status.success())?;
    let text = String::from_utf8_lossy(&output.stdout);
    Some(text.split_terminator('\0').map(|path| path.trim_end_matches('/').to_owned()).collect())
}

//! Finds the folder in which the command-line tool keeps files between runs.

use std::env;
use std::path::PathBuf;

/// Returns `covenant/` under the user's cache folder, or `None` if neither XDG_CACHE_HOME nor HOME is set.
///
/// For root, the default is under `/var/cache` instead of the home folder. Root's demo runs PostgreSQL as `nobody`, and that
/// user cannot read binaries in root's home.
pub(crate) fn folder() -> Option<PathBuf> {
    let cache = if let Some(cache) = path_variable("XDG_CACHE_HOME") {
        cache
    } else if rustix::process::geteuid().is_root() {
        "/var/cache".into()
    } else if cfg!(target_os = "macos") {
        path_variable("HOME")?.join("Library/Caches")
    } else {
        path_variable("HOME")?.join(".cache")
    };
    Some(cache.join("covenant"))
}

/// Reads an environment variable as a path, and makes the path absolute. `None` if the variable is unset or empty.
pub(crate) fn path_variable(name: &str) -> Option<PathBuf> {
    env::var_os(name).filter(|value| !value.is_empty()).and_then(|value| std::path::absolute(value).ok())
}

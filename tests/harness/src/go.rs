//! Builds the Go programs under `tests/assets/`, which let tests call the Go libraries of other tools.

use std::io::Write as _;
use std::path::PathBuf;

use crate::environment::Command;
use crate::{repository, temporary_folder};

/// Builds the Go module `tests/assets/<name>`, and returns the path of the executable.
pub fn build(name: &str) -> PathBuf {
    // Write to stderr directly, because the test runner captures `eprintln!`.
    let _ = writeln!(std::io::stderr(), "building tests/assets/{name}; only the first time takes minutes");
    let program = temporary_folder().join(name);
    let built = Command::downloading("go")
        // Disable optimizations (`-N -l`): they would cost more build time than they save at run time.
        .args(["build", "-mod=readonly", "-trimpath", "-gcflags=all=-N -l", "-ldflags=-s -w", "-o"])
        .arg(&program)
        .arg(".")
        .current_dir(repository().join("tests/assets").join(name))
        .env("GOWORK", "off")
        .output()
        .expect("go is installed (1.26 or newer)");
    assert!(built.status.success(), "{}", String::from_utf8_lossy(&built.stderr));
    program
}

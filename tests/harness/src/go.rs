//! Builds the Go programs under `tests/assets/`, which let tests call the Go libraries of other tools.

use std::io::Write as _;
use std::path::PathBuf;

use crate::environment::Command;
use crate::{repository, temporary_folder};

/// Builds the Go module `tests/assets/<name>`, and returns the path of the executable.
pub fn build(name: &str) -> PathBuf {
    // Write to stderr directly, because the test runner captures `eprintln!`.
    let _ = writeln!(std::io::stderr(), "building tests/assets/{name}; only the first time takes minutes");
    let program = temporary_folder().join(format!("go-{name}"));
    let built = go(name)
        // Disable optimizations (`-N -l`) and debug information: they would cost more build time than they save at run time.
        .args([
            "build",
            "-mod=readonly",
            "-trimpath",
            "-gcflags=all=-N -l -dwarf=false",
            "-ldflags=-s -w",
            "-o",
        ])
        .arg(&program)
        .arg(".")
        .output()
        .expect("go is installed (1.27 or newer)");
    assert!(built.status.success(), "{}", String::from_utf8_lossy(&built.stderr));
    program
}

/// The read-only folder of `module`, which `tests/assets/<name>` depends on and has been built with.
pub fn dependency(name: &str, module: &str) -> PathBuf {
    let listed = go(name).args(["list", "-mod=readonly", "-m", "-f={{.Dir}}", module]).output().unwrap();
    assert!(listed.status.success(), "{}", String::from_utf8_lossy(&listed.stderr));
    String::from_utf8(listed.stdout).unwrap().trim().into()
}

fn go(name: &str) -> std::process::Command {
    let mut go = Command::downloading("go");
    go.current_dir(repository().join("tests/assets").join(name)).env("GOWORK", "off");
    go
}

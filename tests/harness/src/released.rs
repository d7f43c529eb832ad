//! The programs of release 0.2.0, for tests that roll back to it or compare with it.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use crate::environment::Command;
use crate::{repository, temporary_folder};

const COMMIT: &str = "01e260e9";
const VARIABLE: &str = "COVENANT_TEST_RELEASED_CONTROLLER";

/// The executable that the variable names, or else one that is built from the Git history.
pub fn controller() -> &'static Path {
    static PROGRAM: OnceLock<PathBuf> = OnceLock::new();
    PROGRAM.get_or_init(|| std::env::var_os(VARIABLE).map_or_else(build, PathBuf::from))
}

/// The command-line tool, which lies beside the controller.
pub fn tool() -> PathBuf {
    controller().with_file_name("covenant")
}

fn build() -> PathBuf {
    // Write to stderr directly, because the test runner captures `eprintln!`.
    let _ =
        writeln!(std::io::stderr(), "building the programs of {COMMIT}; only the first time takes minutes");
    let folder = temporary_folder().join(format!("released-{COMMIT}"));
    std::fs::create_dir_all(&folder).unwrap();
    let archive = folder.join("source.tar");

    run(Command::new("git").current_dir(repository()).args(["archive", COMMIT, "--output"]).arg(&archive));
    run(Command::new("tar").current_dir(&folder).arg("-xf").arg(&archive));
    run(Command::downloading("cargo").current_dir(&folder).args([
        "build",
        "--locked",
        "--bin=covenant",
        "--bin=covenant-controller",
        "--target-dir=target",
    ]));
    folder.join("target/debug/covenant-controller")
}

fn run(command: &mut std::process::Command) {
    let output = command.output().unwrap_or_else(|error| panic!("{command:?}: {error}"));
    assert!(
        output.status.success(),
        "{command:?}: {}\nFetch the whole Git history, or set {VARIABLE} to the controller of 0.2.0.",
        String::from_utf8_lossy(&output.stderr)
    );
}

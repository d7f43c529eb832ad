//! Helpers for the benchmarks that scan a generated repository.

use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};

/// Returns the path of a folder that does not exist yet.
pub fn new_folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let _ = std::fs::remove_dir_all(&folder);
    folder
}

pub fn write(top: &Path, path: &str, text: &str) {
    let path = top.join(path);
    std::fs::create_dir_all(path.parent().expect("a parent")).expect("a folder");
    std::fs::write(path, text).expect("a file");
}

/// Makes `top` a Git repository with all its files in one commit.
pub fn commit(top: &Path) {
    run(top, "git", &["init", "-q"]);
    run(top, "git", &["add", "."]);
    let settings = ["-c", "user.name=bench", "-c", "user.email=bench@example.com", "-c", "gc.auto=0"];
    let commit = ["commit", "-qm", "Generate", "--no-gpg-sign", "--no-verify"];
    run(top, "git", &[&settings[..], &commit].concat());
}

pub fn run(folder: &Path, program: &str, arguments: &[&str]) {
    let status = Command::new(program).args(arguments).current_dir(folder).stdout(Stdio::null()).status();
    assert!(status.expect("it starts").success(), "{program} {arguments:?}");
}

/// Prints each (description, value, limit). Fails if a value exceeds its limit.
pub fn report(figures: &[(String, f64, f64)]) -> ExitCode {
    for (figure, value, limit) in figures {
        println!("{figure}\t{value:.3}\tat most {limit}");
    }
    if figures.iter().all(|(_, value, limit)| value <= limit) { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

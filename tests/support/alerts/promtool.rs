//! Builds promtool from the Go module pinned in `tests/assets/prometheus`, and keeps it in the user's cache folder. Progress is
//! written directly to stderr, because the test runner captures `eprintln!`.

use std::fs::File;
use std::io::{BufRead as _, BufReader, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// The version of Prometheus' Go module, as pinned in `tests/assets/prometheus/go.mod`. Module versions differ from release
/// numbers: for example, module v0.316.0 is Prometheus 3.16.0.
const VERSION: &str = "v0.316.0";
const PACKAGE: &str = "github.com/prometheus/prometheus/cmd/promtool";

/// Returns the path of promtool, building it if needed.
pub fn ensure() -> PathBuf {
    let module = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/assets/prometheus");
    let pinned = std::fs::read_to_string(module.join("go.mod")).unwrap();
    assert!(
        pinned.contains(&format!("github.com/prometheus/prometheus {VERSION}")),
        "tests/assets/prometheus/go.mod pins another version than {VERSION}"
    );
    let folder = cache().join("covenant/prometheus").join(VERSION);
    std::fs::create_dir_all(&folder).unwrap();
    let target = folder.join("promtool");
    // The lock prevents concurrent builds. The kernel releases it if a process dies.
    let lock = File::options().create(true).truncate(false).write(true).open(folder.join(".lock")).unwrap();
    lock.lock().unwrap();
    if !target.is_file() {
        let partial = folder.join(".promtool.partial");
        build(&module, &partial);
        std::fs::rename(&partial, &target).unwrap();
    }
    target
}

fn cache() -> PathBuf {
    let set = |name: &str| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    set("XDG_CACHE_HOME")
        .or_else(|| Some(set("HOME")?.join(".cache")))
        .expect("HOME or XDG_CACHE_HOME is set")
}

/// Builds promtool without service discovery, which rule tests do not need. This cuts the build time to a third.
fn build(module: &Path, file: &Path) {
    let say = |words: &str| {
        let _ = writeln!(std::io::stderr(), "building promtool {VERSION}: {words}");
    };
    say("from its Go module; only the first time takes minutes");
    let started = Instant::now();
    let mut child = Command::new("go")
        .args(["build", "-v", "-mod=readonly", "-trimpath", "-tags=remove_all_sd", "-ldflags=-s -w", "-o"])
        .arg(file)
        .arg(PACKAGE)
        .current_dir(module)
        .env("GOWORK", "off")
        .stderr(Stdio::piped())
        .spawn()
        .expect("go is installed (1.26 or newer)");
    let (mut packages, mut shown, mut last) = (0, Instant::now(), String::new());
    for line in BufReader::new(child.stderr.take().unwrap()).lines() {
        last = line.unwrap();
        packages += 1;
        if shown.elapsed() > Duration::from_secs(10) {
            shown = Instant::now();
            say(&format!("{packages} packages or modules, {} s", started.elapsed().as_secs()));
        }
    }
    assert!(child.wait().unwrap().success(), "promtool cannot be built in {}: {last}", module.display());
    say(&format!("done, {} s", started.elapsed().as_secs()));
}

//! Helpers for tests against a real API server. All tests in a process share one control plane, which starts on first use
//! and stops when the process exits. Each test gets its own namespace.
//!
//! `COVENANT_TEST_KUBERNETES` selects the Kubernetes version, such as `1.34`. If it is not set, the tests use the binaries
//! in `KUBEBUILDER_ASSETS`, or else 1.34.
//!
//! The submodules contain helpers for several test crates, and no tests:
//!
//! - [`installation`]: a control plane with a running webhook
//! - [`certificates`]: the environment for certificate tests
//! - [`probe`]: a scripted fake webhook
//! - [`fault`]: a proxy that injects API server failures
//! - [`rest`]: raw API requests
//! - [`claims`]: validation test cases for the PostgreSQL kinds
//! - [`health`]: health and metrics endpoints
//! - [`program`]: running the CLI
//! - [`postgresql`]: the PostgreSQL versions under test
//! - [`running`]: controllers inside the test process

pub mod audit;
pub mod certificates;
pub mod claims;
pub mod fault;
pub mod go;
pub mod health;
pub mod installation;
pub mod pool;
pub mod postgresql;
pub mod probe;
pub mod program;
pub mod rest;
pub mod running;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use covenant::controlplane::{
    Binaries, ControlPlane, ETCD, KUBE_APISERVER, KUBE_CONTROLLER_MANAGER, Output, Signal, Version,
};
use kube::config::{KubeConfigOptions, Kubeconfig};

/// The `covenant` binary that Cargo built for this test.
pub const COVENANT: &str = env!("CARGO_BIN_EXE_covenant");

/// How long a test waits for a condition. It guards against hangs and is not a performance limit.
pub const PATIENCE: Duration = Duration::from_mins(2);

/// The Kubernetes binaries of the version under test, fetched or built if needed.
pub fn binaries() -> Result<Binaries, String> {
    let asked = std::env::var("COVENANT_TEST_KUBERNETES").unwrap_or_default();
    let asked = if asked.is_empty() { None } else { Some(Version::parse(&asked)?) };
    Binaries::obtain(asked).map_err(|error| error.to_string())
}

/// Starts a new control plane for the caller. Most tests should use the shared [`control_plane`] instead.
pub fn start_control_plane() -> Result<ControlPlane, String> {
    ControlPlane::start(&binaries()?, &audit::FLAGS).map_err(|error| error.to_string())
}

/// A dedicated control plane for one test. Dropping this guard stops the control plane's processes, so that they do not slow
/// down later tests. The `ControlPlane` value itself is leaked, to get a `'static` reference.
pub struct OwnControlPlane(&'static ControlPlane);

impl OwnControlPlane {
    #[track_caller]
    pub fn start() -> Self {
        Self(Box::leak(Box::new(start_control_plane().expect("a control plane"))))
    }

    pub fn as_static(&self) -> &'static ControlPlane {
        self.0
    }
}

impl Drop for OwnControlPlane {
    fn drop(&mut self) {
        for part in [KUBE_CONTROLLER_MANAGER, KUBE_APISERVER, ETCD] {
            let _ = self.0.processes().stop(part, Signal::TERM, Duration::ZERO);
        }
    }
}

/// The control plane that all tests of this process share.
pub fn control_plane() -> &'static ControlPlane {
    static SHARED: OnceLock<Result<ControlPlane, String>> = OnceLock::new();
    match SHARED.get_or_init(start_control_plane) {
        Ok(plane) => plane,
        Err(error) => panic!("no control plane: {error}"),
    }
}

/// Creates a client with administrator permissions, tied to the current Tokio runtime.
pub async fn admin_client(plane: &ControlPlane) -> kube::Client {
    let kubeconfig = Kubeconfig::read_from(plane.kubeconfig()).expect("a kubeconfig");
    let config = kube::Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await;
    config.expect("a configuration").try_into().expect("a client")
}

/// Waits until API discovery lists the kinds of all CRDs. `kubectl wait` is not enough: it fails on a CRD that has no
/// conditions yet, and discovery lags behind the `Established` condition.
#[track_caller]
pub fn wait_for_definitions(plane: &ControlPlane) {
    let kubectl = |arguments: &[&str]| plane.kubectl(arguments, None).expect("kubectl runs");
    let names = kubectl(&["get", "crd", "-o", "jsonpath={.items[*].metadata.name}"]).success();
    eventually("the definitions are served", || {
        let served = kubectl(&["api-resources", "-o", "name"]).stdout;
        names.split_whitespace().all(|name| served.lines().any(|line| line == name)).then_some(())
    });
}

/// Creates a namespace for one test and returns its name, which starts with `prefix`.
pub fn namespace(prefix: &str) -> String {
    static COUNT: AtomicU32 = AtomicU32::new(0);
    let name = format!("{prefix}-{}", COUNT.fetch_add(1, Ordering::Relaxed));
    kubectl(&["create", "namespace", &name]).success();
    name
}

/// Writes an executable shell script.
///
/// Uses a child process, so that this process never opens the file. Otherwise a fork in another thread could inherit the
/// open file, and running the script would fail with "Text file busy" (ETXTBSY).
pub fn script(path: &Path, text: &str) -> PathBuf {
    let mut command = Command::new("/bin/sh");
    command.args([
        "-c",
        "mkdir -p \"$(dirname \"$1\")\" && printf '#!/bin/sh\\n%s\\n' \"$2\" > \"$1\" && chmod 755 \"$1\"",
    ]);
    assert!(command.arg("sh").arg(path).arg(text).status().expect("sh runs").success());
    path.to_owned()
}

/// Runs `kubectl` as the administrator.
pub fn kubectl(arguments: &[&str]) -> Output {
    control_plane().kubectl(arguments, None).expect("kubectl runs")
}

/// Runs `kubectl` as the administrator with `input` on its standard input, for `-f -`.
pub fn kubectl_with_input(arguments: &[&str], input: &str) -> Output {
    control_plane().kubectl(arguments, Some(input)).expect("kubectl runs")
}

/// Runs `kubectl` as the administrator of `plane`; it must succeed. Returns its standard output.
#[track_caller]
pub fn kubectl_on(plane: &ControlPlane, arguments: &[&str], input: Option<&str>) -> String {
    plane.kubectl(arguments, input).expect("kubectl runs").success()
}

/// Assertions on the result of a `kubectl` command.
pub trait Finished {
    /// Asserts that the command succeeded, and returns its stdout.
    fn success(self) -> String;
    /// Asserts that the command failed, and returns its stderr.
    fn failure(self) -> String;
}

impl Finished for Output {
    #[track_caller]
    fn success(self) -> String {
        assert!(self.is_success(), "kubectl failed: {self:#?}");
        self.stdout
    }

    #[track_caller]
    fn failure(self) -> String {
        assert!(!self.is_success(), "kubectl succeeded: {self:#?}");
        self.stderr
    }
}

/// Calls `poll` until it returns `Some`, and returns that value. Fails the test after [`PATIENCE`].
#[track_caller]
pub fn eventually<T>(what: &str, poll: impl FnMut() -> Option<T>) -> T {
    eventually_or(what, poll, String::new)
}

/// Like [`eventually`], but on a timeout it calls `instead` to add the actual state to the failure message.
#[track_caller]
pub fn eventually_or<T>(what: &str, poll: impl FnMut() -> Option<T>, instead: impl FnOnce() -> String) -> T {
    eventually_within(PATIENCE, what, poll, instead)
}

/// Like [`eventually_or`], with a custom timeout.
#[track_caller]
pub fn eventually_within<T>(
    limit: Duration,
    what: &str,
    mut poll: impl FnMut() -> Option<T>,
    instead: impl FnOnce() -> String,
) -> T {
    let end = Instant::now() + limit;
    loop {
        let begun = Instant::now();
        if let Some(found) = poll() {
            return found;
        }
        assert!(Instant::now() < end, "{what}: not within {} s{}", limit.as_secs(), instead());
        // Sleep at least as long as the poll took, so that an expensive poll does not hog the CPU.
        std::thread::sleep(begun.elapsed().max(Duration::from_millis(50)));
    }
}

//! What tests against a real API server share: one control plane for the whole test process, started on first use,
//! and a namespace of its own for each test.
//!
//! `COVENANT_TEST_KUBERNETES` chooses the version (`1.34`); without it the one in `KUBEBUILDER_ASSETS` runs, else 1.34. At the
//! end of the process everything ends by itself.
//!
//! The modules are helpers for several test crates: an installed Covenant ([`installation`]), certificate tests
//! ([`certificates`]), misbehaving endpoints and proxies ([`probe`], [`fault`]), raw API requests ([`rest`]), valid and
//! invalid claims ([`claims`]), health listeners ([`health`]), running the CLI ([`program`]), PostgreSQL versions
//! ([`postgresql`]), and in-process controllers ([`running`]). They contain no tests.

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

/// Starts a control plane that the caller owns. Most tests use the shared one.
pub fn start_control_plane() -> Result<ControlPlane, String> {
    ControlPlane::start(&binaries()?, &audit::FLAGS).map_err(|error| error.to_string())
}

/// A control plane for one test. The `'static` reference stays valid, but the processes stop on drop, so that they do not slow
/// later tests.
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

/// A client with the administrator's rights, on the runtime that this is called in.
pub async fn admin_client(plane: &ControlPlane) -> kube::Client {
    let kubeconfig = Kubeconfig::read_from(plane.kubeconfig()).expect("a kubeconfig");
    let config = kube::Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await;
    config.expect("a configuration").try_into().expect("a client")
}

/// Waits until all CustomResourceDefinitions are established and `kubectl` finds their kinds. `kubectl wait` would not do: it
/// fails on a definition that has no conditions yet, and discovery lags behind the condition.
#[track_caller]
pub fn wait_for_definitions(plane: &ControlPlane) {
    let kubectl = |arguments: &[&str]| plane.kubectl(arguments, None).expect("kubectl runs");
    let names = kubectl(&["get", "crd", "-o", "jsonpath={.items[*].metadata.name}"]).success();
    eventually("the definitions are served", || {
        let served = kubectl(&["api-resources", "-o", "name"]).stdout;
        names.split_whitespace().all(|name| served.lines().any(|line| line == name)).then_some(())
    });
}

/// Makes a namespace for one test and returns its name, which begins with `prefix`.
pub fn namespace(prefix: &str) -> String {
    static COUNT: AtomicU32 = AtomicU32::new(0);
    let name = format!("{prefix}-{}", COUNT.fetch_add(1, Ordering::Relaxed));
    kubectl(&["create", "namespace", &name]).success();
    name
}

/// Writes an executable shell script. A child process writes it: otherwise a concurrent fork could inherit the open file, and
/// running it would fail with ETXTBSY.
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

/// Assertions on a finished `kubectl`.
pub trait Finished {
    /// Its standard output; fails the test if it did not succeed.
    fn success(self) -> String;
    /// Its standard error; fails the test if it succeeded.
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

/// Waits until `look` finds something; fails the test when that takes longer than [`PATIENCE`].
#[track_caller]
pub fn eventually<T>(what: &str, look: impl FnMut() -> Option<T>) -> T {
    eventually_or(what, look, String::new)
}

/// Like [`eventually`]. On a timeout, `instead` describes the actual state.
#[track_caller]
pub fn eventually_or<T>(what: &str, look: impl FnMut() -> Option<T>, instead: impl FnOnce() -> String) -> T {
    eventually_within(PATIENCE, what, look, instead)
}

/// Like [`eventually_or`], with another time limit.
#[track_caller]
pub fn eventually_within<T>(
    limit: Duration,
    what: &str,
    mut look: impl FnMut() -> Option<T>,
    instead: impl FnOnce() -> String,
) -> T {
    let end = Instant::now() + limit;
    loop {
        let begun = Instant::now();
        if let Some(found) = look() {
            return found;
        }
        assert!(Instant::now() < end, "{what}: not within {} s{}", limit.as_secs(), instead());
        // Polling may run a program, so sleep at least as long as the poll took.
        std::thread::sleep(begun.elapsed().max(Duration::from_millis(50)));
    }
}

//! What tests against a real API server share: one control plane for the whole test process, started on first use,
//! and a namespace of its own for each test.
//!
//! `COVENANT_TEST_KUBERNETES` chooses the version (`1.34`); without it the one in `KUBEBUILDER_ASSETS` runs, else 1.34. At the
//! end of the process everything ends by itself.
//!
//! The modules are what more than one such program uses: Covenant installed ([`installation`]), the certificates' world
//! ([`certificates`]), endpoints and proxies that misbehave ([`probe`], [`fault`]), requests with all that comes back
//! ([`rest`]), claims that are right or wrong ([`claims`]), health listeners ([`health`]), the program as a person runs it
//! ([`program`]), the versions of PostgreSQL ([`postgresql`]), and parts of the controller inside the test ([`running`]). No
//! test stands here.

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

/// How long a condition may take to come true before a test fails. It is a guard, not a measure.
pub const PATIENCE: Duration = Duration::from_mins(2);

/// Kubernetes' programs of the version that this test run is about, fetched or built if need be.
pub fn binaries() -> Result<Binaries, String> {
    let asked = std::env::var("COVENANT_TEST_KUBERNETES").unwrap_or_default();
    let asked = if asked.is_empty() { None } else { Some(Version::parse(&asked)?) };
    Binaries::obtain(asked).map_err(|error| error.to_string())
}

/// Starts a control plane that the caller owns. Most tests use the shared one.
pub fn start_control_plane() -> Result<ControlPlane, String> {
    ControlPlane::start(&binaries()?, &audit::FLAGS).map_err(|error| error.to_string())
}

/// A control plane of one test's own. What the test starts may keep the reference; the processes end with this value, so that
/// they do not idle beside the tests that follow.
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

/// Writes a shell script that can be run at once. A process of its own writes it: a file that this process has open for
/// writing may be inherited by a child that another thread starts meanwhile, and then the system refuses to run it.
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

/// What tests ask of a finished `kubectl`.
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

/// The same; `instead` says what there is in place of what was waited for.
#[track_caller]
pub fn eventually_or<T>(what: &str, look: impl FnMut() -> Option<T>, instead: impl FnOnce() -> String) -> T {
    eventually_within(PATIENCE, what, look, instead)
}

/// The same with another time limit.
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
        // A look may run a program: at least half of the time is left to what is waited for.
        std::thread::sleep(begun.elapsed().max(Duration::from_millis(50)));
    }
}

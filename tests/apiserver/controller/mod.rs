//! Tests of the controller binary against a real API server, with its production service account and RBAC roles.
//! No webhook runs in these tests.

mod affected;
mod caller;
mod clocks;
mod commit;
mod contracts;
mod corpus;
mod definitions;
mod election;
mod endurance;
pub(crate) mod external_secrets;
mod leaks;
mod lost_lease;
mod monitoring;
mod partitioned;
mod paused;
mod restart_model;
mod restarts;
mod scan;
mod scan_kinds;
mod scan_live;
mod scan_pods;
mod slow_writes;
mod stored;
mod sync_guard;
mod workloads;

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use covenant::controlplane::{ControlPlane, Signal};
use covenant::process::clock;
use jiff::{SignedDuration, Timestamp};
use serde_json::Value;

use crate::environment::Command;
use crate::support::health::{ask, free_port, metric};
use crate::support::{Finished as _, cluster, eventually, namespace};

const CONTROLLER: &str = env!("CARGO_BIN_EXE_covenant-controller");
const MANIFESTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/manifests");

/// Runs `kubectl` as the cluster administrator and returns its output. Panics if the command fails.
#[track_caller]
fn kubectl(arguments: &[&str]) -> String {
    cluster().kubectl(arguments, None).expect("kubectl runs").success()
}

/// Applies objects written as YAML or JSON.
#[track_caller]
fn apply(objects: &str) {
    cluster().kubectl(&["apply", "-f", "-"], Some(objects)).expect("kubectl runs").success();
}

/// Reads an object, given as `[kind, namespace, name]`. An empty name reads the list.
#[track_caller]
fn get([kind, namespace, name]: &[&str; 3]) -> Value {
    cluster().get(kind, namespace, name)
}

/// The condition of this type, as `(status, reason)`.
fn condition(object: &Value, type_: &str) -> Option<(String, String)> {
    let conditions = object["status"]["conditions"].as_array()?;
    let found = conditions.iter().find(|condition| condition["type"] == type_)?;
    Some((found["status"].as_str()?.to_owned(), found["reason"].as_str()?.to_owned()))
}

/// Waits until a condition has this status and reason, and returns the object.
#[track_caller]
fn until([kind, namespace, name]: &[&str; 3], type_: &str, status: &str, reason: &str) -> Value {
    let wanted = Some((status.to_owned(), reason.to_owned()));
    cluster().wait_for(kind, namespace, name, |found| condition(found, type_) == wanted)
}

/// Calls `set` with a deadline in the near future, and returns once `is_seen` holds before it. If the machine is too slow for
/// that, tries again with a later deadline.
#[track_caller]
fn before_a_deadline(what: &str, set: impl Fn(Timestamp), is_seen: impl Fn() -> bool) {
    let in_time = [10, 30, 90].into_iter().any(|seconds| {
        let deadline = clock::now() + SignedDuration::from_secs(seconds);
        set(deadline);
        eventually(what, || if is_seen() { Some(true) } else { (clock::now() > deadline).then_some(false) })
    });
    assert!(in_time, "{what}: not before any deadline");
}

/// A running `covenant-controller` process, managed by the test control plane's process supervisor.
pub struct Controller {
    plane: &'static ControlPlane,
    name: String,
    pid: u32,
    port: u16,
    log: PathBuf,
}

impl Controller {
    /// Starts a controller with its production service account.
    fn start(name: &str, arguments: &[&str]) -> Self {
        Self::start_as(cluster(), "covenant-controller", name, arguments)
    }

    /// Starts a controller that watches only `namespace`, without leader election.
    fn alone(namespace: &str) -> Self {
        Self::start(namespace, &["--leader-elect=false", "--watch-namespace", namespace])
    }

    /// Starts a controller with the token of the service account `account`.
    pub fn start_as(plane: &'static ControlPlane, account: &str, name: &str, arguments: &[&str]) -> Self {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let kubeconfig = plane.kubeconfig_for_service_account("covenant-system", account).expect("a token");
        Self::start_with(
            plane,
            &kubeconfig,
            &format!("{name}-{}", COUNT.fetch_add(1, Ordering::Relaxed)),
            arguments,
        )
    }

    /// Starts a controller with this kubeconfig.
    fn start_with(plane: &'static ControlPlane, kubeconfig: &Path, name: &str, arguments: &[&str]) -> Self {
        let name = format!("controller-{name}");
        let port = free_port();
        let log = plane.processes().log_file(&name);
        let mut command = Command::new(CONTROLLER);
        command.arg("--kubeconfig").arg(kubeconfig).env("HOSTNAME", &name);
        command.args([&format!("--metrics-listen=127.0.0.1:{port}"), "--log-level=trace"]).args(arguments);
        let pid = plane.processes().start(&name, command).expect("the controller starts");
        let controller = Self { plane, name, pid, port, log };
        eventually("the controller answers", || controller.try_http("/livez"));
        controller
    }

    /// Waits until `/readyz` succeeds.
    #[track_caller]
    fn ready(&self) -> &Self {
        eventually("the controller is ready", || (self.http("/readyz").0 == 200).then_some(()));
        self
    }

    fn try_http(&self, path: &str) -> Option<(u16, String)> {
        ask(self.port, path)
    }

    /// Sends a GET request to the controller's health and metrics port. Returns the status code and body.
    #[track_caller]
    fn http(&self, path: &str) -> (u16, String) {
        self.try_http(path).expect("the health listener answers")
    }

    /// The value of the metric series `line`, given as its name and labels. Returns 0 if the series does not exist.
    #[track_caller]
    fn metric(&self, line: &str) -> f64 {
        metric(self.port, line)
    }

    /// How many SecretContract reconciles the controller has run.
    #[track_caller]
    fn passes(&self) -> f64 {
        self.metric("covenant_reconcile_seconds_count{kind=\"SecretContract\"}")
    }

    fn log(&self) -> String {
        std::fs::read_to_string(&self.log).expect("the log")
    }

    /// Sends SIGTERM, waits, and returns the exit code.
    pub fn stop(self) -> Option<i32> {
        self.plane
            .processes()
            .stop(&self.name, Signal::TERM, Duration::from_secs(40))
            .expect("it ends")
            .code()
    }

    fn kill(self) {
        self.crash();
    }

    /// Starts the process again after [`Self::crash`], on the same port.
    fn start_again(&self) {
        self.plane.processes().start_again(&self.name).expect("the controller starts");
    }

    fn crash(&self) {
        self.plane.processes().signal(&self.name, Signal::KILL);
        self.plane.processes().wait(&self.name, Duration::from_secs(30)).expect("it is gone");
    }
}

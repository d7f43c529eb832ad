//! The binary `covenant-controller`, running in a test's cluster.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use covenant::controlplane::Signal;

use crate::environment::Command;
use crate::health::{Response, ask, free_port, metric};
use crate::{Cluster, binary, cluster, eventually, wait_until};

/// A running `covenant-controller` process, managed by the test control plane's process supervisor.
pub struct Controller {
    pub cluster: &'static Cluster,
    pub name: String,
    pub pid: u32,
    pub port: u16,
    pub log: PathBuf,
}

impl Controller {
    /// Starts a controller with its production service account.
    pub fn start(name: &str, arguments: &[&str]) -> Self {
        Self::start_as(cluster(), "covenant-controller", name, arguments)
    }

    /// Starts a controller that watches only `namespace`, without leader election.
    pub fn alone(namespace: &str) -> Self {
        Self::start(namespace, &["--leader-elect=false", "--watch-namespace", namespace])
    }

    /// Like [`Self::alone`], but waits until the controller is ready.
    #[track_caller]
    pub fn ready_in(namespace: &str) -> Self {
        let controller = Self::alone(namespace);
        controller.ready();
        controller
    }

    /// Starts a controller with the token of the service account `account`.
    pub fn start_as(cluster: &'static Cluster, account: &str, name: &str, arguments: &[&str]) -> Self {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let kubeconfig = cluster.kubeconfig_of("covenant-system", account);
        Self::start_with(
            cluster,
            &kubeconfig,
            &format!("{name}-{}", COUNT.fetch_add(1, Ordering::Relaxed)),
            arguments,
        )
    }

    /// Starts a controller with this kubeconfig.
    pub fn start_with(cluster: &'static Cluster, kubeconfig: &Path, name: &str, arguments: &[&str]) -> Self {
        Self::start_program(&binary("covenant-controller"), cluster, kubeconfig, name, arguments)
    }

    /// Like [`Self::start_with`], for any build of the controller.
    pub fn start_program(
        program: &Path,
        cluster: &'static Cluster,
        kubeconfig: &Path,
        name: &str,
        arguments: &[&str],
    ) -> Self {
        let name = format!("controller-{name}");
        let port = free_port();
        let log = cluster.processes().log_file(&name);
        crate::report::add_file(&log);
        let mut command = Command::new(program);
        command.arg("--kubeconfig").arg(kubeconfig).env("HOSTNAME", &name);
        command.args([&format!("--metrics-listen=127.0.0.1:{port}"), "--log-level=trace"]).args(arguments);
        let pid = cluster.processes().start(&name, command).expect("the controller starts");
        let controller = Self { cluster, name, pid, port, log };
        eventually("the controller answers", || controller.try_http("/livez"));
        controller
    }

    /// Waits until `/readyz` succeeds.
    #[track_caller]
    pub fn ready(&self) -> &Self {
        wait_until("the controller is ready", || self.http("/readyz").code == 200);
        self
    }

    pub fn try_http(&self, path: &str) -> Option<Response> {
        ask(self.port, path)
    }

    /// Sends a GET request to the controller's health and metrics port. Returns the status code and body.
    #[track_caller]
    pub fn http(&self, path: &str) -> Response {
        self.try_http(path).expect("the health listener answers")
    }

    /// The value of the metric series `line`, given as its name and labels. Returns 0 if the series does not exist.
    #[track_caller]
    pub fn metric(&self, line: &str) -> f64 {
        metric(self.port, line)
    }

    /// How many SecretContract reconciles the controller has run.
    #[track_caller]
    pub fn passes(&self) -> f64 {
        self.metric("covenant_reconcile_seconds_count{kind=\"SecretContract\"}")
    }

    pub fn log(&self) -> String {
        std::fs::read_to_string(&self.log).expect("the log")
    }

    /// Sends SIGTERM, waits, and returns the exit code.
    pub fn stop(self) -> Option<i32> {
        self.cluster
            .processes()
            .stop(&self.name, Signal::TERM, Duration::from_secs(40))
            .expect("it ends")
            .code()
    }

    pub fn kill(self) {
        self.crash();
    }

    /// Starts the process again after [`Self::crash`], on the same port.
    pub fn start_again(&self) {
        self.cluster.processes().start_again(&self.name).expect("the controller starts");
    }

    pub fn crash(&self) {
        self.cluster.processes().signal(&self.name, Signal::KILL);
        self.cluster.processes().wait(&self.name, Duration::from_secs(30)).expect("it is gone");
    }
}

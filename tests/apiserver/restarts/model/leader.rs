//! The controllers of one run. They are installed in the run's namespace, so that they have a Lease of their own, and runs
//! can share a cluster.

use std::path::Path;
use std::time::Duration;

use covenant::controlplane::Signal;
use harness::controller::Controller;
use harness::wait_until;
use serde_json::json;

use super::Stage;
use super::common::Limits;

/// How a leader ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    Shutdown,
    Crash,
}

/// Gives the controller's account what it has in `covenant-system`.
pub fn install(stage: &Stage, namespace: &str) {
    for mut object in stage.cluster.manifests("rbac") {
        let name = &object["metadata"]["name"];
        let is_needed = (name == "covenant-controller" || name == "covenant-fingerprint")
            && object["metadata"]["namespace"].is_string()
            && object["kind"] != "ServiceAccount";
        if is_needed {
            object["metadata"]["namespace"] = json!(namespace);
            if object["kind"] == "Secret" {
                // An admission policy lets the controller store a key only in the namespace of its account.
                object["stringData"] = json!({"key": "k".repeat(32)});
            }
            stage.cluster.create(&object);
        }
    }
    let lease = json!({"verb": "create", "group": "coordination.k8s.io", "resource": "leases", "namespace": namespace});
    wait_until("the role is in force", || {
        stage.cluster.allows("system:serviceaccount:covenant-system:covenant-controller", &lease)
    });
}

/// A controller that leads, or waits for the Lease. Dropping it kills the process.
pub struct Leader(Controller);

impl Leader {
    pub fn start(stage: &Stage, kubeconfig: &Path, namespace: &str, number: usize, limits: Limits) -> Self {
        let flags = [
            format!("--namespace={namespace}"),
            format!("--watch-namespace={namespace}"),
            format!("--restart-delay={}s", limits.delay_seconds),
            format!("--restart-interval={}s", limits.interval_seconds),
            format!("--restarts-at-once={}", limits.at_once),
            // A routine check would hide a missed wake-up.
            "--recheck-interval=1h".to_owned(),
        ];
        let flags = flags.each_ref().map(String::as_str);
        Self(Controller::start_with(stage.cluster, kubeconfig, &format!("{namespace}-{number}"), &flags))
    }

    pub fn leads(&self) -> bool {
        self.0.log().contains("this process is the leader")
    }

    /// Starts the process again if it has lost its Lease, which can happen on a busy machine. Any other exit is a failure.
    pub fn keep_running(&self) {
        let processes = self.0.cluster.processes();
        if let Some(status) = processes.exited(&self.0.name) {
            let log = processes.last_lines(&self.0.name);
            assert!(log.contains("leadership is lost"), "the controller ended with {status}:\n{log}");
            self.0.start_again();
        }
    }

    pub fn end(self, end: End) {
        if end == End::Shutdown {
            let grace = Duration::from_secs(40);
            self.0.cluster.processes().stop(&self.0.name, Signal::TERM, grace).unwrap();
        }
    }
}

impl Drop for Leader {
    fn drop(&mut self) {
        self.0.crash();
    }
}

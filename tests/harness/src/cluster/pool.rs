//! The pool of clusters. It starts a cluster only if none is idle, so there are never more clusters than running tests.

use std::cell::OnceCell;
use std::ops::Deref;
use std::sync::Mutex;
use std::time::Duration;

use covenant::controlplane::{ETCD, KUBE_APISERVER, KUBE_CONTROLLER_MANAGER, Signal};

use super::Cluster;
use super::install::Baseline;
use crate::{audit, report};

const COMPONENTS: [&str; 3] = [ETCD, KUBE_APISERVER, KUBE_CONTROLLER_MANAGER];

static IDLE: Mutex<Vec<(&'static Cluster, Baseline)>> = Mutex::new(Vec::new());

/// Returns the current test's cluster. The first call takes it from the pool, and the end of the test gives it back.
#[track_caller]
pub fn cluster() -> &'static Cluster {
    thread_local!(static CURRENT: OnceCell<ClusterGuard> = const { OnceCell::new() });
    // The test runner names each thread after its test. Any other thread would silently get a second cluster.
    let is_test = std::thread::current().name().is_some_and(|name| name.contains("::"));
    assert!(is_test, "call cluster() on the test's own thread, and pass the result to other threads");
    CURRENT.with(|current| current.get_or_init(ClusterGuard::take).as_static())
}

/// Stops an idle cluster, if there is one. Call this before starting an API server outside the pool.
pub fn make_room() {
    if let Some(idle) = ClusterGuard::idle() {
        drop(idle.disposable());
    }
}

/// The exclusive use of a cluster. Dropping the guard kills the processes that the test started in the cluster.
pub struct ClusterGuard {
    cluster: &'static Cluster,
    /// The state to which the cluster is reset for the next test. `None` if it must be stopped instead.
    baseline: Option<Baseline>,
}

impl ClusterGuard {
    /// Takes a cluster with Covenant's CRDs, namespaces, roles and admission policies. No webhook or controller runs.
    pub fn take() -> Self {
        while let Some(mut guard) = Self::idle() {
            if guard.reset() {
                return guard;
            }
        }
        Self::installed(&audit::FLAGS)
    }

    /// Like [`Self::take`], but starts a new cluster whose kube-apiserver gets `flags`.
    pub fn with_flags(flags: &[&str]) -> Self {
        make_room();
        Self::installed(flags).disposable()
    }

    /// Starts a cluster without Covenant's manifests, for tests of installing them.
    pub fn empty() -> Self {
        make_room();
        Self::new(Cluster::start(&audit::FLAGS), None)
    }

    /// Keeps the cluster from being reused. A test needs this only if it bypasses the API server, such as by writing to etcd.
    #[must_use]
    pub fn disposable(mut self) -> Self {
        self.baseline = None;
        self
    }

    /// Undoes all changes to the cluster. Returns false if the cluster cannot be used again.
    pub fn reset(&mut self) -> bool {
        self.baseline = self.baseline.take().and_then(|baseline| self.cluster.reset_to(baseline));
        self.baseline.is_some()
    }

    /// Returns a reference for proxies and callbacks. They must not use it after the guard is dropped.
    pub fn as_static(&self) -> &'static Cluster {
        self.cluster
    }

    fn new(cluster: &'static Cluster, baseline: Option<Baseline>) -> Self {
        report::add_cluster(cluster);
        Self { cluster, baseline }
    }

    fn installed(flags: &[&str]) -> Self {
        let mut guard = Self::new(Cluster::start(flags), None);
        guard.baseline = Some(guard.cluster.install());
        guard
    }

    fn idle() -> Option<Self> {
        let (cluster, baseline) = IDLE.lock().unwrap().pop()?;
        Some(Self::new(cluster, Some(baseline)))
    }
}

impl Deref for ClusterGuard {
    type Target = Cluster;

    fn deref(&self) -> &Cluster {
        self.cluster
    }
}

impl Drop for ClusterGuard {
    fn drop(&mut self) {
        report::remove_cluster(self.cluster);
        let processes = self.cluster.processes();
        let is_running = COMPONENTS.iter().all(|name| processes.exited(name).is_none());
        let baseline = self.baseline.take().filter(|_| is_running);
        for name in processes.names() {
            if baseline.is_none() || !COMPONENTS.contains(&name.as_str()) {
                let _ = processes.stop(&name, Signal::KILL, Duration::ZERO);
                let _ = std::fs::remove_file(processes.log_file(&name));
            }
        }
        match baseline {
            Some(baseline) => IDLE.lock().unwrap().push((self.cluster, baseline)),
            None => drop(std::fs::remove_dir_all(self.cluster.folder())),
        }
    }
}

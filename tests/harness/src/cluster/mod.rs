//! A control plane for tests, with a client that stays connected.
//!
//! A test has its cluster to itself, and need not clean up. `pool` lends the clusters, `install` gives them Covenant's
//! manifests, and `reset` removes what the previous test left. `objects` and `kubectl` read and write objects, and
//! `in_force` makes them wait for roles and policies.

mod in_force;
mod install;
mod kubectl;
mod objects;
mod pool;
mod reset;
mod tuning;

use std::ops::Deref;
use std::sync::{LazyLock, Mutex, mpsc};

use covenant::controlplane::ControlPlane;
use tokio::runtime::Runtime;

use crate::binaries;
use crate::rest::{Answer, Rest};

pub use kubectl::Finished;
pub use pool::{ClusterGuard, cluster, make_room};
pub(crate) use tuning::is_tuned;
pub use tuning::keep_default_settings;

/// A running control plane. Its methods act as the cluster's administrator.
pub struct Cluster {
    plane: &'static ControlPlane,
    rest: Rest,
    /// The result of the last API discovery.
    resources: Mutex<Vec<objects::Resource>>,
}

impl Cluster {
    /// Starts a cluster without Covenant's manifests. `flags` are extra flags for kube-apiserver.
    ///
    /// The value is leaked, so that proxies and callbacks can refer to it. The pool stops its processes.
    fn start(flags: &[&str]) -> &'static Self {
        let plane = ControlPlane::start_tuned(&binaries(), flags, tuning::tuning())
            .unwrap_or_else(|error| panic!("{error}"));
        let plane = &*Box::leak(Box::new(plane));
        Box::leak(Box::new(Self { plane, rest: block_on(Rest::to(plane)), resources: Mutex::default() }))
    }

    /// Sends a request with the kept client, and waits for the response.
    fn request<F>(&self, send: impl FnOnce(Rest) -> F) -> Answer
    where
        F: Future<Output = Answer> + Send + 'static,
    {
        block_on(send(self.rest.clone()))
    }
}

impl Deref for Cluster {
    type Target = ControlPlane;

    fn deref(&self) -> &ControlPlane {
        self.plane
    }
}

/// Runs `future` on the runtime that owns the clients' connections. Unlike `Runtime::block_on`, async tests may call this.
fn block_on<T: Send + 'static>(future: impl Future<Output = T> + Send + 'static) -> T {
    static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| Runtime::new().expect("a runtime"));
    let (sender, receiver) = mpsc::channel();
    RUNTIME.spawn(async move { drop(sender.send(future.await)) });
    receiver.recv().expect("a response from the API server")
}

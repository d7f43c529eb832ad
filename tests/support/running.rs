//! Parts of the controller inside the test process, with a runtime of their own that can be dropped.

use std::path::Path;

use kube::Client;
use tokio::runtime::Runtime;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::support::PATIENCE;

/// The running tasks. Dropping this aborts them.
pub struct Running {
    runtime: Option<Runtime>,
    stop: CancellationToken,
    tasks: TaskTracker,
}

impl Running {
    /// Runs `begin`, which spawns the tasks and may wait until they are ready.
    pub fn start(
        kubeconfig: &Path,
        begin: impl AsyncFnOnce(Client, &TaskTracker, &CancellationToken),
    ) -> Self {
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
        let (stop, tasks) = (CancellationToken::new(), TaskTracker::new());
        runtime.block_on(async {
            let client =
                covenant::cluster::client::connect(Some(kubeconfig), "covenant-controller").await.unwrap();
            begin(client, &tasks, &stop).await;
        });
        tasks.close();
        Self { runtime: Some(runtime), stop, tasks }
    }

    /// Aborts the tasks, like a crash.
    pub fn kill(self) {
        drop(self);
    }

    /// Shuts down gracefully.
    pub fn stop(self) {
        self.stop.cancel();
        if let Some(runtime) = &self.runtime {
            runtime.block_on(async {
                tokio::time::timeout(PATIENCE, self.tasks.wait()).await.expect("it ends");
            });
        }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

//! Runs parts of the controller inside the test process. They get their own Tokio runtime, so that a test can simulate a
//! crash by dropping it.

use std::path::Path;
use std::sync::Arc;

use covenant::controller::database::Activity;
use kube::Client;
use tokio::runtime::Runtime;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::PATIENCE;
use crate::report::Tail;

/// The controller's running tasks. Dropping this value aborts them.
pub struct Running {
    runtime: Option<Runtime>,
    stop: CancellationToken,
    tasks: TaskTracker,
    /// Set if the tasks are those of the database controller.
    pub(crate) activity: Option<Arc<Activity>>,
}

impl Running {
    /// Connects with `kubeconfig` and calls `begin` on a new runtime. `begin` spawns the tasks, and may wait until they are
    /// ready.
    pub fn start(
        kubeconfig: &Path,
        begin: impl AsyncFnOnce(Client, &TaskTracker, &CancellationToken),
    ) -> Self {
        let log = Tail::named(&kubeconfig.with_extension("controller"));
        log.push("a controller starts inside the test");
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(2)
            .on_thread_start(move || log.capture_thread())
            .enable_all()
            .build()
            .unwrap();
        let (stop, tasks) = (CancellationToken::new(), TaskTracker::new());
        runtime.block_on(async {
            let client =
                covenant::cluster::client::connect(Some(kubeconfig), "covenant-controller").await.unwrap();
            begin(client, &tasks, &stop).await;
        });
        tasks.close();
        Self { runtime: Some(runtime), stop, tasks, activity: None }
    }

    /// Aborts the tasks, to simulate a crash.
    pub fn kill(self) {
        drop(self);
    }

    /// Cancels the tasks, and waits for them to shut down gracefully.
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

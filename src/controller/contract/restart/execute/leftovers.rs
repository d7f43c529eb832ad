//! Removes Covenant's `minReadySeconds` from each workload whose rollout is complete. The watches of workloads find them, because
//! the contract may be gone by then, as after `helm rollback`.

use futures::{Stream, StreamExt as _};
use kube::Client;

use super::FAILED;
use crate::cluster::request::{FailureClass, RequestError};
use crate::cluster::workloads::{self, RestartPatch};
use crate::controller::contract::restart::min_ready;
use crate::objects::ObjectName;
use crate::rules::facts::WorkloadFacts;

/// The kind and the name of a workload in which Covenant manages `minReadySeconds`.
pub(crate) type Leftover = (&'static str, ObjectName);

/// How many workloads are handled at a time.
const AT_ONCE: usize = 4;
/// How often a removal is tried, so that a workload that keeps failing does not stop the others. Each change starts again.
const ATTEMPTS: usize = 6;

/// Handles the workloads that `changed`, until that stream ends.
pub(crate) async fn remove_all(client: &Client, changed: impl Stream<Item = Leftover>) {
    let remove_or_retry = async |(kind, ObjectName { namespace, name }): Leftover| {
        for attempt in 1..=ATTEMPTS {
            let Err(error) = remove(client, &namespace, kind, &name).await else { return };
            match error.class() {
                FailureClass::Server | FailureClass::Transport if attempt < ATTEMPTS => {
                    tokio::time::sleep(FAILED.unsigned_abs()).await;
                }
                // The watch reports what has happened to the workload.
                FailureClass::Conflict | FailureClass::NotFound => return,
                _ => {
                    return tracing::warn!(
                        namespace,
                        name,
                        "cannot remove minReadySeconds from the {kind}: {error}"
                    );
                }
            }
        }
    };
    changed.for_each_concurrent(AT_ONCE, remove_or_retry).await;
}

async fn remove(client: &Client, namespace: &str, kind: &str, name: &str) -> Result<(), RequestError> {
    let rollout = WorkloadFacts::of_object(&workloads::get(client, namespace, kind, name).await?).rollout;
    if !(rollout.is_complete && min_ready::is_set(&rollout)) {
        return Ok(());
    }
    RestartPatch::new(namespace, kind, name, &rollout.resource_version)
        .with_min_ready(None)
        .send(client, false)
        .await
}

//! The proof that a workload runs with a Secret's content: a Pod that has the content has stayed ready for a while.
//!
//! Being available once proves nothing, with or without a probe. A program can open its port, and only then fail to log in.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::PodStatus;

/// How long a Pod must stay ready by default. It is also the most that the admission policy `covenant-restarts` admits as a
/// `minReadySeconds`.
pub(crate) const READY_FOR: SignedDuration = SignedDuration::from_secs(20);

/// Since when the Pod has been ready without a crash. A container can be back before its kubelet has reported it as unready.
pub(crate) fn ready_since(pod: &PodStatus) -> Option<Timestamp> {
    let ready = pod.conditions.iter().flatten().find(|it| it.type_ == "Ready" && it.status == "True")?;
    let containers = pod.container_statuses.iter().chain(&pod.init_container_statuses).flatten();
    let restarted = containers.filter(|container| container.restart_count > 0);
    let restarts = restarted.filter_map(|it| it.state.as_ref()?.running.as_ref()?.started_at.as_ref());
    restarts.chain([ready.last_transition_time.as_ref()?]).map(|time| time.0).max()
}

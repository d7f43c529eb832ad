//! What the Pods of a workload show about its rollout. It comes from the same list as the count, and is never stored.

use std::collections::BTreeSet;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::ContainerStatus;

use super::{Pod, after};
use crate::rules::facts::Rollout;
use crate::rules::proof;

/// How long after the end of its grace period a terminating Pod is overdue.
const OVERDUE: SignedDuration = SignedDuration::from_mins(1);
/// A change is dated up to this long after its write, so the Pods of a release that came with it can seem older than it.
const DATING_DELAY: SignedDuration = SignedDuration::from_mins(1);

/// A Pod that is being deleted.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Terminating {
    /// From when the Pod should have been gone.
    pub(crate) overdue_time: Timestamp,
    pub(crate) name: String,
}

/// The default means that the Pods were not listed, and is evidence of nothing. A terminating Pod counts only for the two
/// fields that say so.
#[derive(Clone, Debug, Default)]
pub(crate) struct Evidence {
    /// How many Pods are ready. `None` if the Pods were not listed.
    ready: Option<usize>,
    /// The earliest time since which a Pod has been ready.
    ready_since: Option<Timestamp>,
    /// How long a Pod must stay ready for the proof.
    pub(crate) ready_for: SignedDuration,
    /// Whether a Pod is ready, and does not count as `crashed`.
    pub(crate) has_serving_pod: bool,
    /// The name of a Pod that is not outdated, has crashed, and has not stayed ready since.
    pub(crate) crashed: Option<String>,
    /// Whether a container has run.
    pub(crate) has_started: bool,
    first_created: Option<Timestamp>,
    pub(crate) last_created: Option<Timestamp>,
    /// The template of the Pod that was created last.
    last_revision: Option<String>,
    outdated_revisions: BTreeSet<Option<String>>,
    /// Whether an outdated Pod has left the phase Pending.
    has_running_outdated_pod: bool,
    /// The restart annotation that the workload had when the Pods were listed.
    restarted_for: Option<Timestamp>,
    /// The earliest time since which a Pod of that restart has been ready with the current content.
    restart_ready_since: Option<Timestamp>,
    /// The terminating Pod that is overdue first.
    pub(crate) terminating: Option<Terminating>,
    /// Like `terminating`, among the outdated Pods.
    pub(crate) outdated_terminating: Option<Terminating>,
}

impl Terminating {
    /// The name of `pod`, if it should have been gone by `now`.
    pub(crate) fn overdue(pod: Option<&Self>, now: Timestamp) -> Option<&str> {
        pod.filter(|pod| pod.overdue_time <= now).map(|pod| pod.name.as_str())
    }
}

impl Evidence {
    /// The evidence of an empty list of Pods, to which [`Self::add`] adds each.
    pub(crate) fn without_pods(rollout: &Rollout, ready_for: SignedDuration) -> Self {
        Self { ready: Some(0), ready_for, restarted_for: rollout.restarted_for, ..Self::default() }
    }

    pub(crate) fn add(&mut self, pod: &Pod, is_outdated: bool, now: Timestamp) {
        let Pod { metadata, status, .. } = pod;
        if pod.has_ended() {
            return;
        }
        if let Some(end) = metadata.deletion_timestamp {
            let pod = Terminating { overdue_time: after(end, OVERDUE), name: metadata.name.clone() };
            if is_outdated {
                keep_least(&mut self.outdated_terminating, pod.clone());
            }
            keep_least(&mut self.terminating, pod);
            return;
        }

        let created = metadata.creation_timestamp;
        let revision =
            metadata.labels.template_hash.as_ref().or(metadata.labels.controller_revision.as_ref());
        keep_least(&mut self.first_created, created);
        if Some(created) > self.last_created {
            self.last_created = Some(created);
            self.last_revision = revision.cloned();
        }

        if is_outdated {
            self.outdated_revisions.insert(revision.cloned());
            self.has_running_outdated_pod |= status.phase.as_deref() != Some("Pending");
        }

        // A Pod whose init container fails stays Pending.
        let mut init_containers = status.init_container_statuses.iter().flatten();
        self.has_started |= status.phase.as_deref() == Some("Running")
            || init_containers.any(|it| it.restart_count > 0 || pod.started(&it.name).is_some());

        let mut containers =
            status.container_statuses.iter().chain(&status.init_container_statuses).flatten();
        let since = proof::ready_since(status);
        let is_steady = since.is_some_and(|since| after(since, self.ready_for) <= now);
        let has_crashed = !is_outdated && !is_steady && containers.any(is_crashing);
        if has_crashed {
            keep_least(&mut self.crashed, metadata.name.clone());
        }

        let Some(since) = since else { return };
        *self.ready.get_or_insert(0) += 1;
        self.has_serving_pod |= !has_crashed;
        keep_least(&mut self.ready_since, since);
        if !is_outdated && pod.restarted_for() == self.restarted_for {
            keep_least(&mut self.restart_ready_since, since);
        }
    }

    /// When a Pod will have stayed ready for long enough, unless it crashes.
    pub(crate) fn proof_time(&self) -> Option<Timestamp> {
        Some(after(self.ready_since?, self.ready_for))
    }

    /// Whether a Pod is older than any release that can have come with the change at `time`.
    pub(crate) fn has_pod_before(&self, time: Timestamp) -> bool {
        self.first_created.is_some_and(|created| after(created, DATING_DELAY) < time)
    }

    /// Whether a Pod is older than the change at `time`, and none has stayed ready.
    pub(crate) fn was_failing(&self, time: Timestamp, now: Timestamp) -> bool {
        self.has_pod_before(time) && self.proof_time().is_none_or(|proven| now < proven)
    }

    /// Whether a StatefulSet has a crashing Pod, and a newer template than all its Pods. The other kinds replace a Pod that never
    /// becomes available, but a StatefulSet waits for it.
    pub(crate) fn is_superseded(&self, rollout: &Rollout) -> bool {
        self.crashed.is_some() && rollout.revision.is_some() && rollout.revision != self.last_revision
    }

    /// Whether the Pods were listed, and none is ready.
    pub(crate) fn is_down(&self) -> bool {
        self.ready == Some(0)
    }

    /// Whether some Pods are outdated, and all of those are still pending.
    pub(crate) fn are_outdated_pods_pending(&self) -> bool {
        !self.outdated_revisions.is_empty() && !self.has_running_outdated_pod
    }

    /// Since when a Pod of the workload's last restart has been ready with the current content. The list may be older than that
    /// restart.
    pub(crate) fn restart_ready_since(&self, rollout: &Rollout) -> Option<Timestamp> {
        if self.restarted_for == rollout.restarted_for { self.restart_ready_since } else { None }
    }

    /// When the rollout last created a Pod, if it is going to replace every outdated one.
    pub(crate) fn progress_time(&self) -> Option<Timestamp> {
        if self.outdated_revisions.contains(&self.last_revision) { None } else { self.last_created }
    }
}

/// An init container that has succeeded at a later attempt does not count.
fn is_crashing(container: &ContainerStatus) -> bool {
    let end = container.state.as_ref().and_then(|state| state.terminated.as_ref());
    container.restart_count > 0 && end.is_none_or(|end| end.exit_code != 0)
}

fn keep_least<T: Ord>(least: &mut Option<T>, value: T) {
    if least.as_ref().is_none_or(|least| value < *least) {
        *least = Some(value);
    }
}

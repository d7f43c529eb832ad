//! What the Pods of a workload show about its rollout. It comes from the same list as the count, and is never stored.

use std::collections::BTreeSet;

use jiff::{SignedDuration, Timestamp};

use super::{Pod, after};
use crate::rules::facts::Rollout;

/// How long after the end of its grace period a terminating Pod is overdue.
const OVERDUE: SignedDuration = SignedDuration::from_mins(1);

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
    /// Whether a container has run.
    pub(crate) has_started: bool,
    pub(crate) first_created: Option<Timestamp>,
    pub(crate) last_created: Option<Timestamp>,
    /// The template of the Pod that was created last.
    last_revision: Option<String>,
    outdated_revisions: BTreeSet<Option<String>>,
    /// Whether an outdated Pod has left the phase Pending.
    has_running_outdated_pod: bool,
    /// The restart annotation that the workload had when the Pods were listed.
    restarted_for: Option<Timestamp>,
    /// Whether a Pod of that restart is ready with the current content.
    has_ready_pod_of_restart: bool,
    /// The earliest time since which such a Pod has been ready.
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
    pub(crate) fn without_pods(rollout: &Rollout) -> Self {
        Self { ready: Some(0), restarted_for: rollout.restarted_for, ..Self::default() }
    }

    pub(crate) fn add(&mut self, pod: &Pod, is_outdated: bool) {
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

        let mut conditions = status.conditions.iter().flatten();
        let Some(ready) = conditions.find(|it| it.type_ == "Ready" && it.status == "True") else { return };
        *self.ready.get_or_insert(0) += 1;
        if !is_outdated && pod.restarted_for() == self.restarted_for {
            self.has_ready_pod_of_restart = true;
            if let Some(since) = &ready.last_transition_time {
                keep_least(&mut self.restart_ready_since, since.0);
            }
        }
    }

    /// Whether the Pods were listed, and none is ready.
    pub(crate) fn is_down(&self) -> bool {
        self.ready == Some(0)
    }

    /// Whether some Pods are outdated, and all of those are still pending.
    pub(crate) fn are_outdated_pods_pending(&self) -> bool {
        !self.outdated_revisions.is_empty() && !self.has_running_outdated_pod
    }

    /// Whether a Pod of the workload's last restart is ready with the current content. The list may be older than that restart.
    pub(crate) fn has_ready_pod_of_restart(&self, rollout: &Rollout) -> bool {
        self.has_ready_pod_of_restart && self.restarted_for == rollout.restarted_for
    }

    /// The earliest time since which such a Pod has been ready.
    pub(crate) fn restart_ready_since(&self, rollout: &Rollout) -> Option<Timestamp> {
        if self.has_ready_pod_of_restart(rollout) { self.restart_ready_since } else { None }
    }

    /// When the rollout last created a Pod, if it is going to replace every outdated one.
    pub(crate) fn progress_time(&self) -> Option<Timestamp> {
        if self.outdated_revisions.contains(&self.last_revision) { None } else { self.last_created }
    }
}

fn keep_least<T: Ord>(least: &mut Option<T>, value: T) {
    if least.as_ref().is_none_or(|least| value < *least) {
        *least = Some(value);
    }
}

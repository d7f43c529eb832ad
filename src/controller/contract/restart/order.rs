//! Decides in which order the workloads of one contract restart.
//!
//! An unfinished restart holds back the workloads listed after it, because the Secret may be why it does not finish. It holds
//! back earlier ones only while it is running, and the progress deadline ends that.

use jiff::Timestamp;

use super::plan::Workload;
use crate::api::secret_contract::{Content, RestartState};

/// The indexes of the workloads, in the order in which they get their turn. Equal ones keep the order of `workloadRefs`.
///
/// The longest wait ends first, or frequent changes would only ever reach one workload. After that, an unfinished restart
/// goes first, because it may need the new content to finish.
pub(super) fn ranked<'a, 'b>(
    workloads: &'a [Workload<'b>],
    content: &Content,
) -> Vec<(usize, &'a Workload<'b>)> {
    let rank = |workload: &Workload<'_>| -> Option<(Option<Timestamp>, bool)> {
        if workload.replaces_revoked(content) {
            return None;
        }
        Some((workload.waiting_since, !workload.has_unfinished_restart()))
    };
    let mut ranked: Vec<_> = workloads.iter().enumerate().collect();
    ranked.sort_by_key(|(_, workload)| rank(workload));
    ranked
}

/// The index of the workload whose restart holds back the one at `index`.
pub(super) fn holder(workloads: &[Workload<'_>], index: usize, content: &Content) -> Option<usize> {
    let is_revoked = workloads.get(index)?.replaces_revoked(content);
    let holds = |place: usize, other: &Workload<'_>| {
        if other.restart.is_some_and(|restart| restart.state == RestartState::Running) {
            return true;
        }
        if place >= index {
            return false;
        }
        let stuck = other.restart.filter(|restart| restart.state == RestartState::Stuck);
        if is_revoked {
            // The Pods fail already, so only a restart that is stuck with the current content is worth the wait.
            return stuck.is_some_and(|restart| Some(restart.for_change) == content.changed_time);
        }
        // A peer's record can be stale, so the workload itself must show that the rollout is not over.
        stuck.is_some()
            || (other.is_restarted_by_peer && other.rollout.is_some_and(|rollout| !rollout.is_complete))
    };
    let first = workloads.iter().enumerate().position(|(place, other)| holds(place, other))?;
    (first != index).then_some(first)
}

/// A workload before the one at `index` whose restart waits for someone else's rollout, and the end of that wait. That
/// rollout is trying the new content, as a restart would. A workload that cannot be restarted holds back no other, because
/// its wait never begins.
pub(super) fn earlier_release(
    workloads: &[Workload<'_>],
    index: usize,
    content: &Content,
    now: Timestamp,
) -> Option<(usize, Timestamp)> {
    workloads.iter().enumerate().take(index).find_map(|(place, workload)| {
        let deadline = workload.release_deadline(workload.waiting_since?)?;
        let wants_restart = true;
        if workload.why_blocked(content, workload.rollout?, wants_restart).is_some() {
            return None;
        }
        if now < deadline { Some((place, deadline)) } else { None }
    })
}

/// Whether all workloads before the one at `index` are known to run with the current content.
pub(super) fn are_earlier_ones_finished(workloads: &[Workload<'_>], index: usize) -> bool {
    workloads.iter().take(index).all(|workload| {
        workload.count.as_ref().is_ok_and(|count| count.outdated == 0)
            && workload.rollout.is_some_and(|rollout| rollout.is_complete)
    })
}

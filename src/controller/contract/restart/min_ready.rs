//! Decides when a restart sets a workload's `minReadySeconds`, and when the field is removed before the rollout is complete.
//!
//! Without the field, a Pod is available as soon as it is ready, so a rollout would replace all Pods before the first one crashes.
//! Nothing about it is stored: the workload's `managedFields` tell every contract whose it is.

use jiff::{SignedDuration, Timestamp};

use super::plan::Entry;
use super::{after, proof};
use crate::api::secret_contract::Content;
use crate::rules::facts::{MinReady, Rollout};

/// The value that an ordinary restart sets. `None` if the workload has the field already.
pub(super) fn to_set(rollout: &Rollout, delay: SignedDuration) -> Option<i64> {
    let seconds = proof::duration(rollout, delay).as_secs();
    (rollout.min_ready == MinReady::Unset && seconds > 0).then_some(seconds)
}

/// Whether the workload has a `minReadySeconds` that a restart has set.
pub(super) const fn is_set(rollout: &Rollout) -> bool {
    matches!(rollout.min_ready, MinReady::Covenant(_))
}

/// Whether that field has done its work. Removing it any earlier would let crashing Pods replace the old ones.
pub(super) fn is_spent(entry: &Entry<'_>, content: &Content, now: Timestamp) -> bool {
    let Entry { workload, pods, .. } = entry;
    let Some(rollout) = workload.rollout else { return false };
    let MinReady::Covenant(seconds) = rollout.min_ready else { return false };

    // The old Pods have lost their password since this restart began, so keeping them only prolongs the outage. The annotation
    // alone does not show that, because an undo can bring back that of a revocation that is long over.
    let revocation = content.last_revocation();
    let is_revoked = rollout.restarted_for == revocation
        && workload.count.as_ref().is_ok_and(|count| count.lacks(revocation));

    // The field would keep a repairing release from the crashing Pod, and protects no other.
    if is_revoked || (pods.is_superseded(rollout) && !pods.has_serving_pod) {
        return true;
    }

    // The available Pod may have read an earlier value than the Pods that are still to come.
    let has_proven_content = pods
        .restart_ready_since(rollout)
        .is_some_and(|since| after(since, SignedDuration::from_secs(seconds)) <= now);
    let is_own_change = rollout.restarted_for <= content.changed_time;
    rollout.has_available_new_pod && (!rollout.is_running || (is_own_change && has_proven_content))
}

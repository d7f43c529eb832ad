//! Decides when a restart sets a workload's `minReadySeconds`, and when the field is removed again.
//!
//! Without a probe, a Pod is available as soon as it runs, so a rollout would replace all Pods before the first one crashes. With
//! the field, Kubernetes waits. Nothing about it is stored: the workload's `managedFields` tell every contract whose it is.

use jiff::{SignedDuration, Timestamp};

use super::after;
use super::count;
use super::plan::Entry;
use crate::api::secret_contract::effective::EffectiveWorkload;
use crate::api::secret_contract::{Content, EffectiveContract};
use crate::rules::facts::{MinReady, Rollout, WorkloadFacts};

/// The highest value that the admission policy `covenant-restarts` admits.
const MOST_SECONDS: i64 = 20;

/// The value that an ordinary restart sets. `None` if the workload has the field already, or does not need it.
pub(super) fn to_set(
    contract: &EffectiveContract<'_>,
    reference: &EffectiveWorkload<'_>,
    workload: &WorkloadFacts,
    delay: SignedDuration,
) -> Option<i64> {
    let WorkloadFacts { pod, rollout, protection, .. } = workload;
    // The probe of one container says nothing about another.
    let is_probed = |name: &&str| protection.covers(&[name], reference.include_init_containers);
    if rollout.min_ready != MinReady::Unset || count::holders(contract, reference, pod).iter().all(is_probed)
    {
        return None;
    }

    // The API server refuses a value that reaches the progress deadline.
    let below_deadline = rollout.progress_deadline.map_or(MOST_SECONDS, |seconds| seconds.saturating_sub(1));
    Some(delay.as_secs().min(MOST_SECONDS).min(below_deadline)).filter(|seconds| *seconds > 0)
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
    if rollout.is_complete || is_revoked {
        return true;
    }

    // The available Pod may have read an earlier value than the Pods that are still to come.
    let has_proven_content = pods
        .restart_ready_since(rollout)
        .is_some_and(|since| after(since, SignedDuration::from_secs(seconds)) <= now);
    let is_own_change = rollout.restarted_for <= content.changed_time;
    rollout.has_available_new_pod && (!rollout.is_running || (is_own_change && has_proven_content))
}

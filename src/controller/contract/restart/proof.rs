//! Decides whether a workload has given the [proof](crate::rules::proof) for a change, whoever has replaced its Pods.

use jiff::{SignedDuration, Timestamp};

use super::after;
use super::plan::Entry;
use crate::api::secret_contract::Content;
use crate::rules::facts::Rollout;
use crate::rules::proof::READY_FOR;

/// How long failing Pods that someone else has created hold back later workloads. They may fail for a reason of their own.
pub(super) const LONGEST_DOUBT: SignedDuration = SignedDuration::from_hours(1);

/// How long a Pod of the workload must stay ready. `delay` is `--restart-delay`.
pub(super) fn duration(rollout: &Rollout, delay: SignedDuration) -> SignedDuration {
    // The API server refuses a `minReadySeconds` that reaches the progress deadline.
    let below_deadline = rollout.progress_deadline.map_or(i64::MAX, |seconds| seconds.saturating_sub(1));
    SignedDuration::from_secs(delay.min(READY_FOR).as_secs().min(below_deadline))
}

impl Entry<'_> {
    /// Whether all Pods have the change at `time`, and one has stayed ready. Without Pods, there is nothing to wait for.
    pub(super) fn has_proven(&self, time: Timestamp, now: Timestamp) -> bool {
        let has_change = self.workload.count.as_ref().is_ok_and(|count| !count.lacks(Some(time)));
        let is_steady = self.pods.proof_time().is_some_and(|proven| proven <= now);
        (has_change && is_steady) || self.workload.rollout.is_some_and(|rollout| rollout.wants_no_pods)
    }

    /// The time of the first change whose proof the later workloads wait for.
    pub(super) fn first_unproven_change(&self, content: &Content, now: Timestamp) -> Option<Timestamp> {
        let workload = &self.workload;
        let first = workload.unproven_since?;
        let last = content.changed_time?;

        let is_restartable =
            workload.restarts_off.is_none() && workload.rollout.is_none_or(|it| it.obstacle.is_none());
        if !content.restarts || !is_restartable || now >= after(last, LONGEST_DOUBT) {
            return None;
        }
        [first, last].into_iter().find(|time| !self.has_proven(*time, now))
    }
}

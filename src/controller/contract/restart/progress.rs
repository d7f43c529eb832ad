//! Follows one restart from its record to the end of the rollout.

use jiff::{SignedDuration, Timestamp};

use super::after;
use crate::api::secret_contract::{Restart, RestartState, WorkloadStatus};
use crate::rules::facts::Rollout;

/// How long a rollout without progress keeps its slot, so that a bad value in many Secrets breaks only a few workloads.
const SLOT_KEPT: SignedDuration = SignedDuration::from_hours(1);
/// The default of a Deployment, for the kinds that have no such field.
const PROGRESS_DEADLINE: SignedDuration = SignedDuration::from_mins(10);

/// When a rollout that last made progress at `time` is stuck.
pub(super) fn deadline(rollout: &Rollout, time: Timestamp) -> Timestamp {
    after(time, rollout.progress_deadline.map_or(PROGRESS_DEADLINE, SignedDuration::from_secs).min(SLOT_KEPT))
}

/// Updates a recorded restart from its rollout. `None` if the workload was never patched, so the restart is
/// still due.
pub(super) fn follow(mut restart: Restart, rollout: &Rollout, now: Timestamp) -> Option<Restart> {
    if !restart.state.is_unfinished() {
        return Some(restart);
    }
    if rollout.restarted_for < Some(restart.for_change) {
        // Adding the annotation and removing it again takes two generations.
        let was_patched = rollout.generation.saturating_sub(restart.generation) >= 2;
        return was_patched.then_some(Restart { state: RestartState::Reverted, ..restart });
    }
    if rollout.updated > restart.updated_pods {
        (restart.updated_pods, restart.progress_time) = (rollout.updated, now);
    }
    restart.state = if rollout.is_complete {
        RestartState::Done
    } else if now < deadline(rollout, restart.progress_time) {
        RestartState::Running
    } else {
        RestartState::Stuck
    };
    Some(restart)
}

/// Until when a contract with these workloads occupies one of the cluster's slots for restarts; `None` if it does not.
pub fn slot_until(workloads: &[WorkloadStatus], now: Timestamp) -> Option<Timestamp> {
    let restarts = workloads.iter().filter_map(|workload| workload.restart);
    let unfinished = restarts.filter(|restart| restart.state.is_unfinished());
    unfinished.map(|restart| after(restart.progress_time, SLOT_KEPT)).max().filter(|until| now < *until)
}

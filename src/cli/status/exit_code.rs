//! Which objects make `covenant status` exit with code 1.

use super::alarm::Alarm;
use super::subject::Subject;
use crate::api::conditions::PodsReason;
use crate::api::secret_contract::{Block, SecretContractStatus, WorkloadStatus};
use crate::cli::view::status_of;

/// Outdated Pods and a restart in progress are no failure, because `covenant status && deploy` would then hold up their cure.
/// Neither is an obstacle to a restart that nobody has asked for, unless it is an error in the Secret.
pub(super) fn fails(Subject { object, report, .. }: &Subject) -> bool {
    let SecretContractStatus { content, workloads, .. } = status_of(object);
    let wants_restart = content.is_none_or(|content| content.restarts);
    let is_unrepaired = |block: &Block| block.end_time.is_none();
    let has_stopped = |workload: &WorkloadStatus| match PodsReason::from_word(&workload.reason) {
        Some(PodsReason::RestartBlocked) => {
            wants_restart || workload.block.as_ref().is_some_and(is_unrepaired)
        }
        reason => matches!(reason, Some(PodsReason::RolloutStuck | PodsReason::RestartReverted)),
    };
    let is_revoking = |it: &Alarm| matches!(it, Alarm::NotRevoked | Alarm::LoginsClosed | Alarm::Undelivered);
    !report.is_ready() || report.alarms.iter().any(is_revoking) || workloads.iter().any(has_stopped)
}

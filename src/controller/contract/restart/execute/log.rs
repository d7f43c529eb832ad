//! Logs what was decided for each workload of a contract. All texts come from the contract's status.

use super::Prepared;
use crate::api::Kind;
use crate::api::conditions::PodsReason;
use crate::objects::ObjectName;

/// Logs one line for each workload: whether it restarts, waits or is blocked, and why.
pub(super) fn decisions(contract: &ObjectName, prepared: &Prepared) {
    let due = prepared.plan.due.map(|(index, _)| index);
    for (index, workload) in prepared.plan.workloads.iter().enumerate() {
        let mut cause = workload.message.as_str();
        let decision = if prepared.patch.is_some() && due == Some(index) {
            cause = if prepared.is_revocation { "the password was revoked" } else { "the Secret changed" };
            "restarting workload"
        } else {
            match PodsReason::from_word(&workload.reason) {
                Some(PodsReason::RestartPending) => "restart waiting",
                Some(PodsReason::RestartBlocked) => "restart blocked",
                Some(PodsReason::RestartRunning) => "rollout in progress",
                Some(PodsReason::RolloutStuck) => "rollout stuck",
                _ => "not restarting workload",
            }
        };

        tracing::debug!(
            kind = Kind::SecretContract.as_str(),
            namespace = contract.namespace,
            name = contract.name,
            workload = format!("{}/{}", workload.kind, workload.name),
            reason = workload.reason,
            cause,
            "{decision}"
        );
    }
}

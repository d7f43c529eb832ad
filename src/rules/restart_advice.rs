//! Says how a person restarts a workload. The controller, `covenant status` and `covenant scan` give the same advice.

use crate::api::conditions::PodsReason;
use crate::api::secret_contract::WorkloadStatus;
use crate::format::is_dns_subdomain;
use crate::format::shell::quote;

/// What a person must know before restarting an Argo Rollout.
pub(crate) const NO_SURGE: &str = "evicts Pods before new ones start, so a one-replica Rollout goes down";

/// The command that restarts a Deployment, StatefulSet or DaemonSet.
pub(crate) fn command(namespace: &str, kind: &str, name: &str) -> String {
    let workload = format!("{}/{name}", kind.to_ascii_lowercase());
    format!("kubectl --namespace {} rollout restart {}", quote(namespace), quote(&workload))
}

/// The command that restarts an Argo Rollout. `kubectl` accepts no flag before the name of a plugin.
pub(crate) fn argo_command(namespace: &str, rollout: &str) -> String {
    // The name comes from an owner reference, which can hold any text, even a flag.
    let name = if is_dns_subdomain(rollout) { rollout } else { "ROLLOUT" };
    format!("kubectl argo rollouts restart {name} --namespace {}", quote(namespace))
}

/// Whether the status shows that new Pods of the workload could not start.
pub(crate) fn cannot_start(workload: &WorkloadStatus) -> bool {
    workload.block.as_ref().is_some_and(|block| block.prevents_start)
}

/// The next step for a workload that has this reason.
pub(crate) fn next_step(reason: PodsReason, workload: &WorkloadStatus) -> &'static str {
    if matches!(reason, PodsReason::NoRecord | PodsReason::PodsOutdated) && cannot_start(workload) {
        return "correct that before you restart the workload";
    }
    match (reason, &workload.argo_rollout, &workload.owner) {
        (PodsReason::NoRecord, Some(_), _) => {
            "the next rollout resolves this; to be sure now, restart the Rollout"
        }
        (PodsReason::NoRecord, None, Some(_)) => {
            "the next rollout resolves this; to be sure now, restart the workload through its owner"
        }
        (PodsReason::PodsOutdated, Some(_), _) => "restart the Rollout",
        (PodsReason::PodsOutdated, None, Some(_)) => "restart the workload through its owner",
        _ => reason.next_step(),
    }
}

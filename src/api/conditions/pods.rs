//! The `PodsCurrent` condition of a `SecretContract`, which says whether Pods still run with outdated Secret content.
//!
//! Only the controller reports this condition, because evaluating it requires knowing when the Secret changed.

use super::ConditionStatus;
use crate::api::words::closed_words;

closed_words! {
    /// The condition type that says whether Pods use the Secret's current content. A contract has this condition only if it
    /// names at least one workload that can be restarted.
    pub enum PodsCondition {
        /// True: no Pod of the declared workloads runs with outdated Secret content. False: some do, or a restart has
        /// not finished. Unknown: Covenant cannot tell. Does not affect Ready.
        PodsCurrent,
    }
}

closed_words! {
    /// The reasons for the `PodsCurrent` condition. Each workload has its own reason in `status.workloads`. If those reasons
    /// differ, the condition reports the reason that is declared first here.
    pub enum PodsReason {
        /// False: the rollout that Covenant started is not making progress. The workloads listed after this one are not
        /// restarted until it finishes, or one of its new Pods has stayed ready for as long as the workload's progress
        /// deadline. If the Secret changes again, Covenant tries this workload again.
        RolloutStuck
            => "find out why Pods are not available; if the Secret's new content is the cause, correct the Secret",
        /// False: Covenant's restart of the workload was undone before all Pods were replaced: the restart annotation was
        /// removed from the pod template. Covenant does not retry until the Secret changes again, and the workloads listed
        /// after this one wait.
        RestartReverted => "correct the Secret; if it is right, restart the workload yourself",
        /// False: Pods are outdated, but a restart is impossible or would do harm, or an outdated Pod is stuck terminating.
        /// The message says why, and what to do.
        RestartBlocked,
        /// False: some Pods started before the Secret changed, or lack variables that the contract injects. Covenant will
        /// not restart them.
        PodsOutdated => "restart the workload",
        /// False: the outdated Pods are being replaced, or no new Pod has stayed ready for long enough yet.
        RestartRunning => "wait for the rollout, unless a Pod has crashed",
        /// False: Covenant will restart the workload. The message says what the restart is waiting for.
        RestartPending => "wait: Covenant will restart the workload",
        /// Unknown: an immutable Secret was replaced under the same name. Nodes cache immutable Secrets, so even new Pods
        /// may get the old content.
        ImmutableSecretReplaced => "copy the Secret to a new name, and use that name first in the workloads and then \
            in spec.secretRef",
        /// Unknown: the controller cannot list the Pods.
        PodsUnreadable
            => "Covenant will retry; if the error is a 403, ask a cluster administrator to check that the ClusterRole \
                covenant-controller-secrets is up to date and bound in this namespace",
        /// Unknown: the controller cannot read or store the HMAC key that it uses to detect changes to Secrets.
        FingerprintKeyUnavailable
            => "ask a cluster administrator to reapply Covenant's manifests, which include the Secret covenant-fingerprint",
        /// Unknown: Covenant cannot tell whether some Pods are outdated. They started before the Secret was last written,
        /// but that write may not have changed the content.
        NoRecord => "the next rollout resolves this; to be sure now, restart the workload",
        /// Unknown: the Pods were not checked. Either the contract's spec is invalid, or Covenant could not find or evaluate
        /// the Secret or a workload.
        NotEvaluated => "see the other conditions",
        /// True: no Pod runs with outdated Secret content.
        AllPodsCurrent,
    }
}

impl PodsReason {
    /// The status of a condition with this reason.
    pub const fn status(self) -> ConditionStatus {
        match self {
            Self::AllPodsCurrent => ConditionStatus::True,
            Self::RolloutStuck
            | Self::RestartReverted
            | Self::RestartBlocked
            | Self::PodsOutdated
            | Self::RestartRunning
            | Self::RestartPending => ConditionStatus::False,
            Self::ImmutableSecretReplaced
            | Self::PodsUnreadable
            | Self::FingerprintKeyUnavailable
            | Self::NoRecord
            | Self::NotEvaluated => ConditionStatus::Unknown,
        }
    }
}

//! The condition `PodsCurrent` of a `SecretContract`. Only the controller reports it: it depends on what the Secret held before.

use super::ConditionStatus;
use crate::api::words::closed_words;

closed_words! {
    /// The condition that a contract has if it names a workload that can be restarted.
    pub enum PodsCondition {
        /// True: no Pod of the declared workloads runs with outdated Secret content. False: some do, or a restart has
        /// not finished. Unknown: Covenant cannot tell. Does not affect Ready.
        PodsCurrent,
    }
}

closed_words! {
    /// The reasons of `PodsCurrent` and of `status.workloads`. The condition takes the first in this list that any
    /// workload has.
    pub enum PodsReason {
        /// False: the rollout that Covenant started makes no progress. The contract's other workloads are not restarted
        /// until it finishes or the Secret changes again.
        RolloutStuck => "find out why Pods are not available; if the new content is the cause, correct the Secret",
        /// False: Covenant's annotation was removed from the pod template before all Pods were replaced. Covenant
        /// does not try again for this change.
        RestartReverted => "restart the workload yourself",
        /// False: Pods are outdated, and a restart is not possible or would do harm. The message says why, and what to do.
        RestartBlocked,
        /// False: Pods started before the Secret changed, or lack variables that the contract injects, and Covenant will not
        /// restart them.
        PodsOutdated => "restart the workload",
        /// False: the outdated Pods are being replaced.
        RestartRunning => "wait for the rollout",
        /// False: Covenant will restart the workload. The message says what it waits for.
        RestartPending => "wait: Covenant restarts it",
        /// Unknown: an immutable Secret was replaced under the same name. Nodes can give the old content even to new Pods.
        ImmutableSecretReplaced => "give the new Secret a new name, in the workloads and in spec.secretRef",
        /// Unknown: the controller cannot list the Pods.
        PodsUnreadable
            => "if this stays, check that the ClusterRole covenant-controller-secrets is up to date and bound in this namespace",
        /// Unknown: the controller cannot read or store the HMAC key that it uses to detect changes to Secrets.
        FingerprintKeyUnavailable
            => "an administrator can apply Covenant's manifests again, which have the Secret covenant-fingerprint",
        /// Unknown: Pods are older than the last write to the Secret, and Covenant has no record of what it held before.
        NoRecord => "the next rollout settles this; to be sure now, restart the workload",
        /// Unknown: the spec is invalid, or the Secret or a workload is missing or cannot be evaluated.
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

//! Finds the reads that have failed for now, as on a busy API server. Such a read is evidence of nothing, so it ends neither a
//! block nor a hold.

use super::observation::Observation;
use crate::api::conditions::PodsReason;
use crate::api::secret_contract::effective::EffectiveWorkload;
use crate::rules::facts::{Lookup, ReadFailure};

/// Why the Pods of a workload were not counted.
#[derive(Clone, Debug)]
pub(super) struct Uncounted {
    pub(super) reason: PodsReason,
    pub(super) message: String,
    /// Whether the cause is a read that has failed for now.
    pub(super) is_unread: bool,
}

impl Uncounted {
    pub(super) fn new(reason: PodsReason, message: &str) -> Self {
        Self { reason, message: message.to_owned(), is_unread: false }
    }

    pub(super) fn failed(reason: PodsReason, what: &str, failure: ReadFailure) -> Self {
        Self { reason, message: format!("{what}: {failure}"), is_unread: is_temporary(failure) }
    }
}

/// A 403 or a 404 lasts until a person acts, so nothing may wait for it to pass.
const fn is_temporary(failure: ReadFailure) -> bool {
    !matches!(failure, ReadFailure::Status(403 | 404))
}

pub(super) const fn temporary_failure<T>(lookup: &Lookup<T>) -> Option<ReadFailure> {
    match lookup {
        Lookup::Failed(failure) if is_temporary(*failure) => Some(*failure),
        _ => None,
    }
}

impl Observation<'_> {
    /// Describes the read of the Secret or of this workload, if it has failed for now.
    pub(super) fn unread_object(&self, reference: &EffectiveWorkload<'_>) -> Option<Uncounted> {
        let facts = self.facts?;
        if let Some(failure) = temporary_failure(&facts.secret) {
            return Some(Uncounted::failed(PodsReason::NotEvaluated, "the Secret cannot be read", failure));
        }
        let failure = temporary_failure(facts.workloads.get(reference.index)?)?;
        Some(Uncounted::failed(PodsReason::NotEvaluated, "it cannot be read", failure))
    }

    /// Whether a read has failed for now that tells what the injection webhook does with the workload's new Pods.
    pub(super) fn is_injection_unread(&self, reference: &EffectiveWorkload<'_>) -> bool {
        let (Some(facts), Some(workload)) = (self.facts, self.workload(reference.index)) else {
            return false;
        };
        let request = &workload.pod.injection;
        if !request.is_labelled() {
            return false;
        }
        let mut named = request.contracts.iter().filter_map(|name| facts.injection.contracts.get(name));
        temporary_failure(&facts.injection.coverage).is_some()
            || named.any(|contract| temporary_failure(contract).is_some())
    }
}

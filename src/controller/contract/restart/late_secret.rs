//! Detects a *late* Secret: one that is created while Pods already run without it, because their references are optional.
//! Its arrival counts as a change, although there is no earlier record to compare it with.

use jiff::Timestamp;

use super::count;
use super::observation::Observation;
use crate::api::conditions::{ContractCondition, ContractReason};
use crate::api::secret_contract::effective::EffectiveWorkload;
use crate::api::secret_contract::{Content, SecretContractStatus};
use crate::rules::facts::{Part, PodTemplate, SecretFacts};

impl Observation<'_> {
    /// When the Secret arrived, if it is late. `content` is its first record.
    ///
    /// This is the time of the write, and not of its first sight. Otherwise a slow controller would restart the Pods of an
    /// ordinary installation, which start just after their Secret.
    pub(super) fn late_arrival(&self, secret: &SecretFacts, content: &Content) -> Option<Timestamp> {
        if !self.was_never_found() {
            return None;
        }

        let mut is_needed = false;
        for reference in self.restartable().filter(|reference| !self.is_gone(reference)) {
            let pod = &self.workload(reference.index)?.pod;
            // A Pod that has waited for the Secret starts by itself, but its volumes look older than the Secret.
            if !has_only_optional_references(pod, &secret.name) {
                return None;
            }
            is_needed |= self.gains_value_by_restart(reference, pod, secret, content);
        }

        let written = self.facts?.secret_written?;
        is_needed.then_some(written.min(self.now))
    }

    /// Whether the last check of this spec found no Secret, and no earlier check has recorded one.
    fn was_never_found(&self) -> bool {
        reports_missing_secret(self.stored) && self.stored.content.is_none() && !self.is_edited()
    }

    /// Whether a selected container needs a restart to get the value of a watched key, as it would after a change.
    fn gains_value_by_restart(
        &self,
        reference: &EffectiveWorkload<'_>,
        pod: &PodTemplate,
        secret: &SecretFacts,
        content: &Content,
    ) -> bool {
        // An empty value is no gain. But if it violates the contract, its arrival must block the other restarts.
        let is_invalid = |key: &str| self.report.violations.iter().any(|violation| violation.key == key);
        let has_watched_value = |key: &str| {
            !content.ignored_keys.iter().any(|ignored| ignored == key)
                && secret.value(key).is_some_and(|value| !value.is_empty() || is_invalid(key))
        };
        let has_value = |part: &Part<'_>| match part {
            Part::All => secret.data.keys().any(|key| has_watched_value(key)),
            Part::Key(key) => has_watched_value(key),
            Part::File { key, .. } => has_watched_value(key),
            Part::Hidden(_) => false,
        };

        let selected = count::containers(reference, pod);
        let finishing = count::finishing(pod);
        pod.taken().any(|(container, mut taken)| {
            let name = container.name.as_str();
            taken.retain(|taken| has_value(&taken.part));
            selected.contains(&name)
                && count::holds(self.contract, &taken, finishing.contains(name)) == Some(true)
        })
    }
}

/// Whether the check that wrote `status` found no Secret.
pub(super) fn reports_missing_secret(status: &SecretContractStatus) -> bool {
    status.conditions.iter().any(|condition| {
        condition.type_ == ContractCondition::SecretExists.as_str()
            && condition.reason == ContractReason::SecretNotFound.as_str()
    })
}

/// Whether `pod` refers to `secret`, and starts without it. Every container counts, selected or not.
fn has_only_optional_references(pod: &PodTemplate, secret: &str) -> bool {
    let all = pod.taken().flat_map(|(_, taken)| taken);
    let mut references = all.filter(|taken| taken.secret == secret).peekable();
    references.peek().is_some() && references.all(|taken| taken.optional)
}

//! Checks that the other Secrets and keys exist without which a workload's new Pods cannot start, whether or not they have a
//! contract.

use std::collections::{BTreeMap, BTreeSet};

use super::messages::KEYS_IN_MESSAGE;
use super::observation::Observation;
use super::plan::Workload;
use super::unread::temporary_failure;
use crate::api::conditions::MAX_MESSAGE_BYTES;
use crate::api::secret_contract::effective::EffectiveWorkload;
use crate::api::secret_contract::{Block, Content};
use crate::go::quote::quote_bounded;
use crate::rules::facts::{Lookup, Part};
use crate::rules::text;

/// The keys that new Pods need, by Secret. A Secret without keys only has to exist.
pub(super) type Required<'a> = BTreeMap<&'a str, BTreeSet<&'a str>>;

/// The keys of the Secrets that one reconcile has read, by the name of the Secret.
pub(super) type Reads<'a> = BTreeMap<&'a str, Lookup<BTreeSet<String>>>;

impl<'a> Observation<'a> {
    /// What the new Pods of a workload need besides the contract's Secret. It is empty unless a restart may follow or be
    /// advised, so that a workload with current Pods costs no read.
    pub(super) fn required(
        &self,
        reference: &EffectiveWorkload<'_>,
        workload: &Workload<'_>,
        content: &Content,
    ) -> Required<'a> {
        let mut required = Required::new();
        let (Some(facts), Ok(count)) = (self.workload(reference.index), &workload.count) else {
            return required;
        };
        let has_begun = facts.rollout.is_running && facts.rollout.restarted_for >= content.changed_time;
        if has_begun || count.outdated.max(count.unknown).max(count.uninjected) == 0 {
            return required;
        }

        let all = facts.pod.taken().flat_map(|(_, taken)| taken);
        for taken in all.filter(|taken| !taken.optional && Some(taken.secret) != self.contract.secret_name) {
            let keys = required.entry(taken.secret).or_default();
            if let Part::Key(key) | Part::Hidden(key) = taken.part {
                keys.insert(key);
            }
        }
        required
    }

    /// Blocks the workload's restart if something `required` is missing, and delays it if a read has failed for now. A Secret
    /// that the controller may not read does neither.
    pub(super) fn check_required(
        &self,
        reference: &EffectiveWorkload<'_>,
        workload: &mut Workload<'_>,
        required: &Required<'_>,
        reads: &Reads<'_>,
    ) {
        let mut causes = Vec::new();
        for (name, keys) in required {
            let secret = format!("Secret {}", quote_bounded(name));
            match reads.get(name) {
                Some(Lookup::Found(found)) => {
                    let missing: Vec<&str> =
                        keys.iter().copied().filter(|key| !found.contains(*key)).collect();
                    if !missing.is_empty() {
                        let missing = text::listed(missing.into_iter(), KEYS_IN_MESSAGE);
                        causes.push(format!("without {missing}: correct {secret}"));
                    }
                }
                Some(Lookup::Absent) => causes.push(format!("without {secret}: create it")),
                Some(read) => {
                    if let Some(failure) = temporary_failure(read) {
                        workload.unread_secret.get_or_insert_with(|| format!("{secret}: {failure}"));
                    }
                }
                None => {}
            }
        }

        if causes.is_empty() {
            if workload.unread_secret.is_some() {
                workload.block = self.keep_block(self.stored_workload(reference), workload.block.take());
            }
            return;
        }
        let own = workload.block.take().filter(|block| block.end_time.is_none()).map(|block| block.message);
        let others = causes.iter().map(|cause| format!("new Pods could not start {cause}"));
        let message = own.into_iter().chain(others).collect::<Vec<_>>().join("; ");
        let message = text::cut(message, MAX_MESSAGE_BYTES);
        workload.block = Some(Block { message, prevents_start: true, end_time: None });
    }
}

//! Warns about a missing Secret key that a contract would not notice.
//!
//! A contract checks only the workloads in its `workloadRefs`. Another workload may need a key that the same Secret lacks.
//! That workload's Pods cannot start, but the contract stays Ready.

use std::collections::{BTreeSet, HashMap, HashSet};

use super::facts::{InputFacts, Key, key};
use super::origin::Origin;
use super::report::{Entry, Finding};
use crate::api::conditions::WorkloadFindingReason::KeyNotInSecret;
use crate::api::secret_contract::EffectiveContract;
use crate::cli::input::object::Object;
use crate::go::quote::quote_bounded;
use crate::rules::facts::WorkloadFacts;
use crate::rules::finding::Severity;
use crate::scan::{ObjectRef, User, Way};

/// The keys that each Secret will have, by its namespace and name. `None` if they are not known.
type KeysBySecret<'a> = HashMap<&'a (String, String), Option<BTreeSet<String>>>;

/// The Secrets that have a contract, and the workloads that those contracts list.
#[derive(Default)]
pub(crate) struct Contracted {
    /// Where each Secret's values were read, by its namespace and name.
    secrets: HashMap<(String, String), Origin>,
    /// The (workload, Secret name) pairs that some contract already covers through `workloadRefs`.
    declared: HashSet<(Key, String)>,
}

impl Contracted {
    /// Records a contract that was evaluated, and the `origin` of its Secret.
    pub(crate) fn add(&mut self, contract: &EffectiveContract<'_>, namespace: &str, origin: Origin) {
        let Some(secret) = contract.secret_name else { return };
        let known = self.secrets.entry((namespace.to_owned(), secret.to_owned())).or_insert(Origin::Input);
        if matches!(origin, Origin::Frozen { .. }) {
            *known = origin;
        }
        self.declared.extend(contract.workloads.iter().filter_map(|workload| {
            Some((key(workload.kind?.as_str(), namespace, workload.name?), secret.to_owned()))
        }));
    }

    /// Returns a warning for each key that a workload needs but a recorded Secret lacks. Workloads in the contract's
    /// `workloadRefs` are skipped, because the contract checks them.
    pub(crate) fn warnings(&self, facts: &InputFacts) -> Vec<Entry> {
        if self.secrets.is_empty() {
            return Vec::new();
        }
        let mut known = KeysBySecret::new();
        facts
            .iter()
            .filter_map(|(namespace, fact)| self.entry(facts, namespace, &fact.object, &mut known))
            .collect()
    }

    fn entry<'a>(
        &'a self,
        facts: &InputFacts,
        namespace: &str,
        workload: &Object,
        known: &mut KeysBySecret<'a>,
    ) -> Option<Entry> {
        let user = User::of_object(&workload.value, &ObjectRef::new(&workload.value, namespace, 0))?;
        let own = key(workload.kind(), namespace, workload.name()?);
        // Ignore `subPath` mounts: a Pod starts even if that key is missing.
        let required = user.uses.iter().filter(|used| !used.optional && used.way != Way::SubPath);
        let required: BTreeSet<(&str, &str)> =
            required.filter_map(|used| Some((used.secret.name.as_str(), used.key.as_deref()?))).collect();

        let mut findings = Vec::new();
        for (secret, key) in required {
            let contracted = self.secrets.get_key_value(&(namespace.to_owned(), secret.to_owned()));
            let Some((name, origin)) = contracted else { continue };
            if self.declared.contains(&(own.clone(), secret.to_owned())) {
                continue;
            }

            let keys = known.entry(name).or_insert_with(|| match origin {
                // A key that its maker's manifest gains never arrives.
                Origin::Frozen { keys, .. } => Some(keys.iter().cloned().collect()),
                _ => facts.keys_of_secret(namespace, secret),
            });
            if keys.as_ref().is_some_and(|keys| !keys.contains(key)) {
                findings.push(warning(workload, secret, key, origin));
            }
        }

        if findings.is_empty() {
            return None;
        }
        Some(Entry::of_object(workload, namespace, findings))
    }
}

fn warning(workload: &Object, secret: &str, key: &str, origin: &Origin) -> Finding {
    let key = quote_bounded(key);
    let secret = quote_bounded(secret);
    let message =
        format!("its Pods cannot start: they need the key {key}, which Secret {secret} does not have");
    let remedy = match origin {
        Origin::Frozen { advice, .. } => advice,
        _ => {
            "add the key or correct the reference, and add this workload to spec.workloadRefs of the contract"
        }
    };
    let place = workload.place_of(WorkloadFacts::pod_spec_path(workload.kind()));
    Finding::new(Severity::Warning, KeyNotInSecret.as_str(), &message, remedy).in_place(&place)
}

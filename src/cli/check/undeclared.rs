//! Warns about a missing Secret key that a contract would not notice.
//!
//! A contract checks only the workloads in its `workloadRefs`. Another workload may need a key that the same Secret lacks.
//! That workload's Pods cannot start, but the contract stays Ready.

use std::collections::{BTreeSet, HashSet};

use super::facts::{Fact, Key, key};
use super::inventory::Inventory;
use super::report::{Entry, Finding};
use crate::api::Kind;
use crate::api::conditions::WorkloadFindingReason::KeyNotInSecret;
use crate::api::secret_contract::EffectiveContract;
use crate::cli::input::object::Object;
use crate::go::quote::quote_bounded;
use crate::rules::facts::WorkloadFacts;
use crate::rules::finding::Severity;
use crate::rules::scan::{ObjectRef, User, Way};

/// Returns a warning for each key that a workload needs but the Secret lacks. Only Secrets with a contract, in the input or
/// in `affected`, are checked. Workloads in the contract's `workloadRefs` are skipped, because the contract checks them.
pub fn warnings(inventory: &Inventory, affected: &[Object]) -> Vec<Entry> {
    let given = inventory.objects.values().filter(|(kind, _)| *kind == Kind::SecretContract);
    let mut secrets: HashSet<(&str, &str)> = HashSet::new();
    // The (workload, Secret name) pairs that some contract already covers through `workloadRefs`.
    let mut declared: HashSet<(Key, &str)> = HashSet::new();
    for object in given.map(|(_, object)| object).chain(affected) {
        let contract = EffectiveContract::of_object(&object.value);
        let namespace = inventory.namespace_of(object);
        let Some(secret) = contract.secret_name else { continue };
        secrets.insert((namespace, secret));
        let workloads = contract.workloads.iter();
        declared.extend(
            workloads.filter_map(|workload| {
                Some((key(workload.kind?.as_str(), namespace, workload.name?), secret))
            }),
        );
    }
    let entry = |(namespace, Fact { object, .. }): (&str, &Fact)| {
        if secrets.is_empty() {
            return None;
        }
        let user = User::of_object(&object.value, &ObjectRef::new(&object.value, namespace, 0))?;
        let own = key(object.kind(), namespace, object.name()?);
        // Ignore `subPath` mounts: a Pod starts even if that key is missing.
        let required = user.uses.iter().filter(|used| !used.optional && used.way != Way::SubPath);
        let required = required.filter_map(|used| Some((used.secret.name.as_str(), used.key.as_deref()?)));
        let is_missing = |(secret, key): &(&str, &str)| {
            secrets.contains(&(namespace, secret))
                && !declared.contains(&(own.clone(), secret))
                && inventory.facts.keys_of_secret(namespace, secret).is_some_and(|keys| !keys.contains(*key))
        };
        let missing: BTreeSet<(&str, &str)> = required.filter(is_missing).collect();
        let findings: Vec<Finding> =
            missing.into_iter().map(|(secret, key)| warning(object, secret, key)).collect();
        if findings.is_empty() {
            return None;
        }
        Some(Entry::of_object(object, namespace, findings))
    };
    inventory.facts.iter().filter_map(entry).collect()
}

fn warning(workload: &Object, secret: &str, key: &str) -> Finding {
    let key = quote_bounded(key);
    let secret = quote_bounded(secret);
    let message =
        format!("its Pods cannot start: they need the key {key}, which Secret {secret} does not have");
    let remedy =
        "add the key or correct the reference, and add this workload to spec.workloadRefs of the contract";
    let place = workload.place_of(WorkloadFacts::pod_spec_path(workload.kind()));
    Finding::new(Severity::Warning, KeyNotInSecret.as_str(), &message, remedy).in_place(&place)
}

//! Warns about a missing Secret key that a contract would not notice.
//!
//! A contract checks only the workloads in its `workloadRefs`. Another workload may need a key that the same Secret lacks.
//! That workload's Pods cannot start, but the contract stays Ready.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use super::index::{Index, Key, ObjectId};
use super::input_secret::InputSecret;
use super::manifest::Purpose;
use super::origin::Origin;
use super::report::{Entry, Finding};
use super::view::View;
use crate::api::conditions::WorkloadFindingReason::KeyNotInSecret;
use crate::cli::input::object::Object;
use crate::go::quote::quote_bounded;
use crate::rules::facts::WorkloadFacts;
use crate::rules::finding::Severity;
use crate::scan::{ObjectRef, SecretName, User, Way};

/// Whether `id` may be a workload, in a namespace that has a contract.
pub(super) fn may_need_contract(index: &Index, id: ObjectId) -> bool {
    let manifest = index.manifest(id);
    let identity = &manifest.identity;
    manifest.purpose == Purpose::Fact
        && identity.kind != "Secret"
        && index.namespaces.contains(&identity.namespace)
}

/// Warns about each key that a workload needs, and that the Secret of a contract lacks. `frozen` has the Secrets in the cluster
/// that their makers cannot update.
pub(super) fn warnings(view: &View<'_>, id: ObjectId, frozen: &HashMap<SecretName, Origin>) -> Option<Entry> {
    let manifest = view.index.manifest(id);
    let namespace = &manifest.identity.namespace;
    if manifest.identity.name.is_empty() || view.is_replaced(id) {
        return None;
    }

    let workload = manifest.copy();
    let user = User::of_object(&workload.value, &ObjectRef::new(&workload.value, namespace, 0))?;
    let mut required = BTreeMap::<_, BTreeSet<_>>::new();
    // Ignore `subPath` mounts: a Pod starts even if that key is missing.
    for used in user.uses.iter().filter(|used| !used.optional && used.way != Way::SubPath) {
        required.entry(&used.secret.name).or_default().extend(used.key.as_deref());
    }

    let mut findings = Vec::new();
    for (name, keys) in required {
        let secret = InputSecret::find(view, namespace, name);
        let origin = frozen.get(&secret.name).unwrap_or(&Origin::Input);
        let missing = match origin {
            // A key that its maker's manifest gains never arrives.
            Origin::Frozen { keys: stored, .. } => {
                keys.into_iter().filter(|key| stored.iter().all(|it| it != key)).collect()
            }
            _ => secret.missing(keys),
        };

        let exists = |key| view.find_all(&key).next().is_some();
        if !missing.is_empty()
            && exists(Key::Contracts(secret.name))
            && !exists(Key::Listing(manifest.identity.clone(), name.clone()))
        {
            findings.extend(missing.into_iter().map(|key| warning(&workload, name, key, origin)));
        }
    }
    (!findings.is_empty()).then(|| Entry::of_object(&workload, namespace, findings))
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

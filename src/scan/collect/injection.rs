//! Simulates the injection of environment variables during a scan. A workload with the `inject` label names SecretContracts,
//! and the scan counts it as a user of their Secrets.
//!
//! The scan may read a workload before its contracts. So it processes each labelled workload again after reading all
//! contracts.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::user::controller;
use crate::api::secret_contract::effective::WorkloadKind;
use crate::rules::Installation;
use crate::rules::facts::PodTemplate;
use crate::rules::injection::{self, Contract, Contracts, Coverage, Error, Owner};
use crate::scan::{Identity, ObjectRef, SecretName};

/// What a scan knows about contracts and injection.
#[derive(Debug, Default)]
pub(crate) struct Injection {
    /// The namespace and name of each contract in the input.
    pub(crate) defined: BTreeSet<SecretName>,
    /// The contracts that enable injection, by namespace.
    pub(crate) contracts: BTreeMap<String, Contracts>,
    /// The namespace and name of each contract that does not enable injection.
    others: BTreeSet<SecretName>,
    /// Whether the scan has seen every contract. `None` while contracts are still being added.
    knows_absence: Option<bool>,
    /// The workloads with the `inject` label, held back until all contracts are added.
    pub(super) pending: BTreeMap<Identity, (Value, ObjectRef)>,
    /// For each namespace, whether the cluster's injection webhook covers it.
    pub(crate) coverage: BTreeMap<String, Coverage>,
}

impl Injection {
    pub(super) fn add_contract(&mut self, object: &Value, reference: &ObjectRef) {
        self.defined.insert(SecretName::new(&reference.namespace, &reference.name));
        self.insert(object, reference);
    }

    /// Adds a contract from the cluster, unless the scanned manifests define one with the same name.
    pub(crate) fn add_stored_contract(&mut self, object: &Value, reference: &ObjectRef) {
        if !self.has_contract(&reference.namespace, &reference.name) {
            self.insert(object, reference);
        }
    }

    /// Declares that all contracts are added, and returns the workloads that have waited for them.
    pub(crate) fn finish(&mut self, knows_absence: bool) -> Vec<(Value, ObjectRef)> {
        self.knows_absence = Some(knows_absence);
        std::mem::take(&mut self.pending).into_values().collect()
    }

    /// Whether the input has a contract of this name.
    pub(crate) fn has_contract(&self, namespace: &str, name: &str) -> bool {
        self.defined.contains(&SecretName::new(namespace, name))
    }

    /// Whether a contract of this name may exist without the scan having seen it.
    pub(crate) fn may_be_unseen(&self, namespace: &str, name: &str) -> bool {
        self.knows_absence != Some(true) && !self.others.contains(&SecretName::new(namespace, name))
    }

    /// Adds the injected variables to the pod template of `object`, and returns the errors.
    pub(super) fn apply(
        &mut self,
        object: &Value,
        reference: &ObjectRef,
        identity: &Identity,
        pod: &mut PodTemplate,
    ) -> Vec<Error> {
        if !pod.injection.is_labelled() || !is_evaluated(object, &reference.kind) {
            return Vec::new();
        }
        if self.knows_absence.is_none() {
            self.pending.insert(identity.clone(), (object.clone(), reference.clone()));
            return Vec::new();
        }
        let owner = (reference.kind != "Pod").then(|| Owner::new(&reference.kind, &reference.name));
        let plan =
            injection::plan(pod, owner, self.contracts.entry(reference.namespace.clone()).or_default());
        plan.apply(pod);
        plan.errors
    }

    fn insert(&mut self, object: &Value, reference: &ObjectRef) {
        let contracts = self.contracts.entry(reference.namespace.clone()).or_default();
        if let Some(contract) = Contract::of_object(object, &Installation::default()) {
            contracts.insert(reference.name.clone(), contract);
        } else {
            contracts.remove(&reference.name);
            self.others.insert(SecretName::new(&reference.namespace, &reference.name));
        }
    }
}

/// Whether to simulate injection for this object. True only for top-level workloads.
///
/// A Pod that belongs to a workload is skipped, because the webhook has already injected its variables. Most custom
/// resources are skipped too: contracts list workloads by name, and the scan cannot know what an operator will name its
/// workload.
fn is_evaluated(object: &Value, kind: &str) -> bool {
    match kind {
        "Pod" | "ReplicaSet" | "Job" => controller(object).is_none(),
        _ => kind == "Rollout" || WorkloadKind::from_word(kind).is_known(),
    }
}

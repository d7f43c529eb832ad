//! Simulates the injection of environment variables during a scan. A workload with the `inject` label names SecretContracts,
//! and the scan counts it as a user of their Secrets.
//!
//! The scan may read a workload before its contracts. So it processes each labelled workload again after reading all
//! contracts.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::references::Mentions;
use super::users::controller;
use super::{Estate, Finding, Identity, ObjectRef, ScanReason};
use crate::api::secret_contract::effective::WorkloadKind;
use crate::go::quote::quote_bounded;
use crate::rules::Installation;
use crate::rules::facts::PodTemplate;
use crate::rules::finding::Severity;
use crate::rules::injection::{self, Contract, Contracts, Coverage, Error, Owner};

/// What a scan knows about injection.
#[derive(Debug, Default)]
pub(super) struct Injection {
    /// The contracts that enable injection, by namespace.
    contracts: BTreeMap<String, Contracts>,
    /// The namespace and name of each contract that does not enable injection.
    others: BTreeSet<(String, String)>,
    /// Whether the scan has seen every contract. If so, a reference to an unknown contract is an error. `None` while
    /// contracts are still being added.
    knows_absence: Option<bool>,
    /// The workloads with the `inject` label, held back until all contracts are added.
    pub(super) pending: BTreeMap<Identity, (Value, ObjectRef)>,
    /// Workloads that exist in the cluster but not in the scanned manifests. They are included because they may use Secrets
    /// that the manifests create.
    pub(super) affected: BTreeSet<Identity>,
    /// For each namespace, whether the cluster's injection webhook covers it.
    coverage: BTreeMap<String, Coverage>,
}

impl Injection {
    pub(super) fn add_contract(&mut self, object: &Value, reference: &ObjectRef) {
        let contracts = self.contracts.entry(reference.namespace.clone()).or_default();
        if let Some(contract) = Contract::of_object(object, &Installation::default()) {
            contracts.insert(reference.name.clone(), contract);
        } else {
            contracts.remove(&reference.name);
            self.others.insert((reference.namespace.clone(), reference.name.clone()));
        }
    }

    /// Adds the injected variables to the pod template of `object`, and returns any injection problems as findings.
    pub(super) fn apply(
        &mut self,
        object: &Value,
        reference: &ObjectRef,
        identity: &Identity,
        pod: &mut PodTemplate,
    ) -> Vec<Finding> {
        if !pod.injection.is_labelled() || !is_evaluated(object, &reference.kind) {
            return Vec::new();
        }
        let Some(knows_absence) = self.knows_absence else {
            self.pending.insert(identity.clone(), (object.clone(), reference.clone()));
            return Vec::new();
        };
        let owner = (reference.kind != "Pod").then(|| Owner::new(&reference.kind, &reference.name));
        let plan =
            injection::plan(pod, owner, self.contracts.entry(reference.namespace.clone()).or_default());
        plan.apply(pod);
        let is_known = |name: &String| {
            knows_absence || self.others.contains(&(reference.namespace.clone(), name.clone()))
        };
        let finding = |error: &Error| match error {
            Error::UnknownContract(name) if !is_known(name) => Some(unknown_contract(reference, name)),
            // Skip this error here, because `injection_errors` reports it.
            Error::NoAnnotation(_) => None,
            _ => Some(not_injected(reference, error)),
        };
        plan.errors.iter().filter_map(finding).collect()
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

fn not_injected(workload: &ObjectRef, error: &Error) -> Finding {
    let summary = match workload.kind.as_str() {
        "Pod" => format!("{workload} {error}"),
        _ => format!("{workload} {}", error.of_workload()),
    };
    Finding::error(ScanReason::NotInjected, workload, summary, error.remedy())
}

fn unknown_contract(workload: &ObjectRef, name: &str) -> Finding {
    let name = quote_bounded(name);
    let summary = format!(
        "{workload} names SecretContract {name}, which is not known, so its variables are not checked"
    );
    let remedy = "add the contract to the input; --server looks in your cluster, if you may list contracts";
    Finding::error(ScanReason::ContractUnknown, workload, summary, remedy).with_severity(Severity::Note)
}

impl Estate {
    /// Adds a contract from the cluster, unless the scanned manifests define one with the same name.
    pub fn add_stored_contract(&mut self, object: &Value, reference: &ObjectRef) {
        if !self.has_contract(&reference.namespace, &reference.name) {
            self.injection.add_contract(object, reference);
        }
    }

    /// The contracts that enable injection, by namespace.
    pub(super) fn injecting_contracts(&self) -> &BTreeMap<String, Contracts> {
        &self.injection.contracts
    }

    /// The namespaces of all objects that use Secrets, including workloads whose injection has not been evaluated yet.
    pub(super) fn namespaces_of_users(&self) -> BTreeSet<&str> {
        self.users.values().map(|user| user.object.namespace.as_str()).collect()
    }

    /// Adds contracts from another part of the repository. A contract that is already defined here takes precedence.
    pub(super) fn borrow_contracts(&mut self, namespace: &str, mut contracts: Contracts) {
        contracts.retain(|name, _| !self.has_contract(namespace, name));
        self.injection.contracts.entry(namespace.to_owned()).or_default().append(&mut contracts);
    }

    /// Injects variables into the workloads that have the `inject` label. Call this after adding the last contract. If
    /// `knows_absence` is true, a contract that was not added is treated as missing.
    pub fn finish_contracts(&mut self, knows_absence: bool) {
        self.injection.knows_absence = Some(knows_absence);
        for (identity, (object, reference)) in std::mem::take(&mut self.injection.pending) {
            self.errors.remove(&identity);
            self.pod_templates -= 1;
            self.add_user(&object, &reference, Mentions::of_object(&object, &reference), false);
        }
    }

    /// The namespaces in which a pod template has the `inject` label.
    pub fn namespaces_with_injection(&self) -> BTreeSet<String> {
        let labelled = self.users.values().filter(|user| user.injection.is_labelled());
        labelled.map(|user| user.object.namespace.clone()).collect()
    }

    /// Records whether the cluster's injection webhook covers a namespace. For namespaces that are not recorded, the default
    /// webhook configuration is assumed.
    pub fn set_coverage(&mut self, namespace: String, coverage: Coverage) {
        self.injection.coverage.insert(namespace, coverage);
    }

    /// Reports workloads that lack the label or annotation for injection, or whose namespace the webhook does not cover.
    pub(super) fn injection_errors(&self) -> Vec<Finding> {
        let mut findings = Vec::new();
        for (namespace, contracts) in &self.injection.contracts {
            for (name, contract) in contracts {
                for (kind, workload) in contract.workloads() {
                    let group = if WorkloadKind::from_word(kind).is_batch() { "batch" } else { "apps" };
                    let identity = [group, kind, namespace, workload].map(str::to_owned);
                    let Some(user) = self.users.get(&identity) else { continue };
                    if self.injection.affected.contains(&identity) && !self.has_contract(namespace, name) {
                        // Both the workload and the contract come from the cluster, so the scanned manifests are not at
                        // fault.
                        continue;
                    }
                    let errors = injection::missing_opt_in(&user.injection, name);
                    findings.extend(errors.iter().map(|error| not_injected(&user.object, error)));
                }
            }
        }
        let own = self.users.iter().filter(|(identity, _)| !self.injection.affected.contains(*identity));
        for (_, user) in own.filter(|(_, user)| user.injection.is_labelled()) {
            let namespace = &user.object.namespace;
            let coverage = self.injection.coverage.get(namespace).copied();
            let error = coverage.unwrap_or_else(|| Coverage::as_shipped(namespace)).error();
            findings.extend(error.map(|error| not_injected(&user.object, &error)));
        }
        findings
    }
}

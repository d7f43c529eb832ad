//! The public interface of a scan: objects go in, and rows, findings and contracts come out.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::checks::{self, Manifest};
use super::collect::Facts;
use super::collect::users::{Collected, user_identity};
use super::handling::Deployment;
use super::sops::Encrypted;
use super::{Finding, Generated, Identity, ObjectRef, Row, SecretName, Settings, contracts};
use crate::rules::facts::{Lookup, SecretFacts};
use crate::rules::injection::Coverage;

/// Everything that a scan knows: which objects use Secrets, which objects create them, and which Secrets exist.
#[derive(Debug, Default)]
pub(crate) struct Estate {
    pub(crate) facts: Facts,
    /// Objects are not kept, so the checks of a single object run when it is added. Their findings wait here for grading.
    object_findings: BTreeMap<Identity, Vec<Finding>>,
}

impl Estate {
    /// Creates an `Estate`, the collection of a scan's objects, with nothing in it yet.
    pub(crate) fn new(settings: Settings) -> Self {
        Self { facts: Facts::new(settings), object_findings: BTreeMap::new() }
    }

    /// Adds an object to the scan. Returns whether the object can use or create Secrets.
    pub(crate) fn add(&mut self, object: &Value, reference: &ObjectRef) -> bool {
        self.add_deployed(object, reference, None)
    }

    /// Like [`add`](Self::add), and also checks the way in which the object is applied.
    pub(crate) fn add_deployed(
        &mut self,
        object: &Value,
        reference: &ObjectRef,
        deployment: Option<Deployment<'_>>,
    ) -> bool {
        let collected = self.facts.add(object, reference);
        if let Some(redrawn) = deployment.and_then(|it| it.redrawn) {
            self.facts.redrawn.insert(reference.clone(), redrawn.clone());
        }
        if let Some(substitution) = deployment.and_then(|it| it.substitution) {
            self.facts.substitutions.add(object, reference, substitution);
        }
        // A finding names its object, and must show no ciphertext.
        if let Some(documents) = deployment.map(|it| it.encrypted).filter(|it| !it.is_empty())
            && !reference.is_encrypted()
        {
            self.facts.encrypted.insert(reference.clone(), documents.to_vec());
        }

        if let Some(sealed) = Encrypted::of_sealed_secret(object).filter(|_| deployment.is_some()) {
            self.facts.encrypted.entry(reference.clone()).or_default().push(sealed.into());
        }

        self.check_object(object, reference, &collected, deployment);
        collected.is_relevant
    }

    /// Adds a cluster object that applying the scanned manifests could affect. Only its references to Secrets from those
    /// manifests are kept. If the manifests also define this object, the cluster's version is ignored.
    pub(crate) fn add_affected(&mut self, object: &Value, reference: &ObjectRef) {
        self.facts.add_affected(object, reference);
    }

    /// Inspects the values of a Secret from the scanned manifests, and records the result.
    pub(crate) fn add_values(&mut self, name: SecretName, secret: SecretFacts) {
        self.facts.add_values(name, secret);
    }

    /// Records the result of reading a Secret from the cluster.
    pub(crate) fn add_stored(&mut self, name: SecretName, secret: Lookup<SecretFacts>) {
        self.facts.add_stored(name, secret);
    }

    /// Records that the cluster has a Secret.
    pub(crate) fn add_listed(&mut self, name: SecretName) {
        self.facts.cluster.listed.insert(name);
    }

    /// Marks the containers that started before `secret` was last written. The time of that write comes from the Secret's
    /// `metadata.managedFields`. Call this only after all Pods have been added.
    pub(crate) fn add_managed_fields(&mut self, secret: &SecretName, managed_fields: &[Value]) {
        self.facts.cluster.running.add_managed_fields(secret, managed_fields);
    }

    /// Adds a contract from the cluster, unless the scanned manifests define one with the same name.
    pub(crate) fn add_stored_contract(&mut self, object: &Value, reference: &ObjectRef) {
        self.facts.injection.add_stored_contract(object, reference);
    }

    /// Injects variables into the workloads that have the `inject` label. Call this after adding the last contract. If
    /// `knows_absence` is true, a contract that was not added is treated as missing.
    pub(crate) fn finish_contracts(&mut self, knows_absence: bool) {
        for (object, reference) in self.facts.injection.finish(knows_absence) {
            let collected = self.facts.add_injected(&object, &reference);
            self.check_object(&object, &reference, &collected, None);
        }
    }

    /// Records whether the cluster's injection webhook covers a namespace. For namespaces that are not recorded, the default
    /// webhook configuration is assumed.
    pub(crate) fn set_coverage(&mut self, namespace: String, coverage: Coverage) {
        self.facts.injection.coverage.insert(namespace, coverage);
    }

    /// Whether the Secret was seen when listing the cluster's Secrets.
    pub(crate) fn is_listed(&self, name: &SecretName) -> bool {
        self.facts.cluster.listed.contains(name)
    }

    /// Whether the scanned objects were declared to be the only source of Secrets (`--complete`).
    pub(crate) const fn is_complete(&self) -> bool {
        self.facts.settings.is_complete
    }

    /// How many objects with a pod template were added.
    pub(crate) const fn pod_templates(&self) -> usize {
        self.facts.users.pod_templates
    }

    /// The namespaces in which the scanned objects create Secrets.
    pub(crate) fn namespaces_of_makers(&self) -> BTreeSet<String> {
        self.facts.makers.iter().map(|maker| maker.target().namespace).collect()
    }

    /// The namespaces in which a pod template has the `inject` label.
    pub(crate) fn namespaces_with_injection(&self) -> BTreeSet<String> {
        let labelled = self.facts.users.iter().filter(|user| user.injection.is_labelled());
        labelled.map(|user| user.object.namespace.clone()).collect()
    }

    /// The referenced Secrets that must be read from the cluster to learn their keys. If a reference's namespace is unknown,
    /// Secrets with that name in any namespace are considered.
    pub(crate) fn secrets_to_read(&self) -> BTreeSet<SecretName> {
        self.facts.secrets_to_read()
    }

    /// Returns one row for each referenced Secret, sorted by namespace and name.
    pub(crate) fn rows(&self) -> Vec<Row<'_>> {
        self.facts.rows()
    }

    /// Generates contracts for the Secrets in `rows`. Names of existing contracts are avoided, so applying the result
    /// overwrites nothing.
    pub(crate) fn contracts(&self, rows: &[Row<'_>]) -> Generated {
        contracts::generate(&self.facts, rows)
    }

    /// The fields of an object that a finding may point to. The caller looks up their lines while it still has the object.
    pub(crate) fn fields_to_locate(&self, object: &Value, reference: &ObjectRef) -> Vec<&str> {
        let identity = user_identity(object, reference);
        let findings = self.object_findings.get(&identity).into_iter().flatten();
        let pod = self.facts.users.pods.get(&identity).into_iter();
        let of_pod = pod.flat_map(|pod| pod.config_maps.iter().map(|it| &it.field).chain(&pod.empty_names));
        let encrypted = self.facts.encrypted.get(reference).into_iter().flatten().flat_map(|it| it.fields());
        let substitution = self.facts.substitutions.incomplete.get(&reference.id).into_iter();
        let variables = substitution.flat_map(|(_, it)| it.undefined.values().filter_map(|it| it.first()));

        let others = of_pod.chain(encrypted).chain(variables).map(String::as_str);
        findings.filter_map(|it| it.field.as_deref()).chain(others).collect()
    }

    pub(super) fn object_findings(&self) -> impl Iterator<Item = &Finding> {
        self.object_findings.values().flatten()
    }

    /// Runs the checks of a single object. Their findings replace those of an earlier definition of the object.
    fn check_object(
        &mut self,
        object: &Value,
        reference: &ObjectRef,
        collected: &Collected,
        deployment: Option<Deployment<'_>>,
    ) {
        let findings =
            checks::of_object(&Manifest { object, reference, collected, deployment, facts: &self.facts });
        let identity = user_identity(object, reference);
        if findings.is_empty() {
            self.object_findings.remove(&identity);
        } else {
            self.object_findings.insert(identity, findings);
        }
    }
}

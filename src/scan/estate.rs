//! Takes in the objects of one root: collects their facts, and runs the checks that need a whole object.

use std::collections::BTreeMap;

use serde_json::Value;

use super::checks::{self, Manifest};
use super::collect::Facts;
use super::collect::users::{Collected, user_identity};
use super::handling::Deployment;
use super::makers::Upkeep;
use super::sops::Encrypted;
use super::{Finding, Identity, ObjectRef, Settings};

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
        Self { facts: Facts { settings, ..Facts::default() }, object_findings: BTreeMap::new() }
    }

    /// Adds an object to the scan. Returns whether the object can use or create Secrets.
    pub(crate) fn add(&mut self, object: &Value, reference: &ObjectRef) -> bool {
        self.add_deployed(object, reference, &Upkeep::default(), None)
    }

    /// Like [`add`](Self::add), and also checks the way in which the object is applied.
    pub(crate) fn add_deployed(
        &mut self,
        object: &Value,
        reference: &ObjectRef,
        upkeep: &Upkeep,
        deployment: Option<Deployment<'_>>,
    ) -> bool {
        let collected = self.facts.add(object, reference, upkeep);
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

    /// Injects variables into the workloads that have the `inject` label. Call this after adding the last contract. If
    /// `knows_absence` is true, a contract that was not added is treated as missing.
    pub(crate) fn finish_contracts(&mut self, knows_absence: bool) {
        for (object, reference) in self.facts.injection.finish(knows_absence) {
            let collected = self.facts.add_injected(&object, &reference);
            self.check_object(&object, &reference, &collected, None);
        }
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

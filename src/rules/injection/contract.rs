//! What injection needs of a contract. The webhook keeps this in memory, and not the object.

use serde_json::Value;

use super::Owner;
use crate::api::Kind;
use crate::api::secret_contract::EffectiveContract;
use crate::api::secret_contract::effective::{EffectiveKey, EffectiveWorkload};
use crate::rules::finding::Finding;
use crate::rules::{Installation, shape, spec_of};

/// A contract with `injection.mode: EnvVars`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Contract {
    pub(super) variables: Vec<Variable>,
    targets: Vec<Target>,
    /// The first error of its spec, if that is invalid.
    pub(super) error: Option<String>,
}

/// One entry of `env` with a `secretKeyRef`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Variable {
    /// The variable's name.
    pub name: String,
    /// The Secret.
    pub secret: String,
    /// The key in it.
    pub key: String,
    /// Whether the container starts without the key.
    pub optional: bool,
}

/// One entry of `workloadRefs`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Target {
    kind: String,
    name: String,
    pub(super) containers: Vec<String>,
    pub(super) include_init_containers: bool,
}

impl Contract {
    /// Reads and validates a contract; none if it does not inject.
    pub fn of_object(object: &Value, installation: &Installation) -> Option<Self> {
        let contract = Self::of_valid(&EffectiveContract::of_object(object))?;
        let findings = shape(Kind::SecretContract, &spec_of(object), installation);
        let error = findings.errors().next().map(Finding::line);
        Some(Self { error, ..contract })
    }

    /// The same for a contract that is known to be valid.
    pub fn of_valid(contract: &EffectiveContract<'_>) -> Option<Self> {
        let variable = |key: &EffectiveKey<'_>| {
            Some(Variable {
                name: key.env_name.or(key.name)?.to_owned(),
                secret: contract.secret_name?.to_owned(),
                key: key.name?.to_owned(),
                optional: !key.required,
            })
        };
        let target = |workload: &EffectiveWorkload<'_>| {
            Some(Target {
                kind: workload.kind?.as_str().to_owned(),
                name: workload.name?.to_owned(),
                containers: workload.containers.iter().map(|name| name.value.to_owned()).collect(),
                include_init_containers: workload.include_init_containers,
            })
        };
        contract.injects().then(|| Self {
            variables: contract.keys.iter().filter_map(variable).collect(),
            targets: contract.workloads.iter().filter_map(target).collect(),
            error: None,
        })
    }

    /// Kind and name of each workload that it lists.
    pub fn workloads(&self) -> impl Iterator<Item = (&str, &str)> {
        self.targets.iter().map(|target| (target.kind.as_str(), target.name.as_str()))
    }

    /// Its entry for the Pods of `owner`. A Job that is listed itself wins over its CronJob.
    pub(super) fn target(&self, owner: Owner<'_>) -> Option<&Target> {
        let find = |owner: Owner<'_>| self.targets.iter().find(|target| owner.is(&target.kind, &target.name));
        find(owner).or_else(|| find(owner.cron_job()?))
    }
}

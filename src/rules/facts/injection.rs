//! The inputs to injection other than the contract itself.

use std::collections::{BTreeMap, BTreeSet};

use super::{ContractFacts, Lookup};
use crate::api::secret_contract::EffectiveContract;
use crate::rules::injection::{Contract, Coverage};

/// The other contracts of the workloads, and the webhook configuration.
#[derive(Debug)]
pub struct InjectionFacts {
    /// The contracts of [`ContractFacts::other_contracts`]. One that does not inject is `Absent`; one that is left out counts as
    /// `NotInInput`.
    pub contracts: BTreeMap<String, Lookup<Contract>>,
    /// Whether the webhook gets the Pods of the namespace. Where it is `NotInInput`, that is assumed.
    pub coverage: Lookup<Coverage>,
}

impl InjectionFacts {
    /// Nothing was looked up.
    pub const NONE: Self = Self { contracts: BTreeMap::new(), coverage: Lookup::NotInInput };
}

impl ContractFacts {
    /// Whether the contract injects, or one of its workloads asks for injection.
    pub fn involves_injection(&self, contract: &EffectiveContract<'_>) -> bool {
        contract.injects() || self.labelled_requests().next().is_some()
    }

    /// The other contracts from which the contract's workloads ask for variables.
    pub fn other_contracts(&self, contract: &EffectiveContract<'_>) -> BTreeSet<String> {
        self.labelled_requests()
            .flatten()
            .filter(|name| Some(name.as_str()) != contract.name)
            .cloned()
            .collect()
    }

    fn labelled_requests(&self) -> impl Iterator<Item = &[String]> {
        self.workloads.iter().filter_map(|workload| match workload {
            Lookup::Found(facts) if facts.pod.injection.is_labelled() => {
                Some(&facts.pod.injection.contracts[..])
            }
            _ => None,
        })
    }
}

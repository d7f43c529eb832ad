//! The cluster state that is needed to evaluate *injection*, in which the webhook adds a contract's keys to Pods as
//! environment variables.

use std::collections::{BTreeMap, BTreeSet};

use super::{ContractFacts, Lookup};
use crate::api::secret_contract::EffectiveContract;
use crate::rules::injection::{Contract, Coverage};

/// The state outside a contract that decides whether injection works for the contract's workloads.
#[derive(Debug)]
pub struct InjectionFacts {
    /// The other contracts that the workloads request variables from, by name (see [`ContractFacts::other_contracts`]). A
    /// contract that does not enable injection is `Absent`. A name that is missing from the map is treated as `NotInInput`.
    pub contracts: BTreeMap<String, Lookup<Contract>>,
    /// Whether the injection webhook is called for Pods in the contract's namespace. If this is `NotInInput`, the rules
    /// assume that the webhook is called.
    pub coverage: Lookup<Coverage>,
}

impl InjectionFacts {
    /// The value to use when neither the other contracts nor the webhook configuration were looked up.
    pub const NONE: Self = Self { contracts: BTreeMap::new(), coverage: Lookup::NotInInput };
}

impl ContractFacts {
    /// Whether the contract enables injection, or one of its workloads has the label that requests injection.
    pub fn involves_injection(&self, contract: &EffectiveContract<'_>) -> bool {
        contract.injects() || self.labelled_requests().next().is_some()
    }

    /// Returns the names of the other contracts that this contract's workloads request variables from.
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

//! Gathers the data that `check` needs to evaluate the injection of environment variables. A workload can get variables from
//! several contracts, which are looked up first in the input, then in the cluster.

use std::collections::HashMap;

use super::facts::key;
use super::inventory::Inventory;
use crate::api::Kind;
use crate::api::secret_contract::EffectiveContract;
use crate::cli::server::Server;
use crate::rules::facts::{ContractFacts, Lookup};
use crate::rules::injection::{Contract, Coverage};

/// The input's contracts that inject environment variables, by namespace and name.
pub(crate) struct InputContracts(HashMap<(String, String), Contract>);

impl InputContracts {
    /// Collects the contracts that inject environment variables. Call this before evaluation, because evaluation removes the
    /// objects from `inventory`.
    pub(crate) fn new(inventory: &Inventory) -> Self {
        let contracts = inventory.objects.values().filter(|(kind, _)| *kind == Kind::SecretContract);
        let contracts = contracts.filter_map(|(_, object)| {
            let contract = Contract::of_object(&object.value, &inventory.installation)?;
            Some(((inventory.namespace_of(object).to_owned(), object.name()?.to_owned()), contract))
        });
        Self(contracts.collect())
    }

    /// Adds two things to `facts`: whether injection is enabled in the namespace, and which other contracts inject into the
    /// same workloads. The workloads must already be in `facts`.
    pub(crate) fn complete(
        &self,
        facts: &mut ContractFacts,
        contract: &EffectiveContract<'_>,
        namespace: &str,
        inventory: &Inventory,
        server: Option<&Server>,
    ) {
        if !facts.involves_injection(contract) {
            return;
        }

        let coverage = server.and_then(|server| server.injection_coverage(namespace));
        facts.injection.coverage = Lookup::Found(coverage.unwrap_or_else(|| Coverage::as_shipped(namespace)));

        for name in facts.other_contracts(contract) {
            let is_given =
                inventory.place_of(&key(Kind::SecretContract.as_str(), namespace, &name)).is_some();
            let other = if let Some(given) = self.0.get(&(namespace.to_owned(), name.clone())) {
                Lookup::Found(given.clone())
            } else if is_given {
                Lookup::Absent
            } else if let Some(server) = server {
                server.injecting_contract(namespace, &name, &inventory.installation)
            } else {
                Lookup::NotInInput
            };
            facts.injection.contracts.insert(name, other);
        }
    }
}

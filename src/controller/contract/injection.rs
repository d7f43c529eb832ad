//! Reads what injection into a contract's workloads depends on. Only their pod templates say which other contracts those are.

use super::reconcile::Contracts;
use super::references::{CONTRACT, Referent, WEBHOOK_CONFIGURATION};
use crate::api::names;
use crate::api::secret_contract::EffectiveContract;
use crate::cluster::injection;
use crate::controller::ObjectName;
use crate::rules::facts::ContractFacts;

impl Contracts {
    /// Adds the injection facts to `facts`. Sends no request if the contract does not involve injection.
    pub(super) async fn read_injection(
        &self,
        key: &ObjectName,
        contract: &EffectiveContract<'_>,
        facts: &mut ContractFacts,
    ) {
        if !facts.involves_injection(contract) {
            return;
        }
        let others = facts.other_contracts(contract);
        // Index the references before reading them, so that no change is missed.
        let mut referents = Referent::all_of(contract);
        referents.insert(Referent::new(WEBHOOK_CONFIGURATION, names::WEBHOOK_CONFIGURATION));
        referents.extend(others.iter().map(|name| Referent::new(CONTRACT, name)));
        self.references.set(key, referents);
        facts.injection.coverage = injection::coverage(&self.client, &key.namespace).await;
        for name in others {
            let other = injection::contract(&self.client, &key.namespace, &name, &self.installation).await;
            facts.injection.contracts.insert(name, other);
        }
    }
}

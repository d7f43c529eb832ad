//! Reads the objects that determine which variables are injected into a contract's workloads: the
//! MutatingWebhookConfiguration, and the other contracts that the workloads' Pod templates name.

use super::reconcile::Contracts;
use super::references::{CONTRACT, Referent, WEBHOOK_CONFIGURATION};
use crate::api::names;
use crate::api::secret_contract::EffectiveContract;
use crate::cluster::injection;
use crate::objects::ObjectName;
use crate::rules::facts::ContractFacts;

impl Contracts {
    /// Fills in `facts.injection`. Sends no request if neither the contract nor its workloads use injection.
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
        // Register these objects in the index before reading them, so that a change right after the read enqueues the
        // contract.
        self.references.add(key, [Referent::new(WEBHOOK_CONFIGURATION, names::WEBHOOK_CONFIGURATION)]);
        self.references.add(key, others.iter().map(|name| Referent::new(CONTRACT, name)));
        facts.injection.coverage =
            injection::coverage(&self.client, &self.own_namespace, &key.namespace).await;
        for name in others {
            let other = injection::contract(&self.client, &key.namespace, &name, &self.installation).await;
            facts.injection.contracts.insert(name, other);
        }
    }
}

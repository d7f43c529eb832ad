//! Keeps what is known about a Secret from one of its contracts to the next, so that a Secret is read once.

use std::collections::HashMap;

use super::inventory::Inventory;
use crate::api::Kind;
use crate::api::secret_contract::EffectiveContract;
use crate::rules::facts::ContractFacts;
use crate::scan::SecretName;

/// For each Secret, how many of its contracts are left, and the facts that the last one has handed back.
#[derive(Default)]
pub(super) struct SharedSecrets(HashMap<SecretName, (usize, Option<Box<ContractFacts>>)>);

impl SharedSecrets {
    pub(super) fn new(inventory: &Inventory) -> Self {
        let mut secrets = Self::default();
        for (_, object) in inventory.objects.values().filter(|(kind, _)| *kind == Kind::SecretContract) {
            let contract = EffectiveContract::of_object(&object.value);
            secrets.0.entry(secret_of(&contract, inventory.namespace_of(object))).or_default().0 += 1;
        }
        secrets.0.retain(|_, (contracts, _)| *contracts > 1);
        secrets.0.shrink_to_fit();
        secrets
    }

    /// Takes the facts that an earlier contract for the same Secret has handed back.
    pub(super) fn take(
        &mut self,
        contract: &EffectiveContract<'_>,
        namespace: &str,
    ) -> Option<ContractFacts> {
        let (left, facts) = self.0.get_mut(&secret_of(contract, namespace))?;
        *left = left.saturating_sub(1);
        facts.take().map(|facts| *facts)
    }

    /// What `facts` say about the Secret must not depend on `contract`.
    pub(super) fn hand_back(
        &mut self,
        contract: &EffectiveContract<'_>,
        namespace: &str,
        facts: ContractFacts,
    ) {
        if let Some((1.., kept)) = self.0.get_mut(&secret_of(contract, namespace)) {
            *kept = Some(Box::new(facts));
        }
    }
}

fn secret_of(contract: &EffectiveContract<'_>, namespace: &str) -> SecretName {
    SecretName::new(namespace, contract.secret_name.unwrap_or_default())
}

//! What it means for a contract that its Secret may not be in its cluster.

use std::hash::{Hash, Hasher};
use std::rc::Rc;

use jiff::Timestamp;

use super::facts::InputFacts;
use super::report::Finding;
use crate::api::Message;
use crate::api::conditions::{ConditionStatus, ContractCondition};
use crate::api::secret_contract::EffectiveContract;
use crate::rules::facts::{ContractFacts, Lookup};
use crate::rules::finding::Severity;
use crate::rules::secret_contract::state::{Report, Settings};

/// Why a contract is not known to get its Secret.
pub(crate) struct UnconfirmedSecret {
    pub(crate) message: Message,
    /// The makers that are in the contract's cluster if a name and a server are the same.
    pub(crate) guessed: Option<Rc<InputFacts>>,
    /// Whether this holds only where the contract is evaluated without any maker of its Secret.
    pub(crate) only_explains_absence: bool,
}

impl Hash for UnconfirmedSecret {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (&self.message, self.guessed.as_ref().map(Rc::as_ptr), self.only_explains_absence).hash(state);
    }
}

impl UnconfirmedSecret {
    /// Keeps the contract from being Ready. What is wrong with a Secret that may be there stays an error.
    pub(super) fn apply(&self, contract: &EffectiveContract<'_>, facts: &mut ContractFacts, now: Timestamp) {
        let report = Report::judge(contract, facts, &Settings::default(), now);
        let is_made = facts.made_by.is_some() || facts.sealed_keys.is_some();
        if !is_made
            && report.verdict(ContractCondition::Ready).is_some_and(|it| it.status != ConditionStatus::False)
        {
            facts.secret = Lookup::NotInInput;
            facts.doubt = Some(self.message.clone());
        }
    }

    /// Warns if the Secret that is only guessed to be the contract's would break it.
    pub(super) fn warning(
        &self,
        contract: &EffectiveContract<'_>,
        namespace: &str,
        now: Timestamp,
    ) -> Option<Finding> {
        let facts = self.guessed.as_ref()?.of_contract(contract, namespace, None);
        let report = Report::judge(contract, &facts, &Settings::default(), now);
        let keys =
            report.verdict(ContractCondition::KeysValid).filter(|it| it.status == ConditionStatus::False)?;
        let problem = format!("{} (if the destinations of the two are the same cluster)", keys.text.summary);
        Some(Finding::new(Severity::Warning, keys.reason.as_str(), &problem, &keys.text.remedy))
    }
}

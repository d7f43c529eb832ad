//! What it means for a contract that the Secret in the input may not be the one in its cluster.

use std::collections::HashSet;
use std::hash::{Hash, Hasher};
use std::rc::Rc;
use std::sync::Arc;

use jiff::Timestamp;

use super::facts::InputFacts;
use super::report::Finding;
use crate::api::Message;
use crate::api::conditions::{ConditionStatus, ContractCondition};
use crate::api::secret_contract::EffectiveContract;
use crate::cli::input::object::Place;
use crate::rules::facts::{ContractFacts, Lookup};
use crate::rules::finding::Severity;
use crate::rules::secret_contract::state::{Report, Settings};
use crate::scan::makers::{Maker, REMOVE_MANIFEST, blocked_sealed_secret};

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
    /// The doubt about a Secret that a SealedSecret is to make, although a manifest defines it. The first to be applied wins.
    pub(super) fn of_conflict(
        facts: &InputFacts,
        loose_files: &HashSet<Arc<str>>,
        namespace: &str,
        name: &str,
    ) -> Option<Rc<Self>> {
        let (sealed, manifest) = blocked_sealed_secret(facts.makers(namespace, name))?;
        let place =
            |maker: &Maker| Some(&facts.get(&maker.object.kind, namespace, &maker.object.name)?.object.place);
        let places = [place(sealed)?, place(manifest)?];
        // A loose manifest is kubeseal's input, and has the values that were sealed.
        if places.iter().any(|it| loose_files.contains(&it.file)) {
            return None;
        }

        let [_, manifest] = places.map(Place::file_and_line);
        let summary =
            format!("{} has no effect in a cluster that also gets the Secret at {manifest}", sealed.object);
        let message = Message { summary: summary.into(), remedy: REMOVE_MANIFEST.into() };
        Some(Rc::new(Self { message, guessed: None, only_explains_absence: false }))
    }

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

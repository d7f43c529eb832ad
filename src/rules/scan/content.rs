//! What a scan keeps of a Secret that it has read: no value.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde_json::json;

use super::ObjectRef;
use crate::api::secret_contract::EffectiveContract;
use crate::rules::facts::{ContractFacts, Lookup, SecretFacts};
use crate::rules::secret_contract::state::{Report, Settings, variable_error};

/// A Secret without its values.
#[derive(Clone, Debug)]
pub struct Content {
    pub(super) type_: String,
    pub(super) keys: BTreeSet<String>,
    /// The keys whose value is empty.
    pub(super) empty: BTreeSet<String>,
    /// The keys that cannot be environment variables, and why.
    pub(super) unfit: BTreeMap<String, &'static str>,
    /// Whether a value would fail `policy.requirePlausibleValues`.
    pub(super) is_implausible: bool,
    /// Its owner, without a namespace.
    pub(super) owner: Option<ObjectRef>,
}

impl Content {
    /// Only contracts need to know whether the values are plausible, so that is evaluated only if a time is given.
    pub fn of_secret(secret: SecretFacts, plausible_at: Option<Timestamp>) -> Self {
        let values = || secret.data.iter().map(|(key, value)| (key, value.expose()));
        Self {
            type_: secret.type_.clone(),
            keys: secret.data.keys().cloned().collect(),
            empty: values().filter(|(_, value)| value.is_empty()).map(|(key, _)| key.clone()).collect(),
            unfit: values()
                .filter_map(|(key, value)| Some((key.clone(), variable_error(key, value)?)))
                .collect(),
            owner: secret.owner_references.first().map(|owner| ObjectRef {
                kind: owner.kind.clone(),
                name: owner.name.clone(),
                api_version: owner.api_version.clone(),
                ..ObjectRef::default()
            }),
            is_implausible: plausible_at.is_some_and(|now| is_implausible(secret, now)),
        }
    }
}

fn is_implausible(secret: SecretFacts, now: Timestamp) -> bool {
    let contract = json!({"spec": {"policy": {"requirePlausibleValues": true}}});
    let facts = ContractFacts::of_secret(Lookup::Found(secret));
    let report = Report::judge(&EffectiveContract::of_object(&contract), &facts, &Settings::default(), now);
    !report.violations.is_empty()
}

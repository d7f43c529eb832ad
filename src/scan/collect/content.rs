//! Summarizes a Secret for the scan, so that its values need not stay in memory.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde_json::json;

use super::form::Form;
use super::registry::Registry;
use super::values::{self, Suspicion};
use crate::api::secret_contract::EffectiveContract;
use crate::rules::facts::{ContractFacts, Lookup, SecretFacts};
use crate::rules::plausibility::tls;
use crate::rules::secret_contract::state::{Report, Settings, variable_error};
use crate::scan::ObjectRef;

/// A Secret's type, its key names and the problems found in its values, without the values themselves.
#[derive(Clone, Debug)]
pub(crate) struct Content {
    pub(crate) type_: String,
    pub(crate) keys: BTreeSet<String>,
    /// The keys whose value is empty.
    pub(crate) empty: BTreeSet<String>,
    /// The keys that cannot be used as environment variables, each with the reason.
    pub(crate) unfit: BTreeMap<String, &'static str>,
    /// The keys that would fail `policy.requirePlausibleValues`.
    pub(crate) implausible: BTreeSet<String>,
    /// The keys whose values have a form that a generated contract keeps.
    pub(crate) forms: BTreeMap<String, Form>,
    /// Suspicious values that the scan may warn about, by key.
    pub(crate) suspicions: Vec<(String, Suspicion)>,
    /// The DNS names of the certificate in `tls.crt`, if there is one.
    pub(crate) certificate_names: Option<Vec<String>>,
    /// The registries for which a pull Secret has a login.
    pub(crate) registries: Vec<Registry>,
    /// The Secret's first owner reference. Its namespace is left empty.
    pub(crate) owner: Option<ObjectRef>,
}

impl Content {
    /// Summarizes `secret`. Pass the current time as `plausible_at` to also find the keys that would fail
    /// `policy.requirePlausibleValues`, and the forms of the values. Only a scan that generates contracts needs those.
    pub(crate) fn of_secret(secret: SecretFacts, plausible_at: Option<Timestamp>) -> Self {
        let entries = || secret.data.iter().map(|(key, value)| (key, value.expose()));
        Self {
            type_: secret.type_.clone(),
            keys: secret.data.keys().cloned().collect(),
            empty: entries().filter(|(_, value)| value.is_empty()).map(|(key, _)| key.clone()).collect(),
            unfit: entries()
                .filter_map(|(key, value)| Some((key.clone(), variable_error(key, value)?)))
                .collect(),
            owner: secret.owner_references.first().map(|owner| ObjectRef {
                kind: owner.kind.clone(),
                name: owner.name.clone(),
                api_version: owner.api_version.clone(),
                ..ObjectRef::default()
            }),
            certificate_names: tls::dns_names(&secret),
            registries: Registry::of_secret(&secret),
            suspicions: values::inspect(&secret),
            forms: if plausible_at.is_some() { forms(&secret) } else { BTreeMap::new() },
            implausible: plausible_at.map_or_default(|now| implausible_keys(secret, now)),
        }
    }
}

fn forms(secret: &SecretFacts) -> BTreeMap<String, Form> {
    secret
        .data
        .iter()
        .filter_map(|(key, value)| Some((key.clone(), Form::of(key, value.expose())?)))
        .collect()
}

fn implausible_keys(secret: SecretFacts, now: Timestamp) -> BTreeSet<String> {
    let contract = json!({"spec": {"policy": {"requirePlausibleValues": true}}});
    let facts = ContractFacts::of_secret(Lookup::Found(secret));
    let report = Report::judge(&EffectiveContract::of_object(&contract), &facts, &Settings::default(), now);
    report.violations.into_iter().map(|violation| violation.key).collect()
}

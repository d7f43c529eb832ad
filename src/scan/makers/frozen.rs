//! Finds the keys that a maker writes at most once, when its Secret is created.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::Maker;
use crate::rules::facts::ExternalSecretFacts;
use crate::scan::handling::{has_flux_setting, is_recreated};
use crate::scan::{ObjectRef, is_true};

/// How a Secret is kept up, as far as only its build or its deployer shows that.
#[derive(Clone, Debug, Default)]
pub(crate) struct Upkeep {
    /// Whether a chart renders it empty, and nothing is going to fill it.
    pub(crate) stays_empty: bool,
    /// The keys that a sync of Argo CD leaves as they are.
    pub(crate) ignored_keys: BTreeSet<String>,
}

impl Upkeep {
    /// Completes the makers that the Secret's manifest gives.
    pub(crate) fn apply(&self, makers: &mut [Maker]) {
        for maker in makers {
            if self.stays_empty && maker.is_plain() && !maker.is_filled_in && maker.listed_keys.is_empty() {
                maker.keys.get_or_insert_default();
            }
            for key in &self.ignored_keys & maker.known_keys() {
                maker.frozen_keys.entry(key).or_insert("an entry in ignoreDifferences");
            }
        }
    }

    /// Whether the deployer of `secret` leaves the value of `key` to others, once the Secret exists.
    pub(crate) fn leaves_to_others(&self, secret: &Value, key: &str) -> bool {
        self.ignored_keys.contains(key) || has_flux_setting(secret, "ssa", "IfNotPresent")
    }
}

pub(super) fn keys(
    object: &Value,
    reference: &ObjectRef,
    keys: &BTreeSet<String>,
) -> BTreeMap<String, &'static str> {
    let of_all = if reference.is_external_secret() {
        let single_sync = ExternalSecretFacts::of_object(object).single_sync_setting();
        single_sync.or(is_true(object, "/spec/target/immutable").then_some("target.immutable"))
    } else if reference.kind != "Secret" {
        None
    } else if has_flux_setting(object, "ssa", "IfNotPresent") {
        Some("ssa: IfNotPresent")
    } else {
        (is_true(object, "/immutable") && !is_recreated(object)).then_some("immutable: true")
    };

    keys.iter().filter_map(|key| of_all.map(|setting| (key.clone(), setting))).collect()
}

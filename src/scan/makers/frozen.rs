//! Finds the keys that a maker writes at most once, when its Secret is created.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::rules::facts::ExternalSecretFacts;
use crate::scan::handling::{has_flux_setting, is_recreated};
use crate::scan::pointer::value_at;
use crate::scan::{ObjectRef, word};

/// The annotation with which the scan lists, in its own copy of a Secret, the keys that a sync of Argo CD leaves as they are.
pub(crate) const IGNORED_KEYS: &str = "covenant.internal/ignored-keys";

pub(super) fn keys(
    object: &Value,
    reference: &ObjectRef,
    keys: &BTreeSet<String>,
) -> BTreeMap<String, &'static str> {
    let is_true = |pointer| value_at(object, pointer) == Some(&Value::Bool(true));
    let of_all = if reference.is_external_secret() {
        let single_sync = ExternalSecretFacts::of_object(object).single_sync_setting();
        single_sync.or(is_true("/spec/target/immutable").then_some("target.immutable"))
    } else if reference.kind != "Secret" {
        None
    } else if has_flux_setting(object, "ssa", "IfNotPresent") {
        Some("ssa: IfNotPresent")
    } else {
        (is_true("/immutable") && !is_recreated(object)).then_some("immutable: true")
    };

    let ignored: BTreeSet<_> = ignored_keys(object).collect();
    let setting = |key: &str| of_all.or(ignored.contains(key).then_some("an entry in ignoreDifferences"));
    keys.iter().filter_map(|key| setting(key).map(|it| (key.clone(), it))).collect()
}

/// The keys of a Secret's manifest whose values its deployer leaves to others, once the Secret exists.
pub(crate) fn left_to_others(secret: &Value) -> impl Iterator<Item = &str> {
    let maps = ["data", "stringData"].into_iter().filter_map(|map| secret.get(map)?.as_object());
    let is_written_once = has_flux_setting(secret, "ssa", "IfNotPresent");
    let all = maps.flat_map(|map| map.keys()).filter(move |_| is_written_once);
    all.map(String::as_str).chain(ignored_keys(secret))
}

fn ignored_keys(secret: &Value) -> impl Iterator<Item = &str> {
    word(value_at(secret, "/metadata/annotations"), IGNORED_KEYS).into_iter().flat_map(|keys| keys.split(','))
}

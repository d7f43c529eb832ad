//! Decides whether a value that a chart *draws*, as with `randAlphaNum`, replaces the one in the cluster.
//!
//! A value is drawn if two renders of one release give different results. That does harm only if the deployer writes the value
//! again after the install.

mod likeness;

use std::collections::BTreeSet;

use serde_json::Value;

pub(crate) use self::likeness::is_same_value;
use super::collect::order::{Phase, Schedule};
use super::handling::is_recreated;
use super::makers::matches;
use super::unknown::{is_unknown, may_be};
use super::{ObjectRef, keys_at, word};
use crate::api::raw;

/// The tool that renders a release again after its install.
#[derive(Clone, Debug)]
pub(crate) enum Updater {
    /// Holds the entries of `ignoreDifferences` that a sync respects.
    ArgoCd(Vec<IgnoredFields>),
    Flux {
        runs_hooks: bool,
    },
}

/// An entry of an Application's `ignoreDifferences` that selects Secrets.
#[derive(Clone, Debug)]
pub(crate) struct IgnoredFields {
    /// Empty for any name.
    name: String,
    /// Empty for any namespace.
    namespace: String,
    json_pointers: Vec<String>,
    jq_expressions: Vec<String>,
}

/// The keys of one Secret that get a new value at each update.
#[derive(Clone, Debug)]
pub(crate) struct Redrawn {
    pub(crate) updater: Updater,
    /// Sorted, and never empty.
    pub(crate) keys: Vec<String>,
    /// Whether the update fails instead, because the Secret is immutable.
    pub(crate) is_refused: bool,
    /// Whether the Secret is a hook, which each update creates again.
    pub(crate) is_recreated: bool,
}

impl Updater {
    /// Describes an Application with these `syncOptions` and `ignoreDifferences`.
    pub(crate) fn of_application(sync_options: &[&str], ignore_differences: &[Value]) -> Self {
        // Without this option, Argo CD ignores the fields only when it compares, and still applies them.
        if !sync_options.iter().any(|option| may_be(option, "RespectIgnoreDifferences=true")) {
            return Self::ArgoCd(Vec::new());
        }
        Self::ArgoCd(ignore_differences.iter().filter_map(IgnoredFields::of_entry).collect())
    }

    /// The keys of a Secret that an update leaves as they are. A hook is created again instead.
    pub(crate) fn ignored_keys(&self, secret: &Value) -> BTreeSet<String> {
        let keys = keys_at(secret, "/data").chain(keys_at(secret, "/stringData"));
        keys.filter(|key| !is_recreated(secret) && !self.overwrites(secret, key)).cloned().collect()
    }

    /// Whether an update writes the rendered value of `key` over the one that the cluster's Secret has.
    pub(crate) fn overwrites(&self, secret: &Value, key: &str) -> bool {
        let schedule = Schedule::of_object(secret).unwrap_or_default();
        match self {
            Self::ArgoCd(ignored) => {
                let timing = schedule.argo;
                // Each sync recreates a hook, whatever is ignored. A hook that is deleted afterwards keeps no value.
                if timing.is_hook {
                    return !timing.phases.is_empty() && !timing.is_deleted_on_success;
                }
                !ignored.iter().any(|fields| fields.may_cover(secret, key))
            }
            Self::Flux { runs_hooks } => {
                let timing = schedule.helm;
                if !timing.is_hook {
                    return true;
                }
                let runs_at_upgrade = timing.phases.iter().any(|phase| *phase >= Phase::BeforeUpgrade);
                *runs_hooks && runs_at_upgrade && !timing.is_deleted_on_success
            }
        }
    }
}

impl Redrawn {
    pub(crate) fn new(updater: Updater, secret: &Value, keys: Vec<String>) -> Self {
        let schedule = Schedule::of_object(secret).unwrap_or_default();
        let is_recreated = match updater {
            Updater::ArgoCd(_) => schedule.argo.is_hook,
            Updater::Flux { .. } => schedule.helm.is_hook,
        };
        let is_immutable = secret.get("immutable").is_some_and(|flag| flag == true);
        Self { updater, keys, is_refused: is_immutable && !is_recreated, is_recreated }
    }
}

impl IgnoredFields {
    /// `None` if the entry is for other kinds. Argo CD allows wildcards in the group and the kind, but not in names.
    fn of_entry(entry: &Value) -> Option<Self> {
        let text = |field| word(Some(entry), field).unwrap_or_default();
        let selects = |field, wanted| matches(text(field), wanted) || may_be(text(field), wanted);
        if !selects("group", "") || !selects("kind", "Secret") {
            return None;
        }

        let texts = |field: &str| raw::texts(Some(entry), field).map(|it| it.value.to_owned()).collect();
        Some(Self {
            name: text("name").to_owned(),
            namespace: text("namespace").to_owned(),
            json_pointers: texts("jsonPointers"),
            jq_expressions: texts("jqPathExpressions"),
        })
    }

    fn may_cover(&self, secret: &Value, key: &str) -> bool {
        let ObjectRef { name, namespace, .. } = ObjectRef::new(secret, "", 0);
        let selects = |wanted: &str, own: &str| wanted.is_empty() || own.is_empty() || may_be(wanted, own);
        if !selects(&self.name, &name) || !selects(&self.namespace, &namespace) {
            return false;
        }

        // The API server prefers `stringData`, so ignoring `data` does not keep a key that is written there.
        let is_plain = secret.get("stringData").is_some_and(|map| map.get(key).is_some());
        let map = if is_plain { "stringData" } else { "data" };
        let points_at_key = |pointer: &String| {
            let steps: Vec<_> = pointer.split('/').collect();
            match steps.as_slice() {
                [whole] => is_unknown(whole),
                ["", first] => may_be(first, map),
                ["", first, second] => may_be(first, map) && may_be(second, key),
                _ => false,
            }
        };
        self.json_pointers.iter().any(points_at_key) || self.jq_expressions.iter().any(|it| has_word(it, map))
    }
}

/// Whether `word` occurs in `text`, and not just as a part of a longer word.
pub(crate) fn has_word(text: &str, word: &str) -> bool {
    text.split(|letter: char| !letter.is_ascii_alphanumeric()).any(|found| found == word)
}

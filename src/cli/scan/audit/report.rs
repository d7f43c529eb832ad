//! The parts of the JSON report that only `scan --server --all` has.

use jiff::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;

/// A fact of the audit. It is left out if no audit was asked for, and null if it is unknown.
#[derive(PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub(crate) enum Audited<T> {
    NotAsked,
    Unknown,
    Known(T),
}

impl<T> Audited<T> {
    pub(crate) const fn is_not_asked(&self) -> bool {
        matches!(self, Self::NotAsked)
    }
}

impl<T> From<Option<T>> for Audited<T> {
    fn from(fact: Option<T>) -> Self {
        fact.map_or(Self::Unknown, Self::Known)
    }
}

/// A Secret of the cluster that is not among those in use.
#[derive(JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(deny_unknown_fields)]
pub(crate) struct OtherSecret {
    /// The Secret's namespace.
    pub(super) namespace: String,
    /// The Secret's name.
    pub(super) name: String,
    /// The names of the Secret's contracts; null if they are unknown.
    #[schemars(with = "Option<Vec<String>>")]
    pub(super) contracts: Audited<Vec<String>>,
    /// When the Secret was last rotated, as its annotation declares; null if that is unknown.
    #[schemars(with = "Option<String>")]
    pub(super) rotated_at: Audited<Timestamp>,
}

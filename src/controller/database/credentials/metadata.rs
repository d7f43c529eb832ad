//! The metadata of a Secret that holds a credential.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Metadata<'a> {
    pub(crate) creation_timestamp: String,
    pub(crate) deletion_timestamp: Option<String>,
    pub(crate) owner_references: Vec<Value>,
    pub(crate) labels: BTreeMap<String, String>,
    /// Borrowed, so that only the annotations that are read get copied. kubectl's last-applied annotation can contain the
    /// whole Secret, including its password.
    #[serde(borrow)]
    annotations: BTreeMap<String, &'a RawValue>,
}

impl Metadata<'_> {
    pub(crate) fn annotation(&self, name: &str) -> Option<String> {
        serde_json::from_str(self.annotations.get(name)?.get()).ok()
    }
}

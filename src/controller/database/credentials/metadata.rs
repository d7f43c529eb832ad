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
    /// The values are borrowed to avoid copying the password in memory. kubectl's last-applied annotation can contain the
    /// whole Secret. A value is copied only when `annotation` is asked for it.
    #[serde(borrow)]
    annotations: BTreeMap<String, &'a RawValue>,
}

impl Metadata<'_> {
    pub(crate) fn annotation(&self, name: &str) -> Option<String> {
        serde_json::from_str(self.annotations.get(name)?.get()).ok()
    }
}

//! Finds the keys that someone has edited in a Tenant's Secret, so that an Event can say why the edit does not last.

use serde::Deserialize;
use serde_json::Value;

use super::Delivery;
use super::content::Data;
use crate::api::names;
use crate::cluster::stored_secret::StoredSecret;
use crate::controller::database::credentials::secrets::Metadata;

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Managers {
    managed_fields: Vec<Value>,
}

impl Delivery<'_> {
    /// The keys of `found` that differ from `data` and were last written by someone else, according to `managedFields`.
    ///
    /// Empty for a Secret that is out of date or without owner. After a restore from backup, the backup tool is the manager of
    /// every key, and nobody has edited them.
    pub(super) fn edited_keys(&self, found: &StoredSecret, data: &Data<'_>) -> Vec<String> {
        let metadata: Metadata<'_> = found.metadata().unwrap_or_default();
        let rotated_at = metadata.annotation(names::ROTATED_AT_ANNOTATION);
        if rotated_at != Some(self.credential.changed_at.to_string())
            || !metadata.owner_references.contains(&self.owner())
        {
            return Vec::new();
        }

        let managers: Managers = found.metadata().unwrap_or_default();
        let is_foreign = |key: &str| {
            let mut others =
                managers.managed_fields.iter().filter(|entry| entry["manager"] != names::CONTROLLER);
            others.any(|entry| entry.pointer(&format!("/fieldsV1/f:data/f:{key}")).is_some())
        };
        let is_wanted = |key: &str| {
            data.iter().any(|(name, value)| *name == key && found.value(key) == Some(value.as_slice()))
        };
        found.keys().filter(|key| !is_wanted(key) && is_foreign(key)).map(str::to_owned).collect()
    }
}

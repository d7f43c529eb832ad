//! Decides whether a deletion drops a database. The controller acts on the answer, and `covenant status` warns of it.

use serde::Deserialize;
use serde_json::Value;

use super::Database;
use crate::api::postgresql_database::PostgreSQLDatabaseStatus;
use crate::api::postgresql_database::effective::ReclaimPolicy;
use crate::api::raw;

/// What deleting a Database or its Tenant does to the data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    Drops,
    /// The spec says Delete, but another policy was recorded when the Tenant was deleted.
    KeepsByRelease,
    /// The spec says Retain, the Database is abandoned, or Covenant knows of no data.
    Keeps,
}

impl Database {
    /// What deleting the Database or its Tenant does. The spec must say Delete, so a forged status alone cannot cause a drop.
    pub(crate) fn deletion_effect(&self) -> Effect {
        if !self.has_delete_policy() {
            return Effect::Keeps;
        }
        // The policy of a release no longer applies once a hand-back or a re-opening has changed `spec.tenantRef`.
        let frozen_policy = self.release_of_holder().and_then(|release| release.policy.as_deref());
        if frozen_policy.is_some_and(|policy| policy != ReclaimPolicy::Delete.as_str()) {
            return Effect::KeepsByRelease;
        }
        // An import counts only once it is verified, because its name alone may refer to another team's database.
        let has_data = self.status.identity.is_some() || (!self.is_import() && self.status.attempt.is_some());
        if has_data && !self.is_abandoned { Effect::Drops } else { Effect::Keeps }
    }
}

impl Effect {
    /// The effect for a Database in raw JSON. Returns `None` if its spec, policy or status cannot be read.
    pub(crate) fn of_object(database: &Value) -> Option<Self> {
        let spec = raw::object(Some(database), "spec")?;
        if let Some(policy) = raw::field(Some(spec), "reclaimPolicy")
            && !ReclaimPolicy::from_word(policy.as_str()?).is_known()
        {
            return None;
        }

        let status = match raw::field(Some(database), "status") {
            Some(stored) => PostgreSQLDatabaseStatus::deserialize(stored).ok()?,
            None => PostgreSQLDatabaseStatus::default(),
        };
        Some(Database::new(database, status).deletion_effect())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::Effect::{Drops, Keeps, KeepsByRelease};
    use super::*;
    use crate::api::names::ABANDON_ANNOTATION;
    use crate::api::postgresql_database::effective::Source;

    /// The effect for a Database that was released with the policy Delete, after replacing one field.
    fn effect_with(pointer: &str, value: Value) -> Option<Effect> {
        let mut database = json!({
            "metadata": {"annotations": {}},
            "spec": {"source": "Provision", "reclaimPolicy": "Delete", "tenantRef": {"uid": "a"}},
            "status": {"attempt": {}, "release": {"policy": "Delete", "tenantRef": {"uid": "a"}}},
        });
        *database.pointer_mut(pointer).unwrap() = value;
        Effect::of_object(&database)
    }

    #[test]
    fn a_drop_needs_the_policy_delete_and_data_that_is_not_abandoned() {
        for (pointer, value, expected) in [
            ("/spec/reclaimPolicy", json!("Delete"), Drops),
            ("/spec/reclaimPolicy", json!("Retain"), Keeps),
            ("/spec/reclaimPolicy", Value::Null, Keeps),
            ("/status", Value::Null, Keeps),
            ("/status", json!({"identity": {}}), Drops),
            ("/status/release/policy", json!("Retain"), KeepsByRelease),
            ("/status/release/policy", json!("Archive"), KeepsByRelease),
            ("/metadata/annotations", json!({ABANDON_ANNOTATION: ""}), Keeps),
        ] {
            assert_eq!(effect_with(pointer, value.clone()), Some(expected), "{pointer}: {value}");
        }
    }

    /// In each of these cases, the mere presence of a field suggests the opposite answer.
    #[test]
    fn fields_that_do_not_apply_are_ignored() {
        for (pointer, value, expected) in [
            ("/status/release", json!({"policy": "Retain", "tenantRef": {"uid": "former"}}), Drops),
            ("/status/release", json!({"policy": "Retain"}), Drops),
            ("/status/release/policy", Value::Null, Drops),
            ("/metadata/annotations", json!({ABANDON_ANNOTATION: true}), Drops),
            ("/status/attempt", Value::Null, Keeps),
            ("/spec/source", json!("Import"), Keeps),
        ] {
            assert_eq!(effect_with(pointer, value.clone()), Some(expected), "{pointer}: {value}");
        }
    }

    #[test]
    fn a_reopened_database_is_dropped_before_its_release_is_cleared() {
        for source in Source::VALUES {
            let database = json!({
                "spec": {"source": source, "reclaimPolicy": "Delete"},
                "status": {"identity": {}, "release": {"policy": "Retain", "tenantRef": {"uid": "a"}}},
            });
            assert_eq!(Effect::of_object(&database), Some(Drops), "{source}");
        }
    }

    /// Clusters and backups have the annotation under this name.
    #[test]
    fn a_mark_of_any_value_counts_without_a_tenant_and_drops_nothing() {
        for value in ["2027-01-01T00:00:00Z", "", "false"] {
            let annotations = json!({"database.ayatori.ddupan.top/drop-requested": value});
            let mut database =
                json!({"metadata": {"annotations": annotations}, "spec": {}, "status": {"identity": {}}});
            assert!(Database::of_object(&database).is_marked_for_drop, "{value}");
            assert_eq!(Effect::of_object(&database), Some(Keeps));

            database["spec"]["tenantRef"] = json!({"uid": "a"});
            assert!(!Database::of_object(&database).is_marked_for_drop, "{value}");
        }
    }

    #[test]
    fn the_effect_for_a_malformed_database_is_unknown() {
        for pointer in ["/spec", "/spec/reclaimPolicy", "/status", "/status/release/policy"] {
            assert_eq!(effect_with(pointer, json!(3)), None, "{pointer}");
        }
        assert_eq!(effect_with("/spec/reclaimPolicy", json!("Archive")), None);
    }
}

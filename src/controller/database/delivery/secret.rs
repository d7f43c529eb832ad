//! The metadata of the Secret that is delivered to a PostgreSQLTenant, and what to do about the Secret that exists. No I/O.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::content::Data;
use crate::api::postgresql_tenant::delivery::DeliverySpec;
use crate::api::{Kind, names};
use crate::cluster::stored_secret::StoredSecret;
use crate::controller::database::credentials::Credential;
use crate::controller::database::credentials::metadata::Metadata;
use crate::controller::database::provision::Endpoint;

/// The type of the Secret.
pub(super) const TYPE: &str = "servicebinding.io/postgresql";

/// What is delivered, and to whom.
#[derive(Clone, Debug)]
pub struct Delivery<'a> {
    /// The Tenant's namespace.
    pub namespace: &'a str,
    /// The Tenant's name.
    pub tenant: &'a str,
    /// The Tenant's UID.
    pub tenant_uid: &'a str,
    /// The UID of a former Tenant of this name that had the same database. What was delivered to it is taken over.
    pub former_tenant_uid: Option<&'a str>,
    /// The name of the Secret.
    pub secret: &'a str,
    /// The UID of the Tenant's PostgreSQLDatabase.
    pub database_uid: &'a str,
    /// How the server is reached.
    pub endpoint: &'a Endpoint,
    /// The name of the database on the server.
    pub database: &'a str,
    /// The role that owns the database. After a rotation, the login may be its twin.
    pub login_role: &'a str,
    /// The login.
    pub credential: &'a Credential,
    /// The Tenant's `spec.delivery`.
    pub spec: &'a DeliverySpec,
}

/// The names of the labels and annotations that came from `spec.delivery`. Those that others have set are never removed.
#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct DeliveredMetadata {
    labels: Vec<String>,
    annotations: Vec<String>,
}

/// What to do next about the Secret.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum SecretStep {
    /// It is up to date.
    Keep,
    /// There is none.
    Create,
    /// Something in it differs.
    Change,
    /// It differs and cannot be changed: it is deleted, and recreated.
    Renew,
    /// It is being deleted.
    Wait,
    /// It is not ours, for this reason.
    Leave(String),
}

impl Delivery<'_> {
    /// Whether a Secret has exactly this data, and the labels and annotations.
    pub(super) fn is_held_by(&self, secret: &StoredSecret, data: &Data<'_>) -> bool {
        let metadata: Metadata<'_> = secret.metadata().unwrap_or_default();
        secret.keys().count() == data.len()
            && data.iter().all(|(key, value)| secret.value(key) == Some(value.as_slice()))
            && self.spec.labels.iter().all(|(key, value)| metadata.labels.get(key) == Some(value))
            && self
                .spec
                .annotations
                .iter()
                .all(|(key, value)| metadata.annotation(key).as_ref() == Some(value))
    }

    /// The metadata to create the Secret with, or to merge into `found`. Owners that others have added stay.
    pub(super) fn metadata(&self, found: Option<&StoredSecret>) -> Value {
        let found = found.and_then(StoredSecret::metadata::<Metadata<'_>>).unwrap_or_default();
        let mut before = DeliveredMetadata::default();
        if let Some(record) = found.annotation(names::DELIVERED_METADATA_ANNOTATION) {
            before = serde_json::from_str(&record).unwrap_or_default();
            before.annotations.push(names::DELIVERED_METADATA_ANNOTATION.to_owned());
        }
        if found.annotation(names::REVOKED_AT_ANNOTATION).is_some() {
            before.annotations.push(names::REVOKED_AT_ANNOTATION.to_owned());
        }
        let mut annotations = self.annotations();
        annotations
            .extend(self.record().map(|record| (names::DELIVERED_METADATA_ANNOTATION.to_owned(), record)));
        // In a merge patch, null removes an entry.
        let patch = |before: Vec<String>, wanted: BTreeMap<String, String>| -> Map<String, Value> {
            let removed = before.into_iter().map(|key| (key, Value::Null));
            removed.chain(wanted.into_iter().map(|(key, value)| (key, value.into()))).collect()
        };
        let mut owners = found.owner_references;
        owners.retain(|owner| owner["uid"] != self.tenant_uid);
        owners.push(self.owner());
        json!({
            "labels": patch(before.labels, self.labels()),
            "annotations": patch(before.annotations, annotations),
            "ownerReferences": owners,
        })
    }

    /// The [`DeliveredMetadata`] as JSON; none if `spec.delivery` has no labels and annotations.
    fn record(&self) -> Option<String> {
        let DeliverySpec { labels, annotations, .. } = self.spec;
        let record = DeliveredMetadata {
            labels: labels.keys().cloned().collect(),
            annotations: annotations.keys().cloned().collect(),
        };
        (!labels.is_empty() || !annotations.is_empty()).then(|| json!(record).to_string())
    }

    /// The labels by which Covenant finds what it has delivered.
    pub(super) fn own_labels(&self) -> BTreeMap<String, String> {
        let labels = [
            (names::MANAGED_BY_LABEL, names::MANAGED_BY),
            (names::TENANT_UID_LABEL, self.tenant_uid),
            (names::DATABASE_UID_LABEL, self.database_uid),
        ];
        labels.into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
    }

    pub(super) fn labels(&self) -> BTreeMap<String, String> {
        self.spec.labels.clone().into_iter().chain(self.own_labels()).collect()
    }

    pub(super) fn annotations(&self) -> BTreeMap<String, String> {
        let revoked = self.credential.rotation.is_reset.then_some(names::REVOKED_AT_ANNOTATION);
        let own = [names::ROTATED_AT_ANNOTATION].into_iter().chain(revoked);
        let own = own.map(|name| (name.to_owned(), self.credential.changed_at.to_string()));
        self.spec.annotations.clone().into_iter().chain(own).collect()
    }

    /// The Tenant is not the Secret's controller: others refuse to fill a Secret that has one.
    pub(super) fn owner(&self) -> Value {
        json!({
            "apiVersion": Kind::PostgreSQLTenant.api_version(),
            "kind": Kind::PostgreSQLTenant.as_str(),
            "name": self.tenant,
            "uid": self.tenant_uid,
            "controller": false,
        })
    }

    /// Whether this UID is the Tenant's, or that of its predecessor.
    pub(super) fn is_recipient(&self, uid: Option<&str>) -> bool {
        uid.is_some_and(|uid| uid == self.tenant_uid || Some(uid) == self.former_tenant_uid)
    }

    /// What to do about the Secret that was found under the name.
    pub(super) fn step(&self, found: Option<&StoredSecret>, data: &Data<'_>) -> SecretStep {
        let Some(found) = found else { return SecretStep::Create };
        let metadata: Metadata<'_> = found.metadata().unwrap_or_default();
        let label = |name| metadata.labels.get(name).map(String::as_str);
        let is_labelled = label(names::MANAGED_BY_LABEL) == Some(names::MANAGED_BY);
        let is_for_tenant = is_labelled && label(names::TENANT_UID_LABEL) == Some(self.tenant_uid);
        let is_ours = is_labelled && self.is_recipient(label(names::TENANT_UID_LABEL));
        if found.type_ != TYPE || !(is_owned(found, self.tenant_uid) || is_ours) {
            return SecretStep::Leave(
                self.why_not_ours(is_labelled && label(names::TENANT_UID_LABEL).is_some()),
            );
        }
        if metadata.deletion_timestamp.is_some() {
            return SecretStep::Wait;
        }
        let is_same = is_for_tenant
            && label(names::DATABASE_UID_LABEL) == Some(self.database_uid)
            && metadata.annotation(names::ROTATED_AT_ANNOTATION)
                == Some(self.credential.changed_at.to_string())
            && metadata.owner_references.contains(&self.owner())
            && metadata.annotation(names::DELIVERED_METADATA_ANNOTATION) == self.record()
            && self.is_held_by(found, data);
        match (is_same, found.immutable) {
            (true, false) => SecretStep::Keep,
            (false, false) => SecretStep::Change,
            // A recreated Secret is briefly missing, which does less harm now than during a password change.
            (_, true) => SecretStep::Renew,
        }
    }

    fn why_not_ours(&self, is_for_another: bool) -> String {
        let Self { namespace, secret, .. } = self;
        if is_for_another {
            return format!(
                "Secret {namespace}/{secret} was delivered to another PostgreSQLTenant and goes with it; if that one is gone \
                 already, delete the Secret: kubectl delete secret {secret} --namespace {namespace}"
            );
        }
        format!(
            "Secret {namespace}/{secret} exists and was not made by Covenant, so it stays as it is; save what you need of it \
             and delete it: kubectl delete secret {secret} --namespace {namespace}"
        )
    }
}

/// Whether the object with this UID is among the owners of a Secret.
pub(super) fn is_owned(secret: &StoredSecret, uid: &str) -> bool {
    let metadata: Metadata<'_> = secret.metadata().unwrap_or_default();
    metadata.owner_references.iter().any(|owner| owner["uid"] == uid)
}

#[cfg(test)]
mod tests;

//! Builds the metadata of a PostgreSQLTenant's Secret, and decides whether to create, update or recreate that Secret. No
//! I/O.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::content::Data;
use crate::api::postgresql_tenant::delivery::DeliverySpec;
use crate::api::{Kind, names};
use crate::cluster::stored_secret::StoredSecret;
use crate::cluster::tenant_secret;
use crate::controller::database::credentials::Credential;
use crate::controller::database::credentials::secrets::Metadata;
use crate::controller::database::server::Endpoint;

/// The `type` field of every Secret that gives a Tenant its credentials.
pub(super) const TYPE: &str = names::TENANT_SECRET_TYPE;

/// The inputs for building a Tenant's Secret: the Tenant, the server's endpoint and the credential.
#[derive(Clone, Debug)]
pub struct Delivery<'a> {
    /// The Tenant's namespace.
    pub namespace: &'a str,
    /// The Tenant's name.
    pub tenant: &'a str,
    /// The Tenant's UID.
    pub tenant_uid: &'a str,
    /// The UID of an earlier Tenant with the same name and the same database. The current Tenant adopts the earlier Tenant's
    /// Secret.
    pub former_tenant_uid: Option<&'a str>,
    /// The name of the Secret.
    pub secret: &'a str,
    /// The UID of the Tenant's PostgreSQLDatabase.
    pub database_uid: &'a str,
    /// The server's host, port and TLS settings.
    pub endpoint: &'a Endpoint,
    /// The name of the database on the server.
    pub database: &'a str,
    /// The PostgreSQL role that owns the database. It can differ from the user name in `credential`, because rotation
    /// alternates between this role and a second one.
    pub login_role: &'a str,
    /// The user name and password to deliver.
    pub credential: &'a Credential,
    /// The Tenant's `spec.delivery`.
    pub spec: &'a DeliverySpec,
}

/// The keys of the labels and annotations that Covenant copied from `spec.delivery` to the Secret. They are recorded so that
/// Covenant can remove them later without removing keys that others have set.
#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct DeliveredMetadata {
    labels: Vec<String>,
    annotations: Vec<String>,
}

/// The next action on a Tenant's Secret.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum SecretStep {
    /// The Secret is up to date.
    Keep,
    /// The Secret does not exist.
    Create,
    /// The Secret's data or metadata is out of date and must be patched.
    Change,
    /// The Secret is immutable, so it must be deleted and recreated.
    Recreate,
    /// The Secret is being deleted.
    Wait,
    /// The Secret does not belong to this Tenant and must not be changed. Holds the message for the user.
    Leave(String),
}

impl Delivery<'_> {
    /// Whether `secret` has exactly `data`, plus all labels and annotations from `spec.delivery`.
    pub(super) fn matches_content(&self, secret: &StoredSecret, data: &Data<'_>) -> bool {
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

    /// Whether `secret` has a password, and it is not the one to deliver.
    pub(super) fn replaces_login_of(&self, secret: &StoredSecret) -> bool {
        secret.value("password").is_some_and(|found| found != self.credential.password.expose().as_bytes())
    }

    /// Returns the metadata for a new Secret, or a merge patch for the existing Secret `found`. Keeps other owner
    /// references.
    pub(super) fn metadata(&self, found: Option<&StoredSecret>) -> Value {
        let found = found.and_then(StoredSecret::metadata::<Metadata<'_>>).unwrap_or_default();
        let before = removable_keys(&found);
        let mut annotations = self.annotations();
        annotations.extend(
            self.delivered_metadata().map(|record| (names::DELIVERED_METADATA_ANNOTATION.to_owned(), record)),
        );

        // In a merge patch, null removes an entry. A key that is still wanted overwrites its null.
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

    /// Serializes the [`DeliveredMetadata`] as JSON. Returns `None` if `spec.delivery` has neither labels nor annotations.
    pub(super) fn delivered_metadata(&self) -> Option<String> {
        let DeliverySpec { labels, annotations, .. } = self.spec;
        if labels.is_empty() && annotations.is_empty() {
            return None;
        }
        let record = DeliveredMetadata {
            labels: labels.keys().cloned().collect(),
            annotations: annotations.keys().cloned().collect(),
        };
        Some(json!(record).to_string())
    }

    /// The labels that Covenant uses to find the Secrets and ExternalSecrets that it has created for Tenants.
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

    /// The Secret's annotations: those from `spec.delivery`, the time of the last password change and, if the former
    /// password was revoked or has expired, the time of that.
    pub(super) fn annotations(&self) -> BTreeMap<String, String> {
        let Credential { rotation, changed_at, .. } = self.credential;
        let revoked = if rotation.is_reset { Some(*changed_at) } else { rotation.expired_at };
        let own =
            [(names::ROTATED_AT_ANNOTATION, Some(*changed_at)), (names::REVOKED_AT_ANNOTATION, revoked)];
        let own = own.into_iter().filter_map(|(name, time)| Some((name.to_owned(), time?.to_string())));
        self.spec.annotations.clone().into_iter().chain(own).collect()
    }

    /// The owner reference to the Tenant. It sets `controller: false`, because other operators refuse to write to a Secret
    /// that already has a controller.
    pub(super) fn owner(&self) -> Value {
        json!({
            "apiVersion": Kind::PostgreSQLTenant.api_version(),
            "kind": Kind::PostgreSQLTenant.as_str(),
            "name": self.tenant,
            "uid": self.tenant_uid,
            "controller": false,
        })
    }

    /// Whether `uid` is the Tenant's UID or `former_tenant_uid`.
    pub(super) fn is_recipient(&self, uid: Option<&str>) -> bool {
        uid.is_some_and(|uid| uid == self.tenant_uid || Some(uid) == self.former_tenant_uid)
    }

    /// Decides the next action by comparing the existing Secret, `found`, with the desired `data` and metadata.
    pub(super) fn step(&self, found: Option<&StoredSecret>, data: &Data<'_>) -> SecretStep {
        let Some(found) = found else { return SecretStep::Create };
        if !tenant_secret::belongs_to(found, self.tenant_uid, self.former_tenant_uid) {
            return SecretStep::Leave(self.name_taken_message(tenant_secret::delivered_to(found).is_some()));
        }

        let metadata: Metadata<'_> = found.metadata().unwrap_or_default();
        if metadata.deletion_timestamp.is_some() {
            return SecretStep::Wait;
        }
        // Recreate an immutable Secret even if it is up to date. The Secret is missing for a moment, so do it now instead of
        // during a password change.
        if found.immutable {
            return SecretStep::Recreate;
        }
        if self.matches_own_metadata(&metadata) && self.matches_content(found, data) {
            SecretStep::Keep
        } else {
            SecretStep::Change
        }
    }

    /// Whether the labels, annotations and owner reference that Covenant itself puts on the Secret are up to date.
    fn matches_own_metadata(&self, metadata: &Metadata<'_>) -> bool {
        let label = |name| metadata.labels.get(name).map(String::as_str);
        label(names::MANAGED_BY_LABEL) == Some(names::MANAGED_BY)
            && label(names::TENANT_UID_LABEL) == Some(self.tenant_uid)
            && label(names::DATABASE_UID_LABEL) == Some(self.database_uid)
            && metadata.annotation(names::ROTATED_AT_ANNOTATION)
                == Some(self.credential.changed_at.to_string())
            && self.credential.rotation.expired_at.is_none_or(|time| {
                metadata.annotation(names::REVOKED_AT_ANNOTATION) == Some(time.to_string())
            })
            && metadata.owner_references.contains(&self.owner())
            && metadata.annotation(names::DELIVERED_METADATA_ANNOTATION) == self.delivered_metadata()
    }

    /// The message for a Secret that has the wanted name but is not this Tenant's. `is_for_another` says that Covenant
    /// delivered it to another Tenant.
    fn name_taken_message(&self, is_for_another: bool) -> String {
        let Self { namespace, secret, .. } = self;
        if is_for_another {
            return format!(
                "Secret {namespace}/{secret} belongs to another Tenant and will be deleted with it. Deleting the Secret \
                 drops no database, but its workloads then get this Tenant's credentials. If the other Tenant is gone, run: \
                 kubectl delete secret {secret} --namespace {namespace}"
            );
        }
        format!(
            "Secret {namespace}/{secret} exists and was not made by Covenant, so it is left alone. If you delete it, its \
             content is lost and its workloads get this Tenant's keys, so point them at a copy first. When nothing needs \
             it, run: kubectl delete secret {secret} --namespace {namespace}"
        )
    }
}

/// The label and annotation keys that Covenant wrote to a Secret earlier, and must remove if they are no longer wanted: those
/// copied from `spec.delivery`, the annotation that lists them, and the time of a revocation.
fn removable_keys(found: &Metadata<'_>) -> DeliveredMetadata {
    let mut keys = DeliveredMetadata::default();
    if let Some(record) = found.annotation(names::DELIVERED_METADATA_ANNOTATION) {
        keys = serde_json::from_str(&record).unwrap_or_default();
        keys.annotations.push(names::DELIVERED_METADATA_ANNOTATION.to_owned());
    }
    if found.annotation(names::REVOKED_AT_ANNOTATION).is_some() {
        keys.annotations.push(names::REVOKED_AT_ANNOTATION.to_owned());
    }
    keys
}

#[cfg(test)]
mod tests;

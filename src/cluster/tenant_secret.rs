//! Decides whether a Secret is a Tenant's. The controller writes no other Secret for the Tenant, and `covenant connect` logs
//! in with no other.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use super::stored_secret::StoredSecret;
use crate::api::names;

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Metadata {
    labels: BTreeMap<String, String>,
    owner_references: Vec<Value>,
}

/// Whether `secret` has the type of a delivered Secret, and an owner reference or Covenant's labels name the Tenant. The
/// labels may also name the former Tenant whose Secret this one adopts.
pub(crate) fn belongs_to(secret: &StoredSecret, tenant_uid: &str, former_tenant_uid: Option<&str>) -> bool {
    let is_labelled =
        delivered_to(secret).is_some_and(|uid| uid == tenant_uid || Some(uid.as_str()) == former_tenant_uid);
    secret.type_ == names::TENANT_SECRET_TYPE && (is_labelled || is_owned(secret, tenant_uid))
}

/// The UID of the Tenant that Covenant's labels on `secret` name.
pub(crate) fn delivered_to(secret: &StoredSecret) -> Option<String> {
    let Metadata { mut labels, .. } = secret.metadata()?;
    if labels.get(names::MANAGED_BY_LABEL)? != names::MANAGED_BY {
        return None;
    }
    labels.remove(names::TENANT_UID_LABEL)
}

/// Whether `secret` has an owner reference with this UID.
pub(crate) fn is_owned(secret: &StoredSecret, uid: &str) -> bool {
    let metadata: Metadata = secret.metadata().unwrap_or_default();
    metadata.owner_references.iter().any(|owner| owner["uid"] == uid)
}

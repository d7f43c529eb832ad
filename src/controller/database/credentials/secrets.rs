//! Stores credentials in the cluster: one Secret for each PostgreSQLDatabase, named after its UID, in a dedicated namespace.
//!
//! The Secrets have no owner references, because the password of a retained database must outlive its Kubernetes objects.

use std::collections::BTreeMap;

use kube::Client;
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use super::store::Origin;
use super::{Credential, Owner, StoreError, Stored, record};
use crate::api::names;
use crate::cluster::objects;
use crate::cluster::request::RequestError;
use crate::cluster::stored_secret::{self, StoredSecret};
use crate::rules::facts::{Lookup, ReadFailure};

/// Stores the first credential of a PostgreSQLDatabase.
pub(super) async fn create(
    client: &Client,
    database: &Owner<'_>,
    credential: &Credential,
) -> Result<Stored, StoreError> {
    let create = async || {
        let name = (names::CREDENTIALS_NAMESPACE, database.uid);
        let data: Vec<_> =
            record::data(credential).into_iter().filter(|(_, value)| value.is_some()).collect();
        let metadata = record::metadata(database, credential);
        stored_secret::create(client, name, metadata, record::TYPE, &data).await
    };
    let secret = match create().await {
        // A 404 means that the credentials namespace does not exist yet.
        Err(RequestError { failure: ReadFailure::Status(404), .. }) => {
            create_namespace(client).await?;
            create().await
        }
        answer => answer,
    };
    stored(secret.map_err(|refusal| to_error(database.uid, "created", &refusal))?)
}

/// Replaces the credential, unless the Secret has changed since it was read.
pub(super) async fn replace(
    client: &Client,
    secret: &StoredSecret,
    credential: &Credential,
) -> Result<Stored, StoreError> {
    let metadata = json!({"annotations": record::annotations(credential)});
    let changed = stored_secret::merge(client, secret, metadata, &record::data(credential)).await;
    let changed = changed.map_err(|refusal| to_error(secret.name(), "changed", &refusal))?;
    stored(changed)
}

/// Deletes the Secret, unless it has changed since it was read.
pub(super) async fn remove(client: &Client, secret: &StoredSecret) -> Result<(), StoreError> {
    let path = format!("/api/v1/namespaces/{}/secrets", names::CREDENTIALS_NAMESPACE);
    match objects::delete(client, &path, secret.name(), &secret.uid, &secret.resource_version).await {
        Ok(()) | Err(RequestError { failure: ReadFailure::Status(404), .. }) => Ok(()),
        Err(refusal) => Err(to_error(secret.name(), "deleted", &refusal)),
    }
}

/// Reads the Secret `name` from the credentials namespace.
pub(super) async fn get(client: &Client, name: &str) -> Result<Option<StoredSecret>, StoreError> {
    let namespace = names::CREDENTIALS_NAMESPACE;
    match stored_secret::read(client, namespace, name).await {
        Lookup::Found(secret) => Ok(Some(secret)),
        Lookup::Absent => Ok(None),
        Lookup::Failed(failure) => {
            Err(StoreError::Unavailable(format!("Secret {namespace}/{name} cannot be read: {failure}")))
        }
        Lookup::Forbidden | Lookup::NotInInput | Lookup::NotServed => {
            // Create the namespace first, so that an administrator can create the RoleBinding that the error asks for.
            create_namespace(client).await?;
            let remedy = role_binding_advice(namespace, client.default_namespace());
            Err(StoreError::Refused(format!("Secret {namespace}/{name} cannot be read: {remedy}")))
        }
    }
}

/// Creates the namespace for stored credentials, unless it exists.
async fn create_namespace(client: &Client) -> Result<(), StoreError> {
    let description =
        "Logins of the databases that Covenant manages. Deleting it loses the passwords of all of them.";
    let annotations: Value =
        names::NO_PRUNE_ANNOTATIONS.into_iter().chain([("kubernetes.io/description", description)]).collect();
    let namespace = json!({
        "apiVersion": "v1",
        "kind": "Namespace",
        "metadata": {
            "name": names::CREDENTIALS_NAMESPACE,
            "labels": {"app.kubernetes.io/name": "covenant", names::MANAGED_BY_LABEL: names::MANAGED_BY},
            "annotations": annotations,
        },
    });

    match objects::create(client, "/api/v1/namespaces", &namespace, false).await {
        Ok(_) | Err(RequestError { failure: ReadFailure::Status(409), .. }) => Ok(()),
        Err(refusal) => {
            let what = format!("namespace {} cannot be created", names::CREDENTIALS_NAMESPACE);
            Err(classify_error(&what, &refusal))
        }
    }
}

/// Parses the credential from a Secret that Covenant has written.
pub(super) fn stored(secret: StoredSecret) -> Result<Stored, StoreError> {
    let uid = secret.name();
    let credential = record::read(&secret).map_err(|wrong| {
        StoreError::Refused(format!(
            "Secret {}/{uid} {wrong}; ask a cluster administrator to restore it from a backup",
            names::CREDENTIALS_NAMESPACE
        ))
    })?;
    Ok(Stored { credential, origin: Origin::Secret(secret) })
}

/// Converts the error of a write to the Secret named `uid`. `done` is the verb for the message, such as "created". A 404 or
/// 409 means that the Secret has changed since it was read.
fn to_error(uid: &str, done: &str, refusal: &RequestError) -> StoreError {
    match refusal.code() {
        Some(404 | 409) => StoreError::Conflict,
        _ => classify_error(
            &format!("Secret {}/{uid} cannot be {done}", names::CREDENTIALS_NAMESPACE),
            refusal,
        ),
    }
}

/// Classifies a failed request as transient or permanent, and prefixes its message with `what`.
fn classify_error(what: &str, refusal: &RequestError) -> StoreError {
    let text = format!("{what}: {}", refusal.message);
    if is_transient(refusal) { StoreError::Unavailable(text) } else { StoreError::Refused(text) }
}

/// Whether the request is worth retrying: it got no response, a 429 or a 5xx.
pub(crate) fn is_transient(refusal: &RequestError) -> bool {
    matches!(refusal.code(), None | Some(429 | 500..))
}

/// The advice to show when the controller lacks the RoleBinding for a namespace's Secrets.
///
/// In a Pod, `client_namespace` is that of the controller's service account. A kubeconfig without a namespace has `default`.
pub(crate) fn role_binding_advice(namespace: &str, client_namespace: &str) -> String {
    let own_namespace = if client_namespace == "default" { names::NAMESPACE } else { client_namespace };
    format!(
        "ask a cluster administrator to give the controller access: kubectl create rolebinding covenant-controller-delivery \
         --namespace {namespace} --clusterrole covenant-controller-delivery --serviceaccount {own_namespace}:{}",
        names::CONTROLLER
    )
}

/// The metadata of a Secret that holds a credential.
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_role_is_bound_to_the_account_in_the_namespace_of_the_installation() {
        for (client_namespace, expected) in [("operators", "operators"), ("default", "covenant-system")] {
            let advice = role_binding_advice("shop", client_namespace);
            assert!(
                advice.ends_with(&format!("--serviceaccount {expected}:covenant-controller")),
                "{advice}"
            );
        }
    }
}

//! Checks the ClusterSecretStore through which the External Secrets Operator reads credentials from OpenBao.

use kube::Client;
use serde_json::Value;

use super::StoreError;
use crate::cluster::objects;

/// The API version of the operator's kinds.
pub(crate) const API_VERSION: &str = "external-secrets.io/v1";
/// The name of Covenant's ClusterSecretStore.
pub(crate) const STORE: &str = "covenant";

/// Fails unless Covenant's ClusterSecretStore is Ready, which means that the External Secrets Operator can log in to
/// OpenBao.
pub(super) async fn check_store(client: &Client) -> Result<(), StoreError> {
    let is_ready = |condition: &Value| condition["type"] == "Ready" && condition["status"] == "True";
    let state = match objects::get(client, &format!("/apis/{API_VERSION}/clustersecretstores"), STORE).await {
        Ok(store) => match store.pointer("/status/conditions").and_then(Value::as_array) {
            Some(conditions) if conditions.iter().any(is_ready) => return Ok(()),
            _ => "is not Ready".to_owned(),
        },
        Err(error) => format!("cannot be read ({error})"),
    };
    Err(StoreError::Refused(format!(
        "the rotation waits, and the old password stays valid, because the ClusterSecretStore {STORE} {state}. To see \
         why: kubectl describe clustersecretstore {STORE}"
    )))
}

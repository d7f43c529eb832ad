//! Whether the API server holds this controller to the Secrets that are its own.
//!
//! The role that lets it deliver a Secret would let it write every Secret; the admission policy `covenant-secrets` takes the
//! rest away. Nothing is delivered where that policy is not in force.

use kube::Client;
use serde_json::{Value, json};

use super::DeliveryError;
use crate::cluster::objects;
use crate::controller::database::credentials::secrets::is_passing;

/// Fails unless that policy is in force. It forbids a namespace of another name than that of the credentials, which can be tried in
/// every cluster: it needs no namespace that exists and no permission beyond those that the controller has.
pub async fn check_guard(client: &Client) -> Result<(), DeliveryError> {
    let namespace =
        json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"generateName": "covenant-forbidden-"}});
    check_policy(client, "covenant-secrets", "manifests/policies", "/api/v1/namespaces", &namespace).await
}

/// Fails unless the admission policy refuses a dry run that creates `forbidden` below `path`. A policy names itself in each refusal.
pub(super) async fn check_policy(
    client: &Client,
    policy: &str,
    manifest: &str,
    path: &str,
    forbidden: &Value,
) -> Result<(), DeliveryError> {
    let Err(refusal) = objects::create(client, path, forbidden, true).await else {
        return Err(DeliveryError::Refused(format!(
            "The admission policy {policy} is not in force: an administrator applies {manifest}. Nothing is delivered before."
        )));
    };
    if refusal.code() == Some(403) && refusal.message.contains(policy) {
        return Ok(());
    }
    let text =
        format!("whether the admission policy {policy} is in force cannot be found out: {}", refusal.message);
    Err(if is_passing(&refusal) { DeliveryError::Unavailable(text) } else { DeliveryError::Refused(text) })
}

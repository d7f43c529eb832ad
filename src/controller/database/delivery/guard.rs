//! Checks that an admission policy restricts what the controller may write.
//!
//! The RBAC role for writing Tenants' Secrets would let the controller write any Secret. The policy `covenant-secrets`
//! restricts it to the Secrets that Covenant manages, so no Tenant's Secret is written if that policy is found to be
//! missing.

use kube::Client;
use serde_json::{Value, json};

use super::DeliveryError;
use crate::cluster::objects;
use crate::controller::database::credentials::secrets::is_transient;

/// Fragments of the API server's error messages which show that an admission policy or webhook refused a request or could
/// not be called.
const ADMISSION: [&str; 3] = ["' with binding '", "admission webhook \"", "failed calling webhook \""];

/// Fails if the admission policy `covenant-secrets` is missing. The test is a dry run that creates a namespace, which the
/// policy must reject. That works in every cluster and needs no extra permission.
pub async fn check_guard(client: &Client) -> Result<(), DeliveryError> {
    let namespace =
        json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"generateName": "covenant-forbidden-"}});
    check_policy(client, "covenant-secrets", "manifests/policies", "/api/v1/namespaces", &namespace).await
}

/// Checks that `policy` is in force by creating `forbidden` at `path` as a dry run. Fails if the request is accepted or does
/// not reach admission.
///
/// If another policy or webhook refuses the request, the check passes with a warning. The API server reports only one
/// refusal, so `policy` may have refused the request too.
pub(super) async fn check_policy(
    client: &Client,
    policy: &str,
    manifest: &str,
    path: &str,
    forbidden: &Value,
) -> Result<(), DeliveryError> {
    let Err(refusal) = objects::create(client, path, forbidden, true).await else {
        return Err(DeliveryError::Refused(format!(
            "The admission policy {policy} is not in force: an administrator applies {manifest}. Nothing is delivered until then."
        )));
    };
    if refusal.code() == Some(403) && refusal.message.contains(policy) {
        return Ok(());
    }
    if ADMISSION.iter().any(|words| refusal.message.contains(words)) {
        tracing::warn!(
            error = refusal.message,
            "cannot verify the admission policy {policy}: another policy or webhook refused the dry run first"
        );
        return Ok(());
    }
    let text =
        format!("cannot determine whether the admission policy {policy} is in force: {}", refusal.message);
    Err(if is_transient(&refusal) { DeliveryError::Unavailable(text) } else { DeliveryError::Refused(text) })
}

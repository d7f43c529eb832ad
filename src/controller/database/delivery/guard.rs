//! Checks that the admission policy `covenant-secrets` is installed, before the controller writes a Tenant's Secret.
//!
//! RBAC alone would let the controller write any Secret. The policy limits the controller to the Secrets that Covenant
//! manages. If the policy is missing, the controller writes no Secrets for Tenants.

use kube::Client;
use serde_json::{Value, json};

use super::DeliveryError;
use crate::cluster::objects;
use crate::controller::database::credentials::secrets::is_transient;

/// Substrings that identify an API server error as coming from admission. They match a refusal by a policy, a refusal by a
/// webhook, and a failed call to a webhook.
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
            "The admission policy {policy} is not in force: ask a cluster administrator to apply {manifest}. Until then, \
             Covenant delivers no Secret."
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
    // The status does not show temporary errors, and a timeout may come from a webhook that stays broken.
    let is_temporary = is_transient(&refusal) && !refusal.is_timeout();
    Err(if is_temporary { DeliveryError::Unavailable(text) } else { DeliveryError::Refused(text) })
}

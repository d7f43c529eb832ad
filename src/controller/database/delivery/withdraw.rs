//! Deletes the ExternalSecrets of a Tenant that is being deleted. A Secret that the controller wrote directly needs no such
//! step, because it is garbage collected with the Tenant.

use kube::Client;
use serde_json::Value;

use crate::api::{names, raw};
use crate::cluster::objects;
use crate::controller::database::binding::{Outcome, Withdrawal};
use crate::objects::Metadata;
use crate::rules::facts::ReadFailure;

/// The result of [`withdraw`].
#[derive(Clone, Debug)]
pub struct Withdrawn {
    /// Whether the deletions are finished or must be retried.
    pub state: Withdrawal,
    /// The result of each deletion, as a label for the metrics.
    pub deletions: Vec<&'static str>,
}

/// Deletes a Tenant's ExternalSecrets. Finds them by label, because their owner reference may have been removed.
///
/// A 403 or 404 from listing them counts as success. It means that the permission or the CRD is missing, so the controller
/// cannot have created any ExternalSecrets.
pub async fn withdraw(client: &Client, api_versions: &[String], tenant: &Metadata) -> Withdrawn {
    let labels = [(names::MANAGED_BY_LABEL, names::MANAGED_BY), (names::TENANT_UID_LABEL, &tenant.uid)];
    let mut state = Withdrawal::Done;
    for version in api_versions {
        let path = objects::external_secrets(version, &tenant.namespace);
        match objects::list_labelled(client, &path, &labels).await {
            Ok(list) => return delete_all(client, &path, &list).await,
            Err(ReadFailure::Status(403 | 404)) => {}
            // Try the next API version: a conversion webhook that is down breaks only some versions.
            Err(_) => state = Withdrawal::Unknown,
        }
    }
    Withdrawn { state, deletions: Vec::new() }
}

/// Deletes the listed ExternalSecrets. Does not wait for the External Secrets Operator's finalizer, and does not retry if
/// its webhook fails, because the operator may have been uninstalled.
async fn delete_all(client: &Client, path: &str, list: &[Value]) -> Withdrawn {
    let mut deletions = Vec::new();
    for object in list.iter().filter(|object| object.pointer("/metadata/deletionTimestamp").is_none()) {
        let text = |field| raw::text(object.get("metadata"), field).unwrap_or_default();
        let deleted = objects::delete(client, path, text("name"), text("uid"), text("resourceVersion")).await;
        let outcome = deleted.err().map(|error| {
            if error.message.contains("failed calling webhook") {
                Outcome::Refused { message: error.message }
            } else {
                Outcome::of(error.code(), &error.message, &error.causes, 0)
            }
        });

        deletions.push(outcome.as_ref().map_or("done", Outcome::label));
        match outcome {
            // Deleted, or refused for good. A remaining ExternalSecret is left to the garbage collector.
            None | Some(Outcome::Refused { .. }) => {}
            // The object has changed since it was listed, so list again now. Other errors wait for a later reconcile.
            Some(Outcome::Changed) => return Withdrawn { state: Withdrawal::Due, deletions },
            Some(_) => return Withdrawn { state: Withdrawal::Unknown, deletions },
        }
    }
    Withdrawn { state: Withdrawal::Done, deletions }
}

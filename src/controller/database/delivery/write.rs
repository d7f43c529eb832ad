//! Creates or updates the Secret in the Tenant's namespace. Reads the Secret first, and skips the write if it is up to date.

use kube::Client;

use super::content::Data;
use super::orphan::Origin;
use super::secret::{Delivery, SecretStep, TYPE};
use crate::cluster::objects;
use crate::cluster::request::RequestError;
use crate::cluster::stored_secret::{self, StoredSecret};
use crate::controller::database::credentials::secrets::{is_transient, role_binding_advice};
use crate::objects::SecretVersion;
use crate::rules::facts::Lookup;

/// Why a Tenant's Secret could not be delivered.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DeliveryError {
    /// A Secret with this name exists and does not belong to the Tenant. Covenant never changes it.
    #[error("{0}")]
    NameTaken(String),
    /// The External Secrets Operator has not written the Secret yet.
    #[error("{0}")]
    Pending(String),
    /// The Secret has another login, and the stored one must be tested before it replaces that.
    #[error("the stored credentials have not been tested yet")]
    Untested,
    /// An error that lasts until a user fixes it.
    #[error("{0}")]
    Refused(String),
    /// A transient error.
    #[error("{0}")]
    Unavailable(String),
}

/// What a successful delivery has done to the Secret.
#[derive(Debug)]
pub enum Written {
    /// The Secret was up to date.
    Nothing,
    /// The Secret was created or updated.
    Secret,
    /// Someone had edited these keys, and they were put back.
    OverEdits(Vec<String>),
}

struct WriteOptions {
    /// Whether a different password in the existing Secret may be replaced.
    may_replace_login: bool,
    dry_run: bool,
}

/// Writes the Tenant's Secret, or restores it if it was deleted, edited or made immutable. Returns what was written, and the
/// Secret's new version. Unless `may_replace_login` is set, fails instead of replacing a different password in the Secret.
pub async fn sync(
    client: &Client,
    delivery: &Delivery<'_>,
    may_replace_login: bool,
) -> Result<(Written, Option<SecretVersion>), DeliveryError> {
    write(client, delivery, WriteOptions { may_replace_login, dry_run: false }).await
}

/// Fails if [`sync`] would fail now. The write is sent as a dry run, so it passes admission and changes nothing.
pub(crate) async fn dry_run_write(client: &Client, delivery: &Delivery<'_>) -> Result<(), DeliveryError> {
    write(client, delivery, WriteOptions { may_replace_login: true, dry_run: true }).await.map(drop)
}

/// Reads the Tenant's Secret, and creates, patches or recreates it as needed. Then checks that admission has not altered
/// what was stored. Returns what was written, and the Secret's new version.
async fn write(
    client: &Client,
    delivery: &Delivery<'_>,
    WriteOptions { may_replace_login, dry_run }: WriteOptions,
) -> Result<(Written, Option<SecretVersion>), DeliveryError> {
    let place = format!("Secret {}/{}", delivery.namespace, delivery.secret);
    let data = delivery.data()?;
    let found = read_secret(client, delivery).await?;
    // After a restore from backup, the Secret may name a Tenant UID that no longer exists. This Tenant then adopts it.
    let former_uid =
        delivery.former_tenant_of_orphan(client, found.as_ref().and_then(Origin::of_secret)).await?;
    let delivery = &delivery.with_former_tenant(former_uid.as_deref());

    let written = match (delivery.step(found.as_ref(), &data), &found) {
        (SecretStep::Keep, _) => return Ok((Written::Nothing, None)),
        (SecretStep::Leave(why), _) => return Err(DeliveryError::NameTaken(why)),
        (SecretStep::Wait, _) => {
            let text = format!(
                "{place} is being deleted, but a finalizer on it blocks the deletion; Covenant recreates \
                the Secret once it is gone. If this persists, check its metadata.finalizers"
            );
            return Err(DeliveryError::Unavailable(text));
        }
        // The caller must test the new credentials before they replace different ones in the Secret.
        (_, Some(found)) if !may_replace_login && delivery.replaces_login_of(found) => {
            return Err(DeliveryError::Untested);
        }
        // A dry run cannot test a creation while the old Secret still exists.
        (SecretStep::Recreate, _) if dry_run => {
            return Err(DeliveryError::Unavailable(format!(
                "{place} is immutable, so Covenant must recreate it first"
            )));
        }
        (SecretStep::Change, Some(found)) => change(client, delivery, &data, found, dry_run).await,
        (SecretStep::Recreate, Some(found)) => match delete(client, delivery, found).await {
            Ok(()) => create(client, delivery, &data, dry_run).await,
            Err(refusal) => Err(refusal),
        },
        (SecretStep::Create | SecretStep::Change | SecretStep::Recreate, _) => {
            create(client, delivery, &data, dry_run).await
        }
    };

    let stored = written.map_err(|refusal| to_error(&place, &refusal))?;
    if delivery.step(Some(&stored), &data) != SecretStep::Keep {
        return Err(DeliveryError::Refused(format!(
            "{place} was stored with different content than Covenant sent: ask a cluster administrator to exempt it from the \
             admission webhook or policy that changes Secrets"
        )));
    }

    let edited = found.map_or_default(|found| delivery.edited_keys(&found, &data));
    let written = if edited.is_empty() { Written::Secret } else { Written::OverEdits(edited) };
    let version =
        SecretVersion { uid: stored.uid.clone(), resource_version: stored.resource_version.clone() };
    Ok((written, Some(version)))
}

/// Reads the Tenant's Secret from the API server. Returns `None` if it does not exist.
pub(super) async fn read_secret(
    client: &Client,
    delivery: &Delivery<'_>,
) -> Result<Option<StoredSecret>, DeliveryError> {
    let Delivery { namespace, secret, .. } = delivery;
    let text = |why: String| format!("Secret {namespace}/{secret} cannot be read: {why}");
    match stored_secret::read(client, namespace, secret).await {
        Lookup::Found(secret) => Ok(Some(secret)),
        Lookup::Absent => Ok(None),
        Lookup::Failed(failure) => Err(DeliveryError::Unavailable(text(failure.to_string()))),
        Lookup::Forbidden | Lookup::NotInInput | Lookup::NotServed => {
            Err(DeliveryError::Refused(text(role_binding_advice(namespace, client.default_namespace()))))
        }
    }
}

async fn create(
    client: &Client,
    delivery: &Delivery<'_>,
    data: &Data<'_>,
    dry_run: bool,
) -> Result<StoredSecret, RequestError> {
    let data: Vec<_> = data.iter().map(|(key, value)| (*key, Some(value.as_slice()))).collect();
    let place = (delivery.namespace, delivery.secret);
    stored_secret::post(client, place, delivery.metadata(None), TYPE, &data, dry_run).await
}

/// Patches the existing Secret `found` so that it has exactly the keys of `data`, and the wanted metadata.
async fn change(
    client: &Client,
    delivery: &Delivery<'_>,
    data: &Data<'_>,
    found: &StoredSecret,
    dry_run: bool,
) -> Result<StoredSecret, RequestError> {
    let superfluous = found.keys().filter(|key| data.iter().all(|(wanted, _)| wanted != key));
    let mut changes: Vec<_> = superfluous.map(|key| (key, None)).collect();
    changes.extend(data.iter().map(|(key, value)| (*key, Some(value.as_slice()))));
    stored_secret::patch(client, found, delivery.metadata(Some(found)), &changes, dry_run).await
}

async fn delete(client: &Client, delivery: &Delivery<'_>, found: &StoredSecret) -> Result<(), RequestError> {
    let path = format!("/api/v1/namespaces/{}/secrets", delivery.namespace);
    objects::delete(client, &path, delivery.secret, &found.uid, &found.resource_version).await
}

/// Classifies a failed write as transient (`Unavailable`) or lasting (`Refused`). `place` names the object for the message.
pub(super) fn to_error(place: &str, refusal: &RequestError) -> DeliveryError {
    // A slow or dead admission webhook can block the write until someone repairs it. Treat that as lasting, so that the
    // Tenant's status reports it.
    if refusal.is_timeout() || refusal.message.contains("failed calling webhook") {
        return DeliveryError::Refused(format!("{place} cannot be written: {}", refusal.message));
    }
    if matches!(refusal.code(), Some(404 | 409)) {
        return DeliveryError::Unavailable(format!("{place} changed after Covenant read it"));
    }
    let message = format!("{place} cannot be written: {}", refusal.message);
    if is_transient(refusal) { DeliveryError::Unavailable(message) } else { DeliveryError::Refused(message) }
}

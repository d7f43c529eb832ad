//! Creates or updates the Secret in the Tenant's namespace. Reads the Secret first, and skips the write if it is up to date.

use kube::Client;

use super::content::Data;
use super::orphan::Unowned;
use super::secret::{Delivery, SecretStep, TYPE};
use crate::cluster::objects;
use crate::cluster::request::RequestError;
use crate::cluster::stored_secret::{self, StoredSecret};
use crate::controller::database::credentials::secrets::{binding_is_missing, is_transient};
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
    /// A permanent error that a user must fix.
    #[error("{0}")]
    Refused(String),
    /// A transient error.
    #[error("{0}")]
    Unavailable(String),
}

/// Writes the Tenant's Secret, or restores it if it was deleted, edited or made immutable.
pub async fn deliver(client: &Client, delivery: &Delivery<'_>) -> Result<(), DeliveryError> {
    sync(client, delivery).await.map(drop)
}

/// Like [`deliver`], but also returns whether the Secret had to be written.
pub(crate) async fn sync(client: &Client, delivery: &Delivery<'_>) -> Result<bool, DeliveryError> {
    let place = format!("Secret {}/{}", delivery.namespace, delivery.secret);
    let data = delivery.data()?;
    let found = read_secret(client, delivery).await?;
    let orphaned_by = delivery.orphaned_by(client, found.as_ref().and_then(Unowned::of_secret)).await?;
    let delivery = &delivery.succeeding(orphaned_by.as_deref());
    let written = match (delivery.step(found.as_ref(), &data), &found) {
        (SecretStep::Keep, _) => return Ok(false),
        (SecretStep::Leave(why), _) => return Err(DeliveryError::NameTaken(why)),
        (SecretStep::Wait, _) => {
            let text = format!("{place} is being deleted, and a finalizer on it is blocking that");
            return Err(DeliveryError::Unavailable(text));
        }
        (SecretStep::Change, Some(found)) => change(client, delivery, &data, found).await,
        (SecretStep::Renew, Some(found)) => match delete(client, delivery, found).await {
            Ok(()) => create(client, delivery, &data).await,
            Err(refusal) => Err(refusal),
        },
        (SecretStep::Create | SecretStep::Change | SecretStep::Renew, _) => {
            create(client, delivery, &data).await
        }
    };
    let stored = written.map_err(|refusal| to_error(&place, &refusal))?;
    if delivery.step(Some(&stored), &data) == SecretStep::Keep {
        return Ok(true);
    }
    Err(DeliveryError::Refused(format!(
        "{place} was not stored as it was written: exempt it from the admission webhook or policy that changes Secrets"
    )))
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
            Err(DeliveryError::Refused(text(binding_is_missing(namespace))))
        }
    }
}

async fn create(
    client: &Client,
    delivery: &Delivery<'_>,
    data: &Data<'_>,
) -> Result<StoredSecret, RequestError> {
    let data: Vec<_> = data.iter().map(|(key, value)| (*key, Some(value.as_slice()))).collect();
    let place = (delivery.namespace, delivery.secret);
    stored_secret::create(client, place, delivery.metadata(None), TYPE, &data).await
}

async fn change(
    client: &Client,
    delivery: &Delivery<'_>,
    data: &Data<'_>,
    found: &StoredSecret,
) -> Result<StoredSecret, RequestError> {
    let superfluous = found.keys().filter(|key| data.iter().all(|(wanted, _)| wanted != key));
    let mut changes: Vec<_> = superfluous.map(|key| (key, None)).collect();
    changes.extend(data.iter().map(|(key, value)| (*key, Some(value.as_slice()))));
    stored_secret::merge(client, found, delivery.metadata(Some(found)), &changes).await
}

async fn delete(client: &Client, delivery: &Delivery<'_>, found: &StoredSecret) -> Result<(), RequestError> {
    let path = format!("/api/v1/namespaces/{}/secrets", delivery.namespace);
    objects::delete(client, &path, delivery.secret, &found.uid, &found.resource_version).await
}

pub(super) fn to_error(place: &str, refusal: &RequestError) -> DeliveryError {
    match refusal.code() {
        Some(404 | 409) => DeliveryError::Unavailable(format!("{place} was changed meanwhile")),
        _ if is_transient(refusal) => {
            DeliveryError::Unavailable(format!("{place} cannot be written: {}", refusal.message))
        }
        _ => DeliveryError::Refused(format!("{place} cannot be written: {}", refusal.message)),
    }
}

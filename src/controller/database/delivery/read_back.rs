//! Reads the login and the endpoint back from a delivered Secret. After a restart, or while the credential store fails, the
//! controller has no other record of them.

use jiff::Timestamp;
use kube::Client;

use super::write::read_secret;
use super::{Delivery, DeliveryError};
use crate::api::names;
use crate::api::postgresql_instance::effective::SslMode;
use crate::cluster::stored_secret::StoredSecret;
use crate::cluster::tenant_secret::is_owned;
use crate::controller::database::credentials::secrets::Metadata;
use crate::controller::database::credentials::{Credential, Password};
use crate::controller::database::rotation::Rotation;
use crate::controller::database::server::Endpoint;

impl Delivery<'_> {
    /// Reads the server's endpoint from the Tenant's Secret. Returns `None` if the Secret was not delivered to this Tenant
    /// for this Database, or if its keys contradict each other.
    ///
    /// The team can edit the Secret, so Covenant must never connect to this endpoint.
    pub(crate) async fn delivered_endpoint(
        &self,
        client: &Client,
    ) -> Result<Option<Endpoint>, DeliveryError> {
        let is_ours = |secret: &StoredSecret| {
            let metadata: Metadata<'_> = secret.metadata().unwrap_or_default();
            self.own_labels().iter().all(|(key, value)| metadata.labels.get(key) == Some(value))
        };
        let Some(secret) = read_secret(client, self).await?.filter(is_ours) else { return Ok(None) };
        Ok(endpoint(&secret).filter(|endpoint| agrees_with_uri(&secret, endpoint)))
    }

    /// Whether `secret` belongs to the Tenant and is up to date: it has the wanted data, labels and annotations, and none
    /// that were since removed from `spec.delivery`.
    pub(crate) fn matches_secret(&self, secret: &StoredSecret) -> bool {
        let metadata: Metadata<'_> = secret.metadata().unwrap_or_default();
        let is_labelled =
            metadata.labels.get(names::TENANT_UID_LABEL).is_some_and(|uid| uid == self.tenant_uid);
        // This annotation lists the label and annotation keys that were copied from `spec.delivery`. A Secret that the
        // External Secrets Operator writes does not have it.
        let record = metadata.annotation(names::DELIVERED_METADATA_ANNOTATION);
        (is_labelled || is_owned(secret, self.tenant_uid))
            && (record.is_none() || record == self.delivered_metadata())
            && self.data().is_ok_and(|data| self.matches_content(secret, &data))
    }
}

/// Parses the credentials and the endpoint from a delivered Secret, so that the caller can compute what its other keys
/// should be. Returns `None` if a key is missing.
pub(crate) fn read_back(secret: &StoredSecret) -> Option<(Credential, Endpoint)> {
    let text = |key| Some(std::str::from_utf8(secret.value(key)?).ok()?.to_owned());
    let credential = Credential {
        username: text("username")?,
        password: Password::new(text("password")?),
        next: None,
        revoked: Vec::new(),
        rotation: Rotation::default(),
        evidence: None,
        changed_at: Timestamp::UNIX_EPOCH,
    };
    Some((credential, endpoint(secret)?))
}

/// Whether the Secret's `uri` key, if there is one, has this host, port and TLS mode. If not, someone has edited the
/// Secret, and the edited values must not be copied into its other keys.
fn agrees_with_uri(secret: &StoredSecret, Endpoint { host, port, ssl_mode, .. }: &Endpoint) -> bool {
    let Some(Ok(uri)) = secret.value("uri").map(std::str::from_utf8) else { return true };
    [format!("@{host}:{port}/"), format!("@[{host}]:{port}/")].iter().any(|server| uri.contains(server))
        && uri.contains(&format!("?sslmode={}", ssl_mode.as_str()))
}

/// Parses the server's endpoint from the keys of a delivered Secret.
fn endpoint(secret: &StoredSecret) -> Option<Endpoint> {
    let text = |key| std::str::from_utf8(secret.value(key)?).ok();
    let modes = [SslMode::Disable, SslMode::Require, SslMode::VerifyCa, SslMode::VerifyFull];
    Some(Endpoint {
        host: text("host")?.to_owned(),
        address: text("hostaddr").map(str::parse).transpose().ok()?,
        port: text("port")?.parse().ok()?,
        ssl_mode: modes.into_iter().find(|mode| text("sslmode") == Some(mode.as_str()))?,
        authorities: text("ca.crt").map(str::to_owned),
    })
}

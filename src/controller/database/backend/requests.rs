//! The checks around a new password: whether it could be delivered, and whether a former Tenant still knows the old one.

use super::deliver::{delivery_to, secret_name};
use super::job::Worker;
use super::pool::Connection;
use super::stop::Stop;
use crate::api::conditions::DatabaseReason;
use crate::api::postgresql_database::Release;
use crate::controller::database::credentials::{Credential, StoreKind};
use crate::controller::database::delivery;
use crate::controller::database::server::Endpoint;
use crate::format::rfc3339;

fn tenant_uid(release: &Release) -> Option<&str> {
    Some(&release.tenant_ref.as_ref()?.uid)
}

impl Worker<'_> {
    /// Whether a former Tenant still knows the password of a Database that an administrator has made available again. False
    /// if the new Tenant has the former Tenant's namespace and name, because that is the same team.
    pub(super) fn is_password_inherited(&self, credential: &Credential) -> bool {
        let status = &self.database.status;
        let Some(release) = &status.last_release else { return false };
        // Compare whole seconds, because `releasedAt` is stored without fractions.
        let released_at = release.released_at.as_deref().and_then(rfc3339::parse);
        let is_newer = released_at.is_some_and(|at| credential.changed_at.as_second() > at.as_second());
        let is_replaced = is_newer || credential.rotation.locked_out.as_deref() == tenant_uid(release);
        !is_replaced && status.release.is_none() && self.database.former_tenant_uid().is_none()
    }

    /// Fails if a new password could not be written to the Tenant's Secret now, because changing the password would then
    /// lock the application out. Passes if an interrupted attempt has changed it already.
    pub(super) async fn try_delivery(
        &self,
        connection: &mut Connection<'_>,
        current: Option<&Credential>,
    ) -> Result<(), Stop> {
        // The dry run may wait for a slow admission webhook in the Tenant's namespace.
        let access = connection.access.clone();
        let check = Box::pin(self.check_delivery(&access.endpoint));
        let Err(stop) = connection.lend_during(self.database.tenant_namespace(), check).await else {
            return Ok(());
        };
        match current.filter(|current| current.next.is_some()) {
            Some(current) if self.is_refused(connection, &current.username, &current.password).await => {
                Ok(())
            }
            _ => Err(stop),
        }
    }

    async fn check_delivery(&self, endpoint: &Endpoint) -> Result<(), Stop> {
        let (backend, Some(tenant)) = (self.backend, self.tenant) else { return Ok(()) };
        backend.credentials.check_delivery().await?;
        let waits = |cause: String| {
            let text = format!(
                "The rotation waits, and the old password stays valid, because nothing can be delivered: {cause}"
            );
            Stop::Failed(DatabaseReason::CredentialStoreFailed, text)
        };
        if let Some(error) = &tenant.fault {
            return Err(waits(format!("the PostgreSQLTenant is invalid: {error}")));
        }
        // The dry run has a password of its own, which is never set on the server.
        let mut credential = self.new_credential(None)?;
        credential.rotation.is_reset = true;
        let secret = secret_name(tenant, self.instance);
        let delivery = delivery_to(tenant, &secret, self.database, endpoint, &credential);
        delivery.check().map_err(|error| waits(format!("in the PostgreSQLTenant, {error}")))?;
        if backend.credentials.place() == StoreKind::OpenBao {
            return Ok(());
        }
        backend.check_guard().await.map_err(|error| waits(error.to_string()))?;
        delivery::try_write(&backend.client, &delivery).await.map_err(|error| waits(error.to_string()))
    }
}

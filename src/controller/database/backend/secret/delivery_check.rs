//! Checks whether a new password could be delivered.

use super::deliver::{delivery_to, secret_name};
use crate::api::conditions::DatabaseReason;
use crate::controller::database::backend::pool::Connection;
use crate::controller::database::backend::worker::Worker;
use crate::controller::database::backend::worker::stop::Stop;
use crate::controller::database::credentials::{Credential, StoreKind};
use crate::controller::database::delivery;
use crate::controller::database::server::Endpoint;

impl Worker<'_> {
    /// Fails if a new password could not be written to the Tenant's Secret now, because changing the password would then
    /// lock the application out. Passes if an interrupted attempt has changed it already.
    pub(in super::super) async fn try_delivery(
        &self,
        connection: &mut Connection<'_>,
        current: Option<&Credential>,
    ) -> Result<(), Stop> {
        // The dry run may wait for a slow admission webhook in the Tenant's namespace.
        let access = connection.access.clone();
        let check = Box::pin(self.check_delivery(&access.endpoint));
        let Err(stop) = connection.release_during(self.database.tenant_namespace(), check).await else {
            return Ok(());
        };

        // The Secret cannot be written. But if a new password is pending (`next`) and the server refuses the old one, the
        // application is locked out already, and waiting would protect nothing.
        match current.filter(|current| current.next.is_some()) {
            Some(current) if self.is_refused(connection, &current.username, &current.password).await => {
                Ok(())
            }
            _ => Err(stop),
        }
    }

    /// Checks that a new password could reach the Tenant's Secret: the credential store can deliver, the Tenant is valid, and
    /// a dry run of the write succeeds. With OpenBao there is no dry run, because Covenant does not write the Secret itself.
    async fn check_delivery(&self, endpoint: &Endpoint) -> Result<(), Stop> {
        let Some(tenant) = self.tenant else { return Ok(()) };
        let backend = self.backend;
        backend.credentials.check_delivery().await?;

        let waits = |cause: String| {
            let text = format!(
                "The rotation waits, and the old password stays valid, as the Secret cannot be written: {cause}"
            );
            Stop::Failed(DatabaseReason::CredentialStoreFailed, text)
        };
        if let Some(error) = &tenant.spec_errors {
            return Err(waits(format!("the PostgreSQLTenant is invalid: {error}")));
        }

        // The dry run has its own password, which is never set on the server. `is_reset` gives the Secret the same
        // annotations as after a real password reset.
        let mut credential = self.new_credential(None)?;
        credential.rotation.is_reset = true;
        let secret = secret_name(tenant, self.instance);
        let delivery = delivery_to(tenant, &secret, self.database, endpoint, &credential);
        delivery.check().map_err(|error| waits(format!("in the PostgreSQLTenant, {error}")))?;

        if backend.credentials.place() == StoreKind::OpenBao {
            return Ok(());
        }
        backend.check_guard().await.map_err(|error| waits(error.to_string()))?;
        delivery::dry_run_write(&backend.client, &delivery).await.map_err(|error| waits(error.to_string()))
    }
}

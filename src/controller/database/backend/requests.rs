//! Tracks which *requests* (values of the `rotate` and `revoke` annotations) the stored password already satisfies, and
//! whether a former Tenant still knows that password.

use super::deliver::{delivery_to, secret_name};
use super::job::Worker;
use super::stop::Stop;
use crate::api::conditions::DatabaseReason;
use crate::api::postgresql_database::Release;
use crate::api::postgresql_tenant::rotation::Requests;
use crate::controller::database::binding::{Database, Tenant};
use crate::controller::database::credentials::{Credential, StoreKind, Stored};
use crate::controller::database::provision::Found;
use crate::controller::database::rotation::{ResetPlanner, Rotation};
use crate::format::rfc3339;

/// Returns a copy of `stored` that omits the `rotate` and `revoke` requests of former Tenants.
///
/// A deleted Tenant's requests are kept as long as `spec.tenantRef` names that Tenant. It may be recreated with the same
/// annotations and get the Database back, and those requests must then still count as done.
pub(super) fn current_rotation(stored: &Rotation, database: &Database, tenant: Option<&Tenant>) -> Rotation {
    match tenant {
        Some(tenant) => stored
            .for_tenant(&tenant.metadata.uid, database.is_being_handed_back().then_some(&tenant.requests)),
        None if database.tenant_ref.is_some() => stored.clone(),
        None => stored.with_answers(None, Requests::default()),
    }
}

fn tenant_uid(release: &Release) -> Option<&str> {
    Some(&release.tenant_ref.as_ref()?.uid)
}

impl Worker<'_> {
    /// Removes a former Tenant's `rotate` and `revoke` values from the stored credential. Otherwise a new Tenant that
    /// requests the same value would find it already marked as done.
    pub(super) async fn drop_foreign_answers(&self, stored: Option<Stored>) -> Result<Option<Stored>, Stop> {
        let Some(stored) = stored else { return Ok(None) };
        let rotation = current_rotation(&stored.credential.rotation, self.database, self.tenant);
        if rotation == stored.credential.rotation {
            return Ok(Some(stored));
        }
        self.check_leadership()?;
        self.store(&stored, Credential { rotation, ..stored.credential.clone() }).await.map(Some)
    }

    pub(crate) fn reset_planner<'a>(
        &'a self,
        credential: Option<&'a Credential>,
        found: &Found,
    ) -> ResetPlanner<'a> {
        let (rotation, status) = (self.planner(credential), &self.database.status);
        let former_tenant = status.release.as_ref().or(status.last_release.as_ref()).and_then(tenant_uid);
        ResetPlanner {
            rotation,
            // If the Database is unbound and its status names no former Tenant, assume that it had one anyway. A restore
            // from backup may have lost the status. That Tenant's UID is unknown, so use the Database's UID instead.
            former_tenant: former_tenant.or_else(|| (!rotation.is_taken).then(|| self.uid())),
            has_twin: found.own_twin().is_some(),
            is_open: found.is_open(rotation.uses_twin),
            was_open: status.login_was_open,
        }
    }

    /// Whether a former Tenant still knows the password of a Database that an administrator has made available again. False
    /// if the new Tenant has the former Tenant's namespace and name, because that is the same team.
    pub(crate) fn is_password_inherited(&self, credential: &Credential) -> bool {
        let status = &self.database.status;
        let Some(release) = &status.last_release else { return false };
        // Compare whole seconds, because `releasedAt` is stored without fractions.
        let released_at = release.released_at.as_deref().and_then(rfc3339::parse);
        let is_newer = released_at.is_some_and(|at| credential.changed_at.as_second() > at.as_second());
        let is_replaced = is_newer || credential.rotation.locked_out.as_deref() == tenant_uid(release);
        !is_replaced && status.release.is_none() && self.database.former_tenant_uid().is_none()
    }

    /// Fails if a new password could not be written to the Tenant's Secret now. Changing the password would then lock the
    /// application out.
    pub(crate) async fn check_delivery(&self, credential: &Credential) -> Result<(), Stop> {
        let backend = self.backend;
        backend.credentials.check_delivery().await?;
        let Some(tenant) = self.tenant else { return Ok(()) };
        let waits = |cause: String| {
            let text = format!(
                "The rotation waits, and the old password stays valid, because nothing can be delivered: {cause}"
            );
            Stop::Failed(DatabaseReason::CredentialStoreFailed, text)
        };
        if let Some(error) = &tenant.fault {
            return Err(waits(format!("the PostgreSQLTenant is invalid: {error}")));
        }
        if let Some(access) = backend.pool(self.instance).access() {
            let secret = secret_name(tenant, self.instance);
            let delivery = delivery_to(tenant, &secret, self.database, &access.endpoint, credential);
            delivery.check().map_err(|error| waits(format!("in the PostgreSQLTenant, {error}")))?;
        }
        if backend.credentials.place() == StoreKind::OpenBao {
            return Ok(());
        }
        backend.check_guard().await.map_err(|error| waits(error.to_string()))
    }
}

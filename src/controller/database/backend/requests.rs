//! Tracks which requests the stored credential fulfils, and whether a former Tenant knows its password.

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

/// The stored rotation state without a former Tenant's fulfilled requests. A Released Database keeps them for a hand-back.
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
    /// Stores the [`current_rotation`], so that a new Tenant can use a value that a former one has used.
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
            // An unbound Database may have lost the record of its release in a restore. Its own UID stands in for the Tenant's.
            former_tenant: former_tenant.or_else(|| (!rotation.is_taken).then(|| self.uid())),
            has_twin: found.own_twin().is_some(),
            is_open: found.is_open(rotation.uses_twin),
            was_open: status.login_was_open,
        }
    }

    /// Whether the Database was re-opened and still has the password of its former Tenant. A Tenant of the same namespace and
    /// name counts as the same team.
    pub(crate) fn is_password_inherited(&self, credential: &Credential) -> bool {
        let status = &self.database.status;
        let Some(release) = &status.last_release else { return false };
        // The time of a release is stored in whole seconds.
        let released_at = release.released_at.as_deref().and_then(rfc3339::parse);
        let is_newer = released_at.is_some_and(|at| credential.changed_at.as_second() > at.as_second());
        let is_replaced = is_newer || credential.rotation.locked_out.as_deref() == tenant_uid(release);
        !is_replaced && status.release.is_none() && self.database.former_tenant_uid().is_none()
    }

    /// Fails if a new password could not be delivered now: the reset would lock the application out.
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

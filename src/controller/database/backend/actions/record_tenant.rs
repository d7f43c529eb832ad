//! Records who gets a database's password, before that Tenant gets its first Secret.

use crate::api::conditions::DatabaseReason;
use crate::api::names::LAST_TENANT_ANNOTATION;
use crate::api::refs::TenantRef;
use crate::controller::database::backend::ChangeKind;
use crate::controller::database::backend::pool::Connection;
use crate::controller::database::backend::worker::Worker;
use crate::controller::database::backend::worker::state::RunState;
use crate::controller::database::backend::worker::stop::Stop;
use crate::controller::database::ownership::Ownership;
use crate::controller::database::rotation::{LastTenant, Rotation};
use crate::objects::Tenant;

impl Worker<'_> {
    /// Writes `record` into the database's comment, and then into the stored credential, which allows the first Secret.
    pub(super) async fn record_tenant(
        &self,
        connection: &Connection<'_>,
        state: &mut RunState,
        ownership: &Ownership,
        record: LastTenant,
    ) -> Result<(), Stop> {
        if let (Some(_), LastTenant::Named(tenant)) = (self.tenant, &record) {
            self.fail_if_awaited(self.write_tenant_line(connection, ownership, tenant).await)?;
        }

        let stored = &state.require_stored()?.credential.rotation;
        let rotation = Rotation { last_tenant: Some(record), ..stored.clone() };
        if rotation != *stored {
            self.fail_if_awaited(self.store_rotation_state(state, rotation).await)?;
        }
        state.results.has_tried_record = true;
        Ok(())
    }

    /// Sets the annotation `last-tenant` of an import, unless a hold keeps the password from its Tenant. An import that an
    /// earlier release has re-opened gets the Tenant in its status.
    pub(super) async fn record_tenant_of_import(&self) -> Result<(), Stop> {
        let database = self.database;
        let recipient = self.tenant.filter(|_| database.hold(self.tenant, None).is_none());
        let released = database.latest_release().and_then(|release| release.tenant_ref.as_ref());
        let record = match recipient {
            Some(tenant) => Some(tenant.identity()),
            None => database.last_tenant.clone().or(released.map(TenantRef::from)),
        };
        let Some(TenantRef { namespace, name, uid }) =
            record.filter(|it| database.last_tenant.as_ref() != Some(it))
        else {
            return Ok(());
        };

        let result = self.set_annotation(LAST_TENANT_ANNOTATION, &format!("{namespace}/{name}/{uid}")).await;
        self.fail_if_awaited(result.map_err(|error| {
            Stop::Failed(
                DatabaseReason::Provisioning,
                format!("cannot set the annotation last-tenant: {error}"),
            )
        }))
    }

    /// Only a Tenant that waits for its first Secret depends on the record. Otherwise a refused write is left to the next check.
    fn fail_if_awaited(&self, result: Result<(), Stop>) -> Result<(), Stop> {
        match result {
            Err(Stop::Failed(_, error)) if self.tenant.is_none_or(Tenant::has_secret) => {
                tracing::warn!(name = self.database.metadata.name, error, "cannot record the last tenant");
                Ok(())
            }
            result => result,
        }
    }

    /// Writes the name of `tenant` into the database's comment, unless that is too long to read. The comment outlasts the
    /// cluster, and keeps an older backup from giving the database back to a previous Tenant.
    async fn write_tenant_line(
        &self,
        connection: &Connection<'_>,
        ownership: &Ownership,
        tenant: &str,
    ) -> Result<(), Stop> {
        let name = &self.database.database;
        let found = ownership.database.ours().ok_or(Stop::Outdated)?;
        if !found.needs_line_for(tenant) {
            return Ok(());
        }
        connection.session().ok_or(Stop::Outdated)?.record_tenant(name, found, tenant).await?;

        self.report_change(
            ChangeKind::TenantRecorded,
            format!("Recorded {tenant} as the tenant of database {name:?}"),
        );
        Ok(())
    }
}

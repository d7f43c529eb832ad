//! [`Worker`], and the helpers that provisioning, rotating and dropping a database have in common.

use std::sync::Arc;

use parking_lot::Mutex;

use super::pool::{Connection, Pool};
use super::stop::Stop;
use super::{Change, ChangeKind, Job, PostgresBackend, Report};
use crate::controller::database::binding::{Database, Instance, Observation, Tenant};
use crate::controller::database::credentials::{Credential, Owner, Stored};
use crate::controller::database::provision::Found;
use crate::controller::database::rotation::{Rotation, RotationPlanner};

/// Carries out one [`Job`].
pub(crate) struct Worker<'a> {
    pub(crate) backend: &'a PostgresBackend,
    pub(crate) database: &'a Database,
    pub(super) instance: &'a Instance,
    pub(crate) tenant: Option<&'a Tenant>,
    /// The completed `rotate` and `revoke` requests, copied from the statuses of the Database and the Tenant. This is a
    /// fallback for when the stored credential is lost.
    reported: Rotation,
    pool: Arc<Pool>,
    changes: Mutex<Vec<Change>>,
}

impl<'a> Worker<'a> {
    pub(super) fn new(backend: &'a PostgresBackend, job: &'a Job) -> Self {
        let Job { database, instance, tenant } = job;
        let reported = Rotation {
            database: database.status.answered(),
            tenant: tenant.as_ref().map(|tenant| tenant.status.answered()).unwrap_or_default(),
            ..Rotation::default()
        };
        Self {
            backend,
            database,
            instance,
            tenant: tenant.as_ref(),
            reported,
            pool: backend.pool(instance),
            changes: Mutex::default(),
        }
    }

    pub(crate) fn uid(&self) -> &str {
        &self.database.metadata.uid
    }

    pub(crate) fn owner(&self) -> Owner<'_> {
        Owner { name: &self.database.metadata.name, uid: self.uid() }
    }

    /// Replaces the stored credential, unless it has changed since it was read.
    pub(crate) async fn store(&self, read: &Stored, credential: Credential) -> Result<Stored, Stop> {
        Ok(self.backend.credentials.replace(&self.owner(), read, &credential).await?)
    }

    pub(crate) fn uses_twin(&self, credential: &Credential) -> bool {
        credential.username != self.database.login_role
    }

    /// Builds the planner for password rotation. It needs to know which `rotate` and `revoke` requests are already done.
    /// That comes from `credential` if there is one, and otherwise from the statuses of the Database and the Tenant.
    pub(crate) fn planner<'b>(&'b self, credential: Option<&'b Credential>) -> RotationPlanner<'b> {
        RotationPlanner {
            database: &self.database.requests,
            tenant: self.tenant.map(|tenant| &tenant.requests),
            tenant_uid: self.tenant.map(|tenant| tenant.metadata.uid.as_str()),
            policy: self.tenant.and_then(|tenant| tenant.rotation),
            is_taken: self.database.tenant_ref.is_some(),
            stored: credential.map_or(&self.reported, |credential| &credential.rotation),
            has_next: credential.is_some_and(|credential| credential.next.is_some()),
            uses_twin: credential.is_some_and(|credential| self.uses_twin(credential)),
        }
    }

    /// Waits for a connection from the pool, and looks up the database and its roles with [`Self::find`].
    pub(crate) async fn inspect(&self) -> Result<(Connection<'_>, Found), Stop> {
        let connection = self.pool.connection(self.instance, self.database.tenant_namespace()).await;
        let mut connection = connection.map_err(Stop::Unreachable)?;
        let found = self.find(&mut connection).await?;
        Ok((connection, found))
    }

    /// Looks up the database and its roles in the server's catalogs. Fails if the server's system identifier differs from
    /// the one in the Instance's status, unless an administrator has confirmed the new server.
    pub(crate) async fn find(&self, connection: &mut Connection<'_>) -> Result<Found, Stop> {
        let Database { database, login_role, .. } = self.database;
        let found = connection.administrator().await?.inspect(database, login_role, self.uid()).await?;
        let recorded = self.instance.status.system_identifier.as_deref().unwrap_or_default();
        let is_same = recorded.is_empty() || found.server.is_empty() || recorded == found.server;
        if is_same || self.instance.confirmed_server.as_ref() == Some(&found.server) {
            return Ok(found);
        }
        Err(Stop::Unreachable("another server answers at the endpoint".to_owned()))
    }

    /// Fails if another process may be the leader by now.
    pub(crate) fn check_leadership(&self) -> Result<(), Stop> {
        if self.backend.fence.is_open() {
            return Ok(());
        }
        Err(Stop::Unreachable("this controller is no longer the leader".to_owned()))
    }

    /// Records a change on the server. `what` is the start of the message; the Instance's name is appended to it.
    pub(crate) fn changed(&self, kind: ChangeKind, what: impl AsRef<str>) {
        self.changed_with_advice(kind, what.as_ref(), "");
    }

    /// Like [`Self::changed`], but appends `advice` to the message.
    pub(crate) fn changed_with_advice(&self, kind: ChangeKind, what: &str, advice: &str) {
        let message = format!("{what} on PostgreSQLInstance {:?}.{advice}", self.instance.metadata.name);
        self.changes.lock().push(Change { kind, message });
    }

    pub(super) fn report(self, result: Result<Observation, Stop>) -> Report<Observation> {
        let result = result.unwrap_or_else(|stop| match stop {
            Stop::Failed(reason, message) => Observation::Failed { reason, message },
            Stop::Unreachable(message) => Observation::Unreachable { message },
        });
        Report { result, changes: self.changes.into_inner() }
    }
}

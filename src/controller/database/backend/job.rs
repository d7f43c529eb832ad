//! What provisioning and dropping one database share.

use std::sync::Arc;

use parking_lot::Mutex;

use super::pool::{Connection, Pool};
use super::stop::Stop;
use super::{Change, ChangeKind, Job, PostgresBackend, Report};
use crate::controller::database::binding::{Database, Instance, Observation};
use crate::controller::database::provision::Found;

/// Carries out one [`Job`].
pub(super) struct Worker<'a> {
    pub(super) backend: &'a PostgresBackend,
    pub(super) database: &'a Database,
    pub(super) instance: &'a Instance,
    pub(super) extensions: &'a [String],
    pool: Arc<Pool>,
    changes: Mutex<Vec<Change>>,
}

impl<'a> Worker<'a> {
    pub(super) fn new(backend: &'a PostgresBackend, job: &'a Job) -> Self {
        let Job { database, instance, extensions } = job;
        Self {
            backend,
            database,
            instance,
            extensions,
            pool: backend.pool(instance),
            changes: Mutex::default(),
        }
    }

    pub(super) fn uid(&self) -> &str {
        &self.database.metadata.uid
    }

    /// Waits for a connection, and finds out what the server has under the database's names. The server must be the one that the
    /// Instance has recorded, or that an administrator has confirmed.
    pub(super) async fn inspect(&self) -> Result<(Connection<'_>, Found), Stop> {
        let connection = self.pool.connection(self.instance, self.database.tenant_namespace()).await;
        let mut connection = connection.map_err(Stop::Unreachable)?;
        let Database { database, login_role, .. } = self.database;
        let found = connection.administrator().await?.inspect(database, login_role, self.uid()).await?;
        let recorded = self.instance.status.system_identifier.as_deref().unwrap_or_default();
        let is_same = recorded.is_empty() || found.server.is_empty() || recorded == found.server;
        if is_same || self.instance.confirmed_server.as_ref() == Some(&found.server) {
            return Ok((connection, found));
        }
        Err(Stop::Unreachable("another server answers at the endpoint".to_owned()))
    }

    /// Fails if another process may be the leader by now.
    pub(super) fn check_leadership(&self) -> Result<(), Stop> {
        if self.backend.fence.is_open() {
            return Ok(());
        }
        Err(Stop::Unreachable("this controller does not lead any more".to_owned()))
    }

    /// Notes a change on the server. `what` is a sentence without the place.
    pub(super) fn changed(&self, kind: ChangeKind, what: String) {
        let message = format!("{what} on PostgreSQLInstance {:?}.", self.instance.metadata.name);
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

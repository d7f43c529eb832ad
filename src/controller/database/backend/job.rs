//! One piece of work on one database: what making, proving and dropping it share.

use super::Servers;
use super::connections::{Connections, Turn};
use super::stop::Stop;
use crate::controller::database::binding::{Act, Database, Instance, Observation, Resource, tenant_key};
use crate::controller::database::provision::Found;
use crate::controller::database::reconcile::Shared;

impl Servers {
    /// Makes and proves a database, or drops it. What came of it is known from then on, and its Tenant is told the news.
    pub(crate) async fn work(
        &self,
        shared: &Shared,
        act: Act,
        database: &Database,
        instance: &Instance,
        extensions: &[String],
    ) {
        let connections = self.memory().server(&database.instance).connections.clone();
        let job = Job { servers: self, connections: &connections, database, instance, extensions };
        let outcome = match act {
            Act::Drop if database.is_import() => job.leave_import().await,
            Act::Drop => job.leave().await,
            _ if database.is_import() => job.import().await,
            _ => job.ensure().await,
        };
        let observation = outcome.unwrap_or_else(|stop| match stop {
            Stop::Failed(reason, message) => Observation::Failed { reason, message },
            // Its server is at fault, and is looked at next.
            Stop::Away(message) => {
                self.memory().server(&database.instance).next = None;
                shared.wake(Resource::Instance.key(&database.instance));
                Observation::Unreachable { message }
            }
        });
        // A Database that is gone meanwhile was forgotten.
        if let Some(seen) = self.memory().databases.get_mut(&database.metadata.uid)
            && seen.learn(database, extensions, observation)
            && let Some(tenant) = &database.tenant_ref
        {
            shared.wake(tenant_key(tenant));
        }
    }
}

/// One database on one server.
pub(super) struct Job<'a> {
    pub(super) servers: &'a Servers,
    connections: &'a Connections,
    pub(super) database: &'a Database,
    pub(super) instance: &'a Instance,
    pub(super) extensions: &'a [String],
}

impl Job<'_> {
    pub(super) fn uid(&self) -> &str {
        &self.database.metadata.uid
    }

    /// Waits for a turn on the server, and looks for the database. The server must still be usable by then, and be the one that
    /// the Instance has on record or that an administrator has confirmed.
    pub(super) async fn look(&self) -> Result<(Turn<'_>, Found), Stop> {
        let access = || self.servers.memory().server(&self.database.instance).access_to(self.instance);
        let mut turn = self.connections.turn(|| access().map_err(Stop::Away)).await?;
        let Database { database, login_role, .. } = self.database;
        let found = turn.administrator().await?.inspect(database, login_role, self.uid()).await?;
        let recorded = self.instance.status.system_identifier.as_deref().unwrap_or_default();
        let is_same = recorded.is_empty() || found.server.is_empty() || recorded == found.server;
        if is_same || self.instance.confirmed_server.as_ref() == Some(&found.server) {
            return Ok((turn, found));
        }
        Err(Stop::Away("another server answers at the endpoint".to_owned()))
    }

    /// Refuses to go on where another process may lead by now.
    pub(super) fn may_write(&self) -> Result<(), Stop> {
        if self.servers.fence.is_open() {
            return Ok(());
        }
        Err(Stop::Away("this controller does not lead any more".to_owned()))
    }
}

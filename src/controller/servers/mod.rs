//! Works on PostgreSQL servers: looks at them, makes, proves and drops databases, and delivers their credentials. What to do is
//! decided in [`provision`](crate::provision); SQL and connections are in [`postgres`](crate::postgres).
//!
//! A server that is slow or dead holds up only the databases on it: whoever waits for it waits in its own queue, which ends as
//! soon as one try has failed.

mod access;
mod connections;
mod deliver;
mod job;
mod leave;
mod look;
mod memory;
mod provision;
mod stop;

use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use kube::Client;

use super::binding::{Observe, Wakes};
use crate::binding::{
    Database, Delivery, Instance, InstanceObservation, ObjectKey, Observation, Resource, Tenant, tenant_key,
};
use crate::cluster::fence::Fence;
use crate::credentials::Store;
use connections::Connections;
use memory::{Asked, DatabaseSeen, Memory, Server};

/// When a server that can be used is looked at again.
const LOOK: Duration = Duration::from_mins(1);
/// When something that failed is tried again: soon after the first time, then later and later, up to this.
const RETRY: Duration = Duration::from_secs(8);
const FIRST_RETRY: Duration = Duration::from_millis(500);
/// When a login is proved again, at most; spread over the last third of it.
const PROOF: Duration = Duration::from_mins(45);

/// The servers of all Instances.
pub struct Servers {
    client: Client,
    /// The controller's own namespace, where the administrators' Secrets are.
    namespace: String,
    /// Closed for a leader that has lost its Lease.
    fence: Fence,
    store: Store,
    wakes: OnceLock<Wakes>,
    memory: Mutex<Memory>,
    /// Set once the API server was seen to hold this controller to the Secrets that are its own.
    is_guarded: OnceLock<()>,
}

impl Servers {
    /// Knows nothing yet.
    pub fn new(client: Client, namespace: &str, fence: Fence, store: Store) -> Self {
        Self {
            store,
            client,
            namespace: namespace.to_owned(),
            fence,
            wakes: OnceLock::new(),
            memory: Mutex::default(),
            is_guarded: OnceLock::new(),
        }
    }

    fn memory(&self) -> MutexGuard<'_, Memory> {
        self.memory.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn server(&self, instance: &str) -> Arc<Server> {
        let make = || Arc::new(Server { connections: Connections::new(), seen: Mutex::default() });
        self.memory().servers.entry(instance.to_owned()).or_insert_with(make).clone()
    }

    /// Takes what it wakes passes with when a server has news. Called once, before anything else.
    pub(super) fn begin(&self, wakes: Wakes) {
        let _ = self.wakes.set(wakes);
    }

    fn wake(&self, key: ObjectKey) {
        if let Some(wakes) = self.wakes.get() {
            wakes.wake(key);
        }
    }

    /// What was last seen of a database, for the pass over its Tenant.
    pub(super) fn last_seen(&self, database: &Database) -> Observation {
        let server = self.server(&database.instance);
        let mut memory = self.memory();
        let seen = memory.databases.entry(database.metadata.name.clone());
        let seen = seen.or_insert_with(|| DatabaseSeen::new(database));
        if seen.uid != database.metadata.uid {
            *seen = DatabaseSeen::new(database);
        }
        seen.tenant.clone_from(&database.tenant_ref);
        // What was dropped needs no server any more.
        if let (Some(message), false) =
            (server.lock().fault(), matches!(seen.observation, Observation::Dropped { .. }))
        {
            return Observation::Away { message: message.to_owned() };
        }
        seen.observation.clone()
    }

    /// What is known of a Tenant's Secret.
    pub(super) fn delivery(&self, tenant: &Tenant, database: &Database) -> Delivery {
        let access = self.server(&database.instance).lock().access.clone();
        let memory = self.memory();
        let seen = memory.databases.get(&database.metadata.name);
        let seen = seen.filter(|seen| seen.uid == database.metadata.uid);
        match seen.and_then(|seen| seen.delivered.as_ref()) {
            Some(delivered) if delivered.is_for(tenant, access.as_ref()) => delivered.outcome.clone(),
            _ => Delivery::Due,
        }
    }

    /// Somebody may have changed the Secret of the Tenant with this UID, which is woken. Without a UID: that of any Tenant.
    pub(super) fn doubt_delivery(&self, tenant_uid: Option<&str>) {
        for seen in self.memory().databases.values_mut() {
            if let Some(tenant) = &seen.tenant
                && tenant_uid.is_none_or(|uid| uid == tenant.uid)
            {
                self.wake(tenant_key(tenant));
                seen.doubt_delivery();
            }
        }
    }

    /// When an object is to be looked at again though nothing has changed.
    pub(super) fn next_look(&self, (resource, (_, name)): &ObjectKey) -> Option<Instant> {
        match resource {
            Resource::Instance => self.memory().servers.get(name)?.lock().next,
            Resource::Database => self.memory().databases.get(name)?.next,
            Resource::Tenant | Resource::Lease => None,
        }
    }

    /// An object is gone.
    pub(super) fn forget(&self, (resource, (_, name)): &ObjectKey) {
        match resource {
            Resource::Instance => drop(self.memory().servers.remove(name)),
            Resource::Database => drop(self.memory().databases.remove(name)),
            Resource::Tenant | Resource::Lease => {}
        }
    }
}

impl Observe for Servers {
    fn database(&self, database: &Database, extensions: &[String]) -> Observation {
        let last = self.last_seen(database);
        let server = self.server(&database.instance);
        let server = server.lock();
        if server.fault().is_some() || server.access.is_none() {
            return last;
        }
        drop(server);
        let asked = Asked::of(database, extensions);
        self.memory()
            .databases
            .get(&database.metadata.name)
            .map_or(Observation::Due, |seen| seen.answer(&asked))
    }

    fn instance(&self, instance: &Instance) -> InstanceObservation {
        self.server(&instance.metadata.name).lock().observation(instance)
    }

    fn servers(&self) -> Option<&Servers> {
        Some(self)
    }
}

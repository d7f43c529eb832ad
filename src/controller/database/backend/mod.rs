//! Works on PostgreSQL servers: looks at them, makes, proves and drops databases, and delivers their credentials. What to do is
//! decided in [`provision`](crate::controller::database::provision); SQL and connections are in [`postgres`](crate::controller::database::postgres).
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

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use kube::Client;
use tokio::sync::OnceCell;

use super::reconcile::{Observe, Shared};
use crate::cluster::fence::Fence;
use crate::controller::database::binding::{
    Database, Delivery, Graph, Instance, InstanceObservation, Object, Observation, Tenant, tenant_key,
};
use crate::controller::database::credentials::CredentialStore;
use memory::Memory;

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
    store: CredentialStore,
    /// Whoever needs the graph too locks that first.
    memory: Mutex<Memory>,
    /// Set once the API server was seen to hold this controller to the Secrets that are its own.
    guarded: OnceCell<()>,
}

impl Servers {
    /// Knows nothing yet.
    pub fn new(client: Client, namespace: &str, fence: Fence, store: CredentialStore) -> Self {
        Self {
            store,
            client,
            namespace: namespace.to_owned(),
            fence,
            memory: Mutex::default(),
            guarded: OnceCell::new(),
        }
    }

    fn memory(&self) -> MutexGuard<'_, Memory> {
        self.memory.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// What was last seen of a database, for the pass over its Tenant.
    pub(super) fn last_seen(&self, database: &Database) -> Observation {
        let mut memory = self.memory();
        let last = memory.database(database).observation().clone();
        match memory.server(&database.instance).fault() {
            // What was dropped needs no server any more.
            Some(fault) if !matches!(last, Observation::Dropped { .. }) => {
                Observation::Unreachable { message: fault.to_owned() }
            }
            _ => last,
        }
    }

    /// What is known of a Tenant's Secret.
    pub(super) fn delivery(&self, tenant: &Tenant, database: &Database) -> Delivery {
        let mut memory = self.memory();
        let access = memory.server(&database.instance).access.clone();
        match &memory.database(database).delivered {
            Some(delivered) if delivered.is_for(tenant, access.as_ref()) => delivered.outcome.clone(),
            _ => Delivery::Due,
        }
    }

    /// Somebody may have changed the Secret of the Tenant with this UID, which is woken. Without a UID: that of any Tenant.
    pub(super) fn doubt_delivery(&self, shared: &Shared, tenant_uid: Option<&str>) {
        for database in shared.graph().databases() {
            if let Some(tenant) = &database.tenant_ref
                && tenant_uid.is_none_or(|uid| uid == tenant.uid)
            {
                self.memory().database(database).doubt_delivery();
                shared.wake(tenant_key(tenant));
            }
        }
    }

    /// When an object is to be looked at again though nothing has changed.
    pub(super) fn next_look(&self, object: &Object) -> Option<Instant> {
        match object {
            Object::Instance(instance) => self.memory().server(&instance.metadata.name).next,
            Object::Database(database) => self.memory().database(database).next,
            Object::Tenant(_) | Object::Lease(_) => None,
        }
    }

    /// The object with this UID is not in the graph any more.
    pub(super) fn forget(&self, graph: &Graph, uid: &str) {
        let mut memory = self.memory();
        memory.databases.remove(uid);
        memory.servers.retain(|name, _| graph.instance(name).is_some());
    }
}

impl Observe for Servers {
    fn database(&self, database: &Database, extensions: &[String]) -> Observation {
        let mut memory = self.memory();
        if memory.server(&database.instance).is_usable()
            && memory.database(database).is_due(database, extensions)
        {
            return Observation::Due;
        }
        drop(memory);
        self.last_seen(database)
    }

    fn instance(&self, instance: &Instance) -> InstanceObservation {
        self.memory().server(&instance.metadata.name).observation(instance)
    }

    fn servers(&self) -> Option<&Servers> {
        Some(self)
    }
}

//! Copies what an [`Act`](crate::controller::database::binding::Act) needs out of the store. The store is not locked during a
//! backend call, and the call must see the objects from which it was planned.

use super::Store;
use crate::controller::database::backend::Job;
use crate::controller::database::binding::{GrantFacts, Object, Observation, WantedSecret};
use crate::controller::database::duties::{Namesake, Scope};
use crate::controller::database::objects::{Database, Instance, Tenant};

/// The reconciled object, and what belongs to it. `job` is `None` while the Database or its Instance is missing.
#[derive(Debug)]
#[expect(clippy::large_enum_variant, reason = "a decision holds it in a box")]
pub(crate) enum Snapshot {
    Instance(Instance),
    Database {
        job: Option<Job>,
        grant_facts: GrantFacts,
        scope: Scope,
        namesakes: Vec<Namesake>,
        /// See [`Schedule`](super::schedule::Schedule).
        epoch: u64,
    },
    Tenant {
        tenant: Tenant,
        job: Option<Job>,
        wanted: Option<WantedSecret>,
        /// Whether this process has logged in with the database's credential.
        is_verified: bool,
        /// See [`Store::delivery_epoch`].
        epoch: u64,
    },
}

impl Store {
    /// Copies what a backend call for `object` needs, so that the call can run without the store's lock.
    ///
    /// `scope` limits what a call for a Database may do. The `epoch` counters show afterwards whether the result became
    /// stale during the call. Returns `None` for a Lease, which needs no backend call.
    pub(super) fn snapshot(&self, object: &Object, scope: Scope) -> Option<Snapshot> {
        Some(match object {
            Object::Instance(instance) => Snapshot::Instance(Instance::clone(instance)),
            Object::Database(database) => Snapshot::Database {
                job: self.job(database),
                grant_facts: self.graph.grant_facts(database),
                scope,
                namesakes: self.namesakes_of_import(database),
                epoch: self.check_epoch(database),
            },
            Object::Tenant(tenant) => {
                let database = self.graph.database_of(tenant);
                Snapshot::Tenant {
                    tenant: Tenant::clone(tenant),
                    job: database.and_then(|database| self.job(database)),
                    wanted: self.graph.wanted_secret(tenant),
                    is_verified: database.is_some_and(|database| self.is_verified_for(tenant, database)),
                    epoch: database.map_or(0, |database| self.delivery_epoch(database)),
                }
            }
            Object::Lease(_) => return None,
        })
    }

    /// For a new import, lists the other Databases that may refer to the same PostgreSQL database, judging by their names.
    /// A stale cache cannot cause data loss here, because a drop repeats the search on the API server.
    fn namesakes_of_import(&self, own: &Database) -> Vec<Namesake> {
        if !own.is_new_import() {
            return Vec::new();
        }
        let namesake = |database: &Database| Namesake {
            database: database.clone(),
            instance: self.graph.instance(&database.instance).cloned(),
            // Only a drop asks whether the other Database is about to be dropped too.
            is_unwanted: false,
            // The other Database's server has not been contacted yet.
            server: None,
        };
        self.graph.databases().filter(|other| own.is_namesake_of(other)).map(namesake).collect()
    }

    /// Whether the last check has verified the database's credentials, so that they may be delivered to `tenant`.
    ///
    /// For a provisioned database's first Secret, that check must have seen the Database's current spec. A check from
    /// before the binding has not recorded the Tenant's name on the server.
    fn is_verified_for(&self, tenant: &Tenant, database: &Database) -> bool {
        let Observation::Verified { generation, .. } = self.last_observation(database) else { return false };
        generation >= database.metadata.generation || tenant.status.binding.is_some() || database.is_import()
    }

    /// Copies the Database, its Instance and its Tenant for a backend call. Returns `None` if the Instance does not exist.
    pub(super) fn job(&self, database: &Database) -> Option<Job> {
        Some(Job {
            instance: self.graph.instance(&database.instance)?.clone(),
            tenant: self.graph.bound_tenant(database).cloned(),
            database: database.clone(),
        })
    }
}

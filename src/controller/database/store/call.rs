//! Copies what an [`Act`] needs out of the store. The store is not locked during a
//! backend call, and the call must see the objects from which it was planned.

use super::Store;
use crate::controller::database::backend::Job;
use crate::controller::database::binding::{Act, GrantFacts, Object, Observation, WantedSecret};
use crate::controller::database::duties::{Namesake, Scope};
use crate::objects::{Database, Instance, Metadata, Tenant};

/// A call of the backend, with its inputs. The `epoch` counters show afterwards whether the result became stale during the call.
#[derive(Debug)]
#[expect(clippy::large_enum_variant, reason = "a decision holds it in a box")]
pub(crate) enum Call {
    Inspect(Instance),
    Fulfil(DatabaseCall),
    CheckSecretName(WantedSecret),
    Deliver {
        tenant: Tenant,
        job: Job,
        /// Whether this process has logged in with the database's credential.
        is_verified: bool,
        /// See [`Store::delivery_epoch`].
        epoch: u64,
    },
    Withdraw(Metadata),
}

/// The inputs for the duties of one Database.
#[derive(Debug)]
pub(crate) struct DatabaseCall {
    pub(crate) job: Job,
    pub(crate) scope: Scope,
    /// The grants from and to the Database.
    pub(crate) grant_facts: GrantFacts,
    /// For an import, the Databases that it may duplicate.
    pub(crate) namesakes: Vec<Namesake>,
    /// See [`Schedule`](super::schedule::Schedule).
    pub(crate) epoch: u64,
}

impl Store {
    /// Copies what `act` needs, so that the call can run without the store's lock. Returns `None` while an object that it
    /// needs is missing, such as the Database's Instance.
    pub(super) fn call(&self, act: Act, object: &Object) -> Option<Call> {
        Some(match (act, object) {
            (Act::Inspect, Object::Instance(instance)) => Call::Inspect(Instance::clone(instance)),
            (Act::Fulfil(scope), Object::Database(database)) => Call::Fulfil(DatabaseCall {
                job: self.job(database)?,
                scope,
                grant_facts: self.graph.grant_facts(database),
                namesakes: self.namesakes_of_import(database),
                epoch: self.check_epoch(database),
            }),
            (Act::CheckSecretName, Object::Tenant(tenant)) => {
                Call::CheckSecretName(self.graph.wanted_secret(tenant)?)
            }
            (Act::Deliver, Object::Tenant(tenant)) => {
                let database = self.graph.database_of(tenant)?;
                Call::Deliver {
                    tenant: Tenant::clone(tenant),
                    job: self.job(database)?,
                    is_verified: self.is_verified_for(tenant, database),
                    epoch: self.delivery_epoch(database),
                }
            }
            (Act::Withdraw, Object::Tenant(tenant)) => Call::Withdraw(tenant.metadata.clone()),
            _ => return None,
        })
    }

    /// For an import, lists the other Databases that may refer to the same PostgreSQL database, judging by their names.
    /// A stale cache cannot cause data loss here, because a drop repeats the search on the API server.
    fn namesakes_of_import(&self, own: &Database) -> Vec<Namesake> {
        if !own.is_import() {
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
        self.graph.databases().filter(|other| own.yields_to(other)).map(namesake).collect()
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

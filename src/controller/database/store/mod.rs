//! All that the controller knows of each object: its newest version, what the backend last found, and its backoff.
//!
//! The store does no I/O. A method that changes it returns the objects to enqueue. Losing the store only causes new inspections.

mod database;
mod server;
#[cfg(test)]
mod tests;

use std::collections::{BTreeSet, HashMap};
use std::time::{Duration, Instant};

use self::database::DatabaseState;
use self::server::ServerState;
use super::backend::Job;
use super::binding::{
    Act, Context, Database, Delivery, Graph, Instance, Metadata, Object, ObjectKey, Resource, Step, StepName,
    Tenant, Write, plan_database, plan_instance, plan_tenant,
};
use crate::cluster::request::FailureClass;
use crate::controller::runtime::engine::Next;
use crate::controller::runtime::retry;
use crate::process::clock;

/// The longest pause before an action that failed is tried again.
const RETRY: Duration = Duration::from_secs(8);

/// The objects whose plans may have changed.
pub(super) type Affected = BTreeSet<ObjectKey>;

/// What a reconcile does next: a planner's [`Step`], with the inputs of its action or the time to requeue.
#[derive(Debug)]
pub(super) enum Plan {
    /// Write an object.
    Write(Box<Write>),
    /// Find out whether the CRDs are being deleted.
    ReadCrds,
    /// Run an action on the backend.
    Run(Box<BackendCall>),
    /// Try again after a backoff.
    Wait,
    /// Nothing is left to do.
    Done(Next),
}

/// A call of the backend, with copies of the objects that it needs.
#[derive(Debug)]
#[expect(clippy::large_enum_variant, reason = "a plan holds it in a box")]
pub(super) enum BackendCall {
    Inspect(Instance),
    Provision(Job),
    Drop(Job),
    Deliver {
        tenant: Tenant,
        job: Job,
        /// Whether this process has logged in with the database's credential.
        is_verified: bool,
        /// How often the delivery had been invalidated when it was planned.
        epoch: u64,
    },
    Withdraw(Metadata),
}

/// The backoff of an object whose last reconcile could not finish.
#[derive(Clone, Copy)]
struct Backoff {
    /// The number of consecutive reconciles that could not finish.
    failures: u32,
    /// The write that failed. It is not sent before `until`, whatever enqueues the object.
    failed_write: Option<StepName>,
    until: Instant,
}

pub(super) struct Store {
    graph: Graph,
    /// By the name of the Instance.
    servers: HashMap<String, ServerState>,
    /// By the UID of the Database.
    databases: HashMap<String, DatabaseState>,
    backoffs: HashMap<ObjectKey, Backoff>,
    /// The kinds whose first list is not complete. Until then, an object that is not in the graph may exist.
    unlisted: BTreeSet<Resource>,
    inspect_interval: Duration,
}

impl Store {
    pub(super) fn new(inspect_interval: Duration) -> Self {
        Self {
            graph: Graph::default(),
            servers: HashMap::new(),
            databases: HashMap::new(),
            backoffs: HashMap::new(),
            unlisted: [Resource::Instance, Resource::Database, Resource::Tenant, Resource::Lease].into(),
            inspect_interval,
        }
    }

    pub(super) const fn graph(&self) -> &Graph {
        &self.graph
    }

    /// Stores a version of an object, unless a newer one is known.
    pub(super) fn apply(&mut self, object: Object) -> Affected {
        self.graph.put(object)
    }

    /// Forgets the object with this UID.
    pub(super) fn remove(&mut self, key: &ObjectKey, uid: &str) -> Affected {
        let mut affected = self.graph.remove(key, uid);
        self.databases.remove(uid);
        self.servers.retain(|name, _| self.graph.instance(name).is_some());
        affected.insert(key.clone());
        affected
    }

    /// A list of this kind is complete.
    pub(super) fn listed(&mut self, resource: Resource) -> Affected {
        if self.unlisted.remove(&resource) && self.has_synced() { self.graph.keys() } else { Affected::new() }
    }

    pub(super) fn has_synced(&self) -> bool {
        self.unlisted.is_empty()
    }

    /// The next step for an object. `delivery` is the result of a delivery in the same reconcile.
    pub(super) fn plan(
        &self,
        key: &ObjectKey,
        context: &mut Context,
        delivery: Option<&Delivery>,
        now: Instant,
    ) -> Plan {
        let (graph, time) = (&self.graph, clock::now());
        let Some(object) = graph.get(key) else { return Plan::Done(Next::Change) };
        let (step, next_check) = match object {
            Object::Tenant(tenant) => {
                (context.observation, context.delivery) = match graph.database_of(tenant) {
                    Some(database) => (
                        self.last_observation(database),
                        self.unless_untrusted(
                            delivery.cloned().unwrap_or_else(|| self.last_delivery(tenant, database)),
                            database,
                        ),
                    ),
                    None => Default::default(),
                };
                // What blocks a delivery may be a Secret that no watch shows.
                let retry = matches!(delivery, Some(Delivery::Failed { .. })).then_some(now + RETRY);
                (plan_tenant(tenant, graph, context, time), retry)
            }
            Object::Database(database) => {
                context.observation = self.observation(database, now);
                let state = self.databases.get(&database.metadata.uid);
                (plan_database(database, graph, context, time), state.and_then(|state| state.next_check))
            }
            Object::Instance(instance) => {
                let step =
                    plan_instance(instance, graph, &self.inspection(instance, now), context.crds, time);
                (step, self.servers.get(&instance.metadata.name).and_then(|server| server.next_check))
            }
            Object::Lease(_) => (Step::Idle, None),
        };
        match step {
            Step::Write(write) => Plan::Write(write),
            Step::Act(Act::ReadCrds) => Plan::ReadCrds,
            Step::Act(act) => self.action(act, object).map_or(Plan::Wait, |action| Plan::Run(action.into())),
            Step::Wait => Plan::Wait,
            // The planner has skipped an overdue check: the database is released, or its server is down.
            Step::Idle => Plan::Done(match next_check {
                Some(at) if at > now => Next::After(at - now),
                _ => Next::Change,
            }),
        }
    }

    fn action(&self, act: Act, object: &Object) -> Option<BackendCall> {
        Some(match (act, object) {
            (Act::Inspect, Object::Instance(instance)) => BackendCall::Inspect(Instance::clone(instance)),
            (Act::Provision, Object::Database(database)) => BackendCall::Provision(self.job(database)?),
            (Act::Drop, Object::Database(database)) => BackendCall::Drop(self.job(database)?),
            (Act::Deliver, Object::Tenant(tenant)) => self.delivery_action(tenant)?,
            (Act::Withdraw, Object::Tenant(tenant)) => BackendCall::Withdraw(tenant.metadata.clone()),
            _ => return None,
        })
    }

    fn job(&self, database: &Database) -> Option<Job> {
        Some(Job {
            instance: self.graph.instance(&database.instance)?.clone(),
            tenant: self.graph.bound_tenant(database).cloned(),
            database: database.clone(),
        })
    }

    /// A reconcile could not finish: the pause before the next one doubles.
    pub(super) fn back_off(&mut self, key: &ObjectKey, failed_write: Option<StepName>, now: Instant) {
        let failures = self.failures(key).saturating_add(1);
        let until = now + retry::pause(FailureClass::Server, failures, &key.1.name).unwrap_or(RETRY);
        self.backoffs.insert(key.clone(), Backoff { failures, failed_write, until });
    }

    pub(super) fn reset_backoff(&mut self, key: &ObjectKey) {
        self.backoffs.remove(key);
    }

    /// How many reconciles in a row could not finish.
    pub(super) fn failures(&self, key: &ObjectKey) -> u32 {
        self.backoffs.get(key).map_or(0, |backoff| backoff.failures)
    }

    /// What is left of the backoff, if one is running.
    pub(super) fn retry_after(&self, key: &ObjectKey, now: Instant) -> Option<Duration> {
        self.backoffs.get(key)?.until.checked_duration_since(now)
    }

    /// The write that must not be sent before its backoff ends.
    pub(super) fn failed_write(&self, key: &ObjectKey, now: Instant) -> Option<StepName> {
        self.backoffs.get(key).filter(|backoff| backoff.until > now)?.failed_write
    }
}

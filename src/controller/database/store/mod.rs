//! The controller's in-memory cache. For each object it holds the newest version, the backend's last results and the retry
//! backoff.
//!
//! The store does no I/O. Methods that change it return the objects to enqueue. Nothing is persisted: after a restart, the
//! controller inspects the servers again.

mod database;
mod request;
mod server;
#[cfg(test)]
mod tests;

use std::collections::{BTreeSet, HashMap};
use std::time::{Duration, Instant};

use self::database::DatabaseState;
use self::server::ServerState;
use super::backend::Job;
use super::binding::{
    Act, Context, Crds, Delivery, Graph, InstanceObservation, Object, SecretName, Sharing, Step, StepName,
    WantedSecret, Write, plan_duties, plan_instance, plan_tenant,
};
use super::duties::Scope;
use super::objects::{Database, Instance, Metadata, ObjectKey, Resource, Tenant};
use crate::cluster::request::FailureClass;
use crate::controller::runtime::engine::Next;
use crate::controller::runtime::retry;
use crate::process::clock;

/// The maximum delay before a failed backend call is retried.
const RETRY: Duration = Duration::from_secs(8);

/// The objects to enqueue after a change to the store.
pub(super) type Affected = BTreeSet<ObjectKey>;

/// What a reconcile does next. It is built from the [`Step`] that the planner chose, and adds what is needed to run that
/// step, such as the arguments of a backend call.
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

/// A call to the backend, with copies of the objects that it needs.
#[derive(Debug)]
#[expect(clippy::large_enum_variant, reason = "a plan holds it in a box")]
pub(super) enum BackendCall {
    Inspect(Instance),
    Fulfil(Job, Sharing, Scope),
    Deliver {
        tenant: Tenant,
        job: Job,
        /// Whether this process has logged in with the database's credential.
        is_verified: bool,
        /// A counter that increases whenever the Tenant's Secret may have changed (`DatabaseState::epoch`). This is its
        /// value before the call. If it increases during the call, the call's result is not cached.
        epoch: u64,
    },
    CheckSecretName(WantedSecret),
    Withdraw(Metadata),
}

/// The backoff of an object whose last reconcile could not finish.
#[derive(Clone, Copy)]
struct Backoff {
    /// The number of consecutive reconciles that could not finish.
    failures: u32,
    /// The write that failed. It is not retried before `until`, even if the object is enqueued earlier.
    failed_write: Option<StepName>,
    until: Instant,
}

pub(super) struct Store {
    graph: Graph,
    /// The last inspection of each server, keyed by Instance name.
    servers: HashMap<String, ServerState>,
    /// The last check of each database, keyed by Database UID.
    databases: HashMap<String, DatabaseState>,
    backoffs: HashMap<ObjectKey, Backoff>,
    /// The kinds whose initial list has not finished. `graph` may be missing objects of these kinds.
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

    /// Adds or updates an object, unless the store already has a newer version.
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

    /// Records that `resource` has been listed. When this completes the initial sync, returns all objects to enqueue.
    pub(super) fn listed(&mut self, resource: Resource) -> Affected {
        if self.unlisted.remove(&resource) && self.has_synced() { self.graph.keys() } else { Affected::new() }
    }

    pub(super) fn has_synced(&self) -> bool {
        self.unlisted.is_empty()
    }

    /// Plans the next step for an object. `delivery` is set if this reconcile has already tried to write the Tenant's
    /// Secret.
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
                context.grants = graph.database_of(tenant).and_then(|database| self.last_grants(database));
                // If writing the Tenant's Secret failed, retry on a timer. The cause may be an unrelated Secret with the
                // same name. The controller does not watch that Secret, so its deletion would trigger no reconcile.
                let has_failed = matches!(
                    delivery,
                    Some(Delivery::Failed { .. } | Delivery::Unknown | Delivery::Untested)
                ) || context.secret_name == SecretName::Taken;
                let retry = has_failed.then_some(now + RETRY);
                (plan_tenant(tenant, graph, context, time), retry)
            }
            Object::Database(database) => {
                context.observation = self.observation(database, now);
                let state = self.databases.get(&database.metadata.uid);
                let (step, scope) =
                    plan_duties(database, graph, context, self.server_of(database, now), time);
                if let Step::Act(Act::Provision | Act::Drop) = step {
                    let call = self
                        .job(database)
                        .map(|job| BackendCall::Fulfil(job, graph.sharing(database), scope));
                    return call.map_or(Plan::Wait, |call| Plan::Run(call.into()));
                }
                (step, state.and_then(|state| state.next_check))
            }
            Object::Instance(instance) => {
                let (inspection, server) =
                    (self.inspection(instance, now), self.servers.get(&instance.metadata.name));
                // The CRDs were read when the deletion began. A routine inspection makes no request for them.
                let is_routine = inspection == InstanceObservation::Due
                    && server.is_some()
                    && instance.reports_deletion()
                    && graph.databases_on(&instance.metadata.name).next().is_some();
                if is_routine && context.crds == Crds::NotRead {
                    context.crds = Crds::Unreadable;
                }
                (
                    plan_instance(instance, graph, &inspection, context.crds, time),
                    server.and_then(|server| server.next_check),
                )
            }
            Object::Lease(_) => (Step::Idle, None),
        };
        match step {
            Step::Write(write) => Plan::Write(write),
            Step::Act(Act::ReadCrds) => Plan::ReadCrds,
            Step::Act(act) => self.action(act, object).map_or(Plan::Wait, |action| Plan::Run(action.into())),
            Step::Wait => Plan::Wait,
            // Requeue for the next check, unless that check is overdue. The planner skipped an overdue check on purpose,
            // because the Tenant was deleted or the server is down. Requeuing for it would cause a busy loop.
            Step::Idle => Plan::Done(match next_check {
                Some(at) if at > now => Next::After(at - now),
                _ => Next::Change,
            }),
        }
    }

    fn action(&self, act: Act, object: &Object) -> Option<BackendCall> {
        Some(match (act, object) {
            (Act::Inspect, Object::Instance(instance)) => BackendCall::Inspect(Instance::clone(instance)),
            (Act::Deliver, Object::Tenant(tenant)) => self.delivery_action(tenant)?,
            (Act::CheckSecretName, Object::Tenant(tenant)) => {
                BackendCall::CheckSecretName(self.graph.wanted_secret(tenant)?)
            }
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

    /// Records a reconcile that could not finish, and doubles the delay before the next one.
    pub(super) fn back_off(&mut self, key: &ObjectKey, failed_write: Option<StepName>, now: Instant) {
        let failures = self.failures(key).saturating_add(1);
        let until = now + retry::pause(FailureClass::Server, failures, &key.1.name).unwrap_or(RETRY);
        self.backoffs.insert(key.clone(), Backoff { failures, failed_write, until });
    }

    pub(super) fn reset_backoff(&mut self, key: &ObjectKey) {
        self.backoffs.remove(key);
    }

    /// The number of consecutive reconciles of this object that could not finish.
    pub(super) fn failures(&self, key: &ObjectKey) -> u32 {
        self.backoffs.get(key).map_or(0, |backoff| backoff.failures)
    }

    /// The time until the object's backoff ends, or `None` if it is not in backoff.
    pub(super) fn retry_after(&self, key: &ObjectKey, now: Instant) -> Option<Duration> {
        self.backoffs.get(key)?.until.checked_duration_since(now)
    }

    /// Returns the write that failed for this object and must not be retried yet. Returns `None` after the backoff ends.
    pub(super) fn failed_write(&self, key: &ObjectKey, now: Instant) -> Option<StepName> {
        self.backoffs.get(key).filter(|backoff| backoff.until > now)?.failed_write
    }
}

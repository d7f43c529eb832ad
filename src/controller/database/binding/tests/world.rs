//! A *world* describes a test scenario: one Tenant or Database and the objects around it. This module builds a graph from a
//! world and runs the planner on it.

use jiff::Timestamp;

use super::build::{DatabaseExt as _, TenantExt as _, instance, legacy, metadata, tenant};
use crate::controller::database::binding::claims::{ClaimKind, ClaimState, Holder, lease_name};
use crate::controller::database::binding::{
    self, Context, Crds, Delivery, Graph, InstanceObservation, Lease, LoginResult, Object, Observation,
    ReadyEvidence, Step, Tried, Withdrawal,
};
use crate::controller::database::duties::{Duties, Server};
use crate::objects::{Database, Instance, Resource, Tenant};

/// The states of the two Leases that reserve the database name and the role name `orders` on the test Instance.
pub(super) type Claims = [ClaimState; 2];

/// A Database, and the UIDs of extra Tenants for the scenario. Each of these Tenants names the Database in
/// `status.databaseRef`.
#[derive(Clone)]
pub(super) struct Referred {
    pub(super) database: Database,
    pub(super) referrers: Vec<&'static str>,
}

#[derive(Clone)]
pub(super) struct TenantWorld {
    pub(super) tenant: Tenant,
    pub(super) databases: Vec<Referred>,
    pub(super) instance: Option<Instance>,
    pub(super) claims: Claims,
    pub(super) is_terminating: bool,
    pub(super) observation: Observation,
    pub(super) delivery: Delivery,
    /// What was known before the check that led to `observation`.
    pub(super) evidence: ReadyEvidence,
    pub(super) withdrawal: Withdrawal,
    pub(super) tried: Option<Tried>,
}

#[derive(Clone)]
pub(super) struct DatabaseWorld {
    pub(super) seen: Referred,
    pub(super) tenant: Option<Tenant>,
    /// The names of other Databases whose `spec.tenantRef` also has the Tenant UID t1.
    pub(super) siblings: Vec<&'static str>,
    pub(super) instance: Option<Instance>,
    pub(super) claims: Claims,
    /// The names of further Leases that the Database holds.
    pub(super) extra_claims: Vec<&'static str>,
    pub(super) observation: Observation,
}

pub(super) fn held() -> Claims {
    [ClaimState::Held, ClaimState::Held]
}

pub(super) fn free() -> Claims {
    [ClaimState::Free, ClaimState::Free]
}

/// The state of a database or role name that another Database has reserved for its own use.
pub(super) fn rival() -> ClaimState {
    ClaimState::Taken(Holder::Rival("rival".to_owned()))
}

/// A name whose Lease is held by a Database that no longer exists.
pub(super) fn stale() -> ClaimState {
    ClaimState::Stale(metadata(Resource::Lease, "x", "lease-x"))
}

pub(super) fn world(tenant: Tenant, databases: Vec<Referred>) -> TenantWorld {
    TenantWorld {
        tenant,
        databases,
        instance: Some(instance()),
        claims: free(),
        is_terminating: false,
        observation: Observation::NotObserved,
        delivery: Delivery::NotYet,
        evidence: ReadyEvidence::default(),
        withdrawal: Withdrawal::Done,
        tried: None,
    }
}

pub(super) fn plan_tenant(world: &TenantWorld, now: Timestamp) -> Step {
    let TenantWorld {
        tenant,
        databases,
        instance,
        claims,
        is_terminating,
        observation,
        delivery,
        evidence,
        withdrawal,
        tried,
    } = world.clone();
    let mut graph = graph_of(instance, Some(tenant.clone()), databases);
    let own = graph.database_of(&tenant).cloned();
    put_claims(&mut graph, claims, own.as_ref());
    let context = Context {
        observation,
        delivery,
        withdrawal,
        crds: Crds::Installed,
        is_terminating,
        tried,
        ..Context::default()
    };
    binding::tenant::plan(&tenant, &graph, &context, &after_check(evidence, &context.observation), now)
}

/// The evidence after a check. As in the store, a check without an answer about the login leaves the earlier answer.
pub(super) fn after_check(before: ReadyEvidence, observation: &Observation) -> ReadyEvidence {
    ReadyEvidence { login: LoginResult::of(observation).or(before.login), ..before }
}

/// Calls the planner as the store does when the Instance has changed.
pub(super) fn plan_instance(
    instance: &Instance,
    graph: &Graph,
    observation: &InstanceObservation,
    crds: Crds,
    now: Timestamp,
) -> Step {
    binding::instance::plan(instance, graph, observation, crds, false, now)
}

pub(super) fn plan_database(world: &DatabaseWorld, now: Timestamp) -> Step {
    let DatabaseWorld { seen, tenant, siblings, instance, claims, extra_claims, observation } = world.clone();
    let database = seen.database.clone();
    let mut graph = graph_of(instance, tenant, vec![seen]);
    put_claims(&mut graph, claims, Some(&database));
    for name in siblings {
        graph.put(Object::Database(other(name, "orders").carrying("t1").into()));
    }
    for name in extra_claims {
        put_lease(&mut graph, name, Some(&database));
    }
    database_step(
        &database,
        &graph,
        &Context { observation, crds: Crds::Installed, ..Context::default() },
        now,
    )
}

/// Calls the planner as the store does, after a check that has left no duty.
pub(super) fn database_step(database: &Database, graph: &Graph, context: &Context, now: Timestamp) -> Step {
    let duties = Duties::default();
    let server = match &context.observation {
        Observation::Due => Server::Due,
        Observation::NotYet => Server::NOT_INSPECTED,
        Observation::Unreachable { message } => Server::Unusable(message),
        _ => Server::Checked(&duties),
    };
    binding::database::plan(database, graph, context, server, None, now)
}

fn graph_of(instance: Option<Instance>, own: Option<Tenant>, databases: Vec<Referred>) -> Graph {
    let mut objects: Vec<_> =
        instance.map(|instance| Object::Instance(instance.into())).into_iter().collect();
    objects.extend(own.map(|tenant| Object::Tenant(tenant.into())));
    for Referred { database, referrers } in databases {
        for uid in referrers {
            let mut referrer = tenant().bound_to(&database.metadata.name, &database.metadata.uid);
            referrer.metadata = metadata(Resource::Tenant, &format!("tenant{uid}"), uid);
            "other".clone_into(&mut referrer.metadata.namespace);
            objects.push(Object::Tenant(referrer.into()));
        }
        objects.push(Object::Database(database.into()));
    }
    let mut graph = Graph::default();
    for object in objects {
        graph.put(object);
    }
    graph
}

/// A Database with UID d5, whose database and role are both named `on_server`.
fn other(name: &str, on_server: &str) -> Database {
    let (database, login_role) = (on_server.to_owned(), on_server.to_owned());
    Database { metadata: metadata(Resource::Database, name, "d5"), database, login_role, ..legacy() }
}

pub(super) fn put_claims(graph: &mut Graph, claims: Claims, own: Option<&Database>) {
    for (kind, state) in [ClaimKind::Database, ClaimKind::Role].into_iter().zip(claims) {
        let holder = match &state {
            ClaimState::Free => continue,
            ClaimState::Held => Some(own.expect("a Database holds the claim").clone()),
            ClaimState::Stale(_) => Some(other("gone", "orders")),
            ClaimState::Taken(Holder::Rival(name)) => Some(other(name, "orders")),
            ClaimState::Taken(Holder::Stranger(name)) => Some(other(name, "goods")),
            ClaimState::Taken(Holder::Nameless) => None,
        };
        put_lease(graph, &lease_name(kind, "i1", "orders"), holder.as_ref());
        if let (ClaimState::Taken(_), Some(holder)) = (state, holder) {
            graph.put(Object::Database(holder.into()));
        }
    }
}

fn put_lease(graph: &mut Graph, name: &str, holder: Option<&Database>) {
    let lease = Lease {
        metadata: metadata(Resource::Lease, name, name),
        holder: holder.map_or_default(|holder| holder.metadata.uid.clone()),
        database: holder.map(|holder| holder.metadata.name.clone()),
    };
    graph.put(Object::Lease(lease.into()));
}

//! The former items of `binding`.

use jiff::Timestamp;

use crate::controller::database::binding::{
    self, Context, Crds, Graph, InstanceObservation, LoginResult, Observation, ReadyEvidence, Step,
};
use crate::controller::database::duties::{Duties, Server};
pub use crate::controller::database::objects::{
    Database, Instance, Metadata, ObjectKey, Resource, Target, Tenant, tenant_key,
};

/// The next step for a Tenant, if nothing is known but the last results in `context`.
#[deprecated(note = "the controller also plans with what earlier checks have found")]
pub fn plan_tenant(tenant: &Tenant, graph: &Graph, context: &Context, now: Timestamp) -> Step {
    let evidence = ReadyEvidence { login: LoginResult::of(&context.observation), ..ReadyEvidence::default() };
    binding::tenant::plan(tenant, graph, context, &evidence, now)
}

/// The next step for an Instance, in a reconcile that is not a routine inspection.
#[deprecated(note = "the controller also plans with whether the inspection is routine")]
pub fn plan_instance(
    instance: &Instance,
    graph: &Graph,
    observation: &InstanceObservation,
    crds: Crds,
    now: Timestamp,
) -> Step {
    let is_routine = false;
    binding::instance::plan(instance, graph, observation, crds, is_routine, now)
}

/// Plans the next step for a Database, assuming that its last check of the server left no unfinished work (duties).
#[deprecated(note = "the controller also plans with the duties that are left")]
pub fn plan_database(database: &Database, graph: &Graph, context: &Context, now: Timestamp) -> Step {
    let none = Duties::default();
    let server = match &context.observation {
        Observation::Due => Server::Due,
        Observation::NotYet => Server::NOT_INSPECTED,
        Observation::Unreachable { message } | Observation::Failed { message, .. } => {
            Server::Unusable(message)
        }
        _ => Server::Checked(&none),
    };
    binding::database::plan(database, graph, context, server, None, now).0
}

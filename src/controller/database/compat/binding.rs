//! The former items of `binding`.

use jiff::Timestamp;

use crate::controller::database::binding::{Context, Graph, Observation, Step, plan_duties};
use crate::controller::database::duties::{Duties, Server};
pub use crate::controller::database::objects::{
    Database, Instance, Metadata, ObjectKey, Resource, Target, Tenant, tenant_key,
};

/// The next step for a Database, without the duties that its last check has left.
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
    plan_duties(database, graph, context, server, now).0
}

//! The border to the data plane: what is known of servers. Tests of the binding alone put their own answers here.

use crate::controller::Servers;
use crate::controller::database::binding::{Database, Instance, InstanceObservation, Observation};

/// Says what this process has seen of servers itself; a status is never proof.
pub trait Observe: Send + Sync + 'static {
    /// What is known of a database on its server, for the pass that can have it looked at.
    fn database(&self, database: &Database, extensions: &[String]) -> Observation;

    /// What is known of an Instance's server.
    fn instance(&self, instance: &Instance) -> InstanceObservation;

    /// What works on the servers and delivers Secrets, if anything does.
    fn servers(&self) -> Option<&Servers> {
        None
    }
}

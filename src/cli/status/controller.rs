//! Checks that a controller is running. Without one, a status says only what was true when it stopped.

use jiff::SignedDuration;

use super::events::age;
use crate::api::names::CONTROLLER;
use crate::cli::server::Server;
use crate::cluster::heartbeat::{self, Heartbeat};

/// Long enough for a restart or a change of leader.
const LONGEST_SILENCE: SignedDuration = SignedDuration::from_mins(1);

/// Returns a message if the controller's Lease shows that it has stopped.
pub(crate) fn outage(server: &Server) -> Option<String> {
    let Heartbeat { namespace, renewed, now } = server.wait(heartbeat::read(server.client()))?;
    if now.duration_since(renewed) < LONGEST_SILENCE {
        return None;
    }
    Some(format!(
        "no controller has been active in the namespace {namespace} for {}, so any status may be outdated. Ask a cluster \
         administrator to check the controller: kubectl --namespace {namespace} get deployment {CONTROLLER}",
        age(renewed, now)
    ))
}

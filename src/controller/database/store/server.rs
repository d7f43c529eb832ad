//! Caches the last inspection of each server, and decides which databases must be checked again after a new inspection.

use std::collections::BTreeSet;
use std::time::Instant;

use super::{Affected, RETRY, Store};
use crate::controller::database::backend::{Inspection, Unusable};
use crate::controller::database::binding::{InstanceObservation, Observation, Verification};
use crate::controller::database::objects::{Instance, tenant_key};
use crate::controller::database::ownership;
use crate::controller::database::provision::server_notes;
use crate::controller::database::server::{Endpoint, ServerInfo, setup_notes, twin_name};
use crate::process::clock;

/// The last inspection of a server.
#[derive(Default)]
pub(super) struct ServerState {
    /// The UID and generation of the Instance that was inspected.
    inspected: (String, i64),
    observation: InstanceObservation,
    endpoint: Option<Endpoint>,
    /// Whether the inspection failed because the server's certificate was rejected.
    pub(super) is_certificate_refused: bool,
    /// Whether the last inspection has found a server on which logins can be closed, even if it is not fully usable.
    pub(super) can_end_access: bool,
    /// The server's start time at the last successful inspection, used to detect restarts.
    started_at: Option<String>,
    /// The comments on the roles that Covenant manages. Each holds a Database's UID.
    markers: BTreeSet<String>,
    /// The names of the roles that Covenant manages.
    roles: BTreeSet<String>,
    /// When the next inspection is due. `None` means immediately.
    pub(super) next_check: Option<Instant>,
}

impl ServerState {
    /// The error message of the last inspection, if it failed.
    pub(super) fn error(&self) -> Option<&str> {
        match &self.observation {
            InstanceObservation::Failed { message, .. } => Some(message),
            _ => None,
        }
    }
}

/// Identifies an Instance and its spec.
pub(super) fn version(instance: &Instance) -> (String, i64) {
    (instance.metadata.uid.clone(), instance.metadata.generation)
}

impl Store {
    /// Returns the cached inspection of the Instance's server, or `Due` if it has expired or the Instance has changed since.
    pub(super) fn inspection(&self, instance: &Instance, now: Instant) -> InstanceObservation {
        match self.servers.get(&instance.metadata.name) {
            Some(server)
                if server.inspected == version(instance) && server.next_check.is_some_and(|at| at > now) =>
            {
                server.observation.clone()
            }
            _ => InstanceObservation::Due,
        }
    }

    /// Records the result of checking an Instance's PostgreSQL server, and marks the affected databases as due for a check.
    pub(crate) fn record_inspection(
        &mut self,
        instance: &Instance,
        inspection: Inspection,
        now: Instant,
    ) -> Affected {
        let Inspection { endpoint, result } = inspection;
        let server = self.servers.entry(instance.metadata.name.clone()).or_default();
        let has_moved = endpoint.is_some() && endpoint != server.endpoint;
        let is_certificate_refused = result.as_ref().is_err_and(|unusable| unusable.is_certificate_refused);
        // Recheck all databases when the server has restarted. It may have been restored from a backup, which can bring back
        // old passwords without changing the system identifier.
        let has_restarted = result.as_ref().is_ok_and(|info| {
            server.started_at.replace(info.started_at.clone()).is_some_and(|before| before != info.started_at)
        });
        let can_end_access = result.as_ref().err().is_none_or(Unusable::can_end_access);
        let is_recreated = server.inspected.0 != instance.metadata.uid;
        let has_changed = has_moved
            || is_recreated
            || server.can_end_access != can_end_access
            || has_restarted
            || server.error().is_none() != result.is_ok()
            || server.is_certificate_refused != is_certificate_refused;
        server.is_certificate_refused = is_certificate_refused;
        server.can_end_access = can_end_access;
        let mut dropped_roles = BTreeSet::new();
        if let Ok(info) = &result {
            dropped_roles = std::mem::replace(
                &mut server.roles,
                info.roles.iter().map(|role| role.name.clone()).collect(),
            );
            dropped_roles.retain(|name| !server.roles.contains(name));
        }
        server.inspected = version(instance);
        server.endpoint = endpoint.or(server.endpoint.take());
        server.next_check =
            Some(now + if result.is_ok() { self.inspect_interval } else { RETRY.min(self.inspect_interval) });
        server.observation = match &result {
            Err(Unusable { reason, message, .. }) => {
                InstanceObservation::Failed { reason: *reason, message: message.clone() }
            }
            Ok(info) => {
                let known = self.graph.databases().map(|database| database.metadata.uid.clone()).collect();
                let mut notes = server_notes(info, &known, &server.markers);
                notes.extend(
                    server.endpoint.iter().flat_map(|endpoint| setup_notes(info, endpoint, clock::now())),
                );
                server.markers = ownership::markers(info);
                InstanceObservation::Ready {
                    generation: instance.metadata.generation,
                    version: info.version.clone(),
                    system_identifier: info.server.clone(),
                    extensions: info.extensions.clone(),
                    note: (!notes.is_empty()).then(|| notes.join("; ")),
                }
            }
        };
        let mut affected = Affected::new();
        for database in self.graph.databases_on(&instance.metadata.name) {
            let state = self.databases.entry(database.metadata.uid.clone()).or_default();
            let has_lost_a_role = dropped_roles.contains(&database.login_role)
                || dropped_roles.contains(&twin_name(&database.login_role));
            let differs =
                |info| has_lost_a_role || !is_confirmed(state.observation(), &database.database, info);
            if result.as_ref().is_ok_and(|info| has_changed || differs(info)) {
                state.next_check = None;
                affected.insert(database.metadata.key());
            }
            // The Tenant's Secret contains the endpoint, and its status says whether that is the Instance's.
            if has_moved {
                state.invalidate_delivery();
            }
            // Enqueue the Tenant too, because its status shows whether the server is reachable.
            if has_changed {
                affected.insert(database.metadata.key());
                affected.extend(database.tenant_ref.as_ref().map(tenant_key));
            }
        }
        affected
    }
}

/// Returns false if the database was dropped, replaced or given another owner since Covenant last logged in to it. `info` is
/// the server's current state.
///
/// Returns true if no login has been verified, because a check of the database is then already scheduled.
fn is_confirmed(observation: &Observation, database: &str, info: &ServerInfo) -> bool {
    match observation {
        Observation::Verified { verification: Verification { identity: Some(identity), .. }, .. } => {
            ownership::is_unchanged(identity, database, info)
        }
        _ => true,
    }
}

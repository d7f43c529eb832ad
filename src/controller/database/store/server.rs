//! Caches the last inspection of each server, and decides which databases must be checked again after a new inspection.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use super::routine::Routine;
use super::{Affected, RETRY, Store};
use crate::api::conditions::InstanceReason;
use crate::api::postgresql_tenant::grants::Access;
use crate::controller::database::backend::{Inspection, Unusable};
use crate::controller::database::binding::{InstanceObservation, LoginResult};
use crate::controller::database::objects::{Database, Instance, tenant_key};
use crate::controller::database::ownership;
use crate::controller::database::server::{Endpoint, ServerInfo, group_name, setup_notes, twin_name};
use crate::process::clock;

/// A server *flaps* if it has become unreachable more often than this within [`FLAP_WINDOW`].
const MAX_OUTAGES: usize = 2;
const FLAP_WINDOW: Duration = Duration::from_mins(5);

/// The last inspection of a server.
#[derive(Default)]
pub(super) struct ServerState {
    /// The UID and generation of the Instance that was inspected.
    inspected: (String, i64),
    observation: InstanceObservation,
    endpoint: Option<Endpoint>,
    /// Why the server's certificate was rejected, when an inspection last got to see it.
    pub(super) certificate_error: Option<String>,
    /// Whether the last inspection has found a server on which logins can be closed, even if it is not fully usable.
    pub(super) can_end_access: bool,
    /// The server's start time at the last successful inspection, used to detect restarts.
    started_at: Option<String>,
    /// The comments on the roles that Covenant manages. Each holds a Database's UID.
    markers: BTreeSet<String>,
    /// The names of the roles that Covenant manages.
    roles: BTreeSet<String>,
    /// See [`ServerInfo::access`].
    access: BTreeSet<(String, String)>,
    /// When the outages within [`FLAP_WINDOW`] began.
    outages: Vec<Instant>,
    pub(super) routine: Routine,
    /// When the next inspection is due. `None` means immediately.
    pub(super) next_check: Option<Instant>,
}

impl ServerState {
    /// Counts a failed inspection, and returns the delay until the next. Each outage and each recovery changes the status of
    /// all Tenants, so a server that flaps is left alone for the whole `interval`.
    fn record_failure(&mut self, reason: InstanceReason, interval: Duration, now: Instant) -> Duration {
        if reason == InstanceReason::ServerUnreachable && self.error().is_none() {
            self.outages.retain(|began| now < *began + FLAP_WINDOW);
            self.outages.push(now);
            if self.outages.len() > MAX_OUTAGES {
                return interval;
            }
        }
        RETRY.min(interval)
    }

    /// Returns the names of the databases and groups whose access has changed since the last inspection.
    fn record_access(&mut self, info: &ServerInfo) -> BTreeSet<String> {
        let before = std::mem::replace(&mut self.access, info.access.clone());
        before.symmetric_difference(&self.access).map(|(name, _)| name.clone()).collect()
    }

    fn certificate_error_after(&self, inspection: &Result<ServerInfo, Unusable>) -> Option<String> {
        let unusable = inspection.as_ref().err()?;
        if unusable.is_certificate_refused {
            return Some(unusable.message.clone());
        }
        match unusable.reason {
            InstanceReason::ServerUnreachable | InstanceReason::CredentialNotFound => {
                self.certificate_error.clone()
            }
            _ => None,
        }
    }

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
        let certificate_error = server.certificate_error_after(&result);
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
            || server.certificate_error.is_some() != certificate_error.is_some();
        server.certificate_error = certificate_error;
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
        let (pause, changed_access) = match &result {
            Ok(info) => (self.inspect_interval, server.record_access(info)),
            Err(unusable) => {
                (server.record_failure(unusable.reason, self.inspect_interval, now), BTreeSet::new())
            }
        };
        server.next_check = Some(now + pause);
        server.observation = match &result {
            Err(Unusable { reason, message, .. }) => {
                InstanceObservation::Failed { reason: *reason, message: message.clone() }
            }
            Ok(info) => {
                let known = self.graph.databases().map(|database| database.metadata.uid.clone()).collect();
                let mut notes = ownership::server_notes(info, &known, &server.markers);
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
            let shared =
                self.graph.bound_tenant(database).and_then(|tenant| tenant.shared_database(database));
            let has_other_access = shared.is_some_and(|name| changed_access.contains(name))
                || (state.has_grants() && is_named(database, &changed_access));
            state.must_repeat |= has_other_access && state.is_being_checked;
            let is_replaced = result
                .as_ref()
                .is_ok_and(|info| !is_confirmed(state.login.as_ref(), &database.database, info));
            // A login to the former database says nothing about this one.
            if is_replaced {
                state.login = None;
            }
            let differs = has_changed || has_other_access || has_lost_a_role || is_replaced;
            if result.as_ref().is_ok_and(|info| differs || lacks_connect_role(database, info)) {
                state.next_check = None;
                affected.insert(database.metadata.key());
            }
            // The Tenant's Secret contains the endpoint, and its status says whether that is the Instance's.
            if has_moved {
                state.secret.invalidate();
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

/// Whether `names` has the database or one of its groups.
fn is_named(database: &Database, names: &BTreeSet<String>) -> bool {
    names.contains(&database.database)
        || Access::ALL.iter().any(|access| names.contains(&group_name(&database.login_role, *access)))
}

/// Whether the Instance's `connectRole` is still to be admitted: the field or the role is new, or the team has revoked it.
fn lacks_connect_role(database: &Database, info: &ServerInfo) -> bool {
    !database.is_import()
        && info.connect_role.as_ref().is_some_and(|(_, role)| role.awaits(&database.database))
}

/// Returns false if the database was dropped, replaced or given another owner since Covenant last logged in to it. `info` is
/// the server's current state.
///
/// Returns true if no login has been verified, because a check of the database is then already scheduled.
fn is_confirmed(login: Option<&LoginResult>, database: &str, info: &ServerInfo) -> bool {
    let Some(LoginResult::Verified(verification)) = login else { return true };
    verification.identity.as_ref().is_none_or(|identity| ownership::is_unchanged(identity, database, info))
}

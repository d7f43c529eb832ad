//! Caches the last inspection of each server, and decides which databases must be checked again after a new inspection.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use super::database::DatabaseState;
use super::routine::Routine;
use super::schedule::Schedule;
use super::silence::Contact;
use super::{Affected, RETRY, Store};
use crate::api::conditions::InstanceReason;
use crate::api::postgresql_tenant::grants::Access;
use crate::controller::database::backend::{Inspection, Unusable};
use crate::controller::database::binding::{InstanceObservation, LoginResult, Observation};
use crate::controller::database::ownership;
use crate::controller::database::server::{Endpoint, ServerInfo, group_name, instance_notes, twin_name};
use crate::objects::{Database, Instance, Tenant, tenant_key};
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
    /// Whether the last inspection has found the server full, with one session left for ending access.
    pub(super) is_full: bool,
    pub(super) contact: Contact,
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
    pub(super) schedule: Schedule,
}

/// How an inspection differs from the one before.
#[derive(Default)]
struct Changes {
    /// Whether the server has another endpoint.
    has_moved: bool,
    /// Whether something has changed that concerns every database on the server.
    affects_all: bool,
    /// The roles that Covenant manages and that are gone.
    dropped_roles: BTreeSet<String>,
    /// The databases and groups whose privileges or members have changed.
    changed_access: BTreeSet<String>,
}

impl ServerState {
    /// Compares a new inspection of the server with the recorded one, to find out which databases must be checked again.
    fn changes_in(&self, instance: &Instance, inspection: &Inspection) -> Changes {
        let Inspection { endpoint, result, is_full } = inspection;
        let has_moved = endpoint.is_some() && *endpoint != self.endpoint;
        let (inspected_uid, _) = &self.inspected;
        let is_recreated = *inspected_uid != instance.metadata.uid;
        let affects_all = has_moved || is_recreated || self.differs_in_usability(result, *is_full);
        // A failed inspection has no roles or privileges to compare.
        let Ok(info) = result else { return Changes { has_moved, affects_all, ..Changes::default() } };

        // Recheck all databases when the server has restarted. It may have been restored from a backup, which can bring back
        // old passwords without changing the system identifier.
        let has_restarted = self.started_at.as_ref().is_some_and(|before| *before != info.started_at);
        let changed_access = self.access.symmetric_difference(&info.access).map(|(name, _)| name.clone());
        Changes {
            has_moved,
            affects_all: affects_all || has_restarted,
            dropped_roles: &self.roles - &role_names(info),
            changed_access: changed_access.collect(),
        }
    }

    /// Whether `result` differs from the last inspection in one of three ways: whether the server is usable, whether access
    /// can be revoked on it, or whether its certificate is trusted.
    fn differs_in_usability(&self, result: &Result<ServerInfo, Unusable>, is_full: bool) -> bool {
        self.error().is_none() != result.is_ok()
            || self.can_end_access != can_end_access(result, is_full)
            || self.certificate_error.is_some() != self.certificate_error_after(result).is_some()
    }

    /// Records what every inspection shows, whether or not it succeeds.
    ///
    /// If the inspection could not determine the endpoint, the last known one is kept.
    fn record_connection(&mut self, instance: &Instance, inspection: &Inspection) {
        self.inspected = version(instance);
        if inspection.endpoint.is_some() {
            self.endpoint.clone_from(&inspection.endpoint);
        }
        self.certificate_error = self.certificate_error_after(&inspection.result);
        self.can_end_access = can_end_access(&inspection.result, inspection.is_full);
        self.is_full = inspection.is_full;
    }

    /// Removes the roles of imported databases from `self.markers`, so that the Instance's status does not report them as
    /// left over. The marker (comment) of such a role can still name the deleted Database that once created it.
    fn forget_imported_roles<'a>(
        &mut self,
        info: &ServerInfo,
        databases: impl Iterator<Item = &'a Database>,
    ) {
        let is_imported_here = |database: &&Database| {
            let identity = database.status.identity.as_ref();
            database.is_import() && identity.is_some_and(|identity| identity.system_identifier == info.server)
        };
        let imported: BTreeSet<_> =
            databases.filter(is_imported_here).map(|import| import.login_role.as_str()).collect();
        let in_use = ownership::markers_of(info, &imported);
        self.markers.retain(|marker| !in_use.contains(marker));
    }

    /// Records a successful inspection. `known` has the UIDs of all Databases.
    fn record_success(&mut self, instance: &Instance, info: &ServerInfo, known: &BTreeSet<String>) {
        // A marker is a role's comment, which holds its Database's UID. A role is reported as orphaned only if the previous
        // inspection saw its marker too, so compute the warnings before `self.markers` is replaced.
        let mut notes = ownership::server_notes(info, known, &self.markers);
        if let Some(endpoint) = &self.endpoint {
            let database = &instance.spec.endpoint.database;
            notes.extend(instance_notes(info, endpoint, database, instance.ca_key(), clock::now()));
        }

        self.observation = InstanceObservation::Ready {
            generation: instance.metadata.generation,
            version: info.version.clone(),
            system_identifier: info.server.clone(),
            extensions: info.extensions.clone(),
            note: (!notes.is_empty()).then(|| notes.join("; ")),
        };
        self.started_at = Some(info.started_at.clone());
        self.markers = ownership::markers(info);
        self.roles = role_names(info);
        self.access.clone_from(&info.access);
    }

    /// Records a failed inspection, and returns the delay until the next. The delay is normally short. If the server keeps
    /// going down and coming back, it is the whole `interval`, because each change rewrites the status of all its Tenants.
    fn record_failure(&mut self, unusable: &Unusable, interval: Duration, now: Instant) -> Duration {
        let reason = unusable.reason;
        let is_new_outage = reason == InstanceReason::ServerUnreachable && self.error().is_none();
        self.observation = InstanceObservation::Failed { reason, message: unusable.message.clone() };
        if is_new_outage {
            self.outages.retain(|began| now < *began + FLAP_WINDOW);
            self.outages.push(now);
            if self.outages.len() > MAX_OUTAGES {
                return interval;
            }
        }
        RETRY.min(interval)
    }

    /// Returns the certificate error to remember after `inspection`. An inspection that did not reach the server says
    /// nothing about its certificate, so the previous error is kept.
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
fn version(instance: &Instance) -> (String, i64) {
    (instance.metadata.uid.clone(), instance.metadata.generation)
}

impl Store {
    /// Returns the cached inspection of the Instance's server, or `Due` if it has expired or the Instance has changed since.
    pub(super) fn inspection(&self, instance: &Instance, now: Instant) -> InstanceObservation {
        match self.servers.get(&instance.metadata.name) {
            Some(server) if server.inspected == version(instance) && !server.schedule.is_due(now) => {
                server.observation.clone()
            }
            _ => InstanceObservation::Due,
        }
    }

    /// Whether this process has inspected the server with the Instance's current spec, with whatever result.
    pub(super) fn has_inspected(&self, instance: &Instance) -> bool {
        self.servers.get(&instance.metadata.name).is_some_and(|server| server.inspected == version(instance))
    }

    /// Records the result of checking an Instance's PostgreSQL server, and marks the affected databases as due for a check.
    ///
    /// Also schedules the next inspection, and returns the objects to enqueue.
    pub(crate) fn record_inspection(
        &mut self,
        instance: &Instance,
        inspection: Inspection,
        now: Instant,
    ) -> Affected {
        let mut affected = self.imports_awaiting(instance);
        let server = self.servers.entry(instance.metadata.name.clone()).or_default();
        let mut changes = server.changes_in(instance, &inspection);
        let contact = server.contact.after(instance, &inspection, now, clock::now());
        changes.affects_all |= std::mem::replace(&mut server.contact, contact) != contact;
        server.record_connection(instance, &inspection);

        let pause = match &inspection.result {
            Ok(info) => {
                let known = self.graph.databases().map(|database| database.metadata.uid.clone()).collect();
                server.forget_imported_roles(info, self.graph.databases());
                server.record_success(instance, info, &known);
                self.inspect_interval
            }
            Err(unusable) => server.record_failure(unusable, self.inspect_interval, now),
        };

        // Always wait for the whole `pause`, or failed database checks and inspections could trigger each other in a busy
        // loop. `record` retries early if it is given an outdated epoch, so give it the current one.
        server.schedule.record(server.schedule.epoch(), pause, now);
        affected.extend(self.apply_to_databases(instance, &changes, inspection.result.as_ref().ok()));
        affected
    }

    /// If the Instance's spec has changed, marks the running checks of its databases as out of date. They use the former
    /// spec, such as its `connectRole`, and must be repeated.
    pub(super) fn repeat_checks_if_edited(&mut self, instance: &Instance) {
        let name = &instance.metadata.name;
        if self.graph.instance(name).map(version) == Some(version(instance)) {
            return;
        }
        for database in self.graph.databases_on(name) {
            self.databases.entry(database.metadata.uid.clone()).or_default().schedule.invalidate_running();
        }
    }

    /// After an inspection of a server, discards the cached results that `changes` make stale, and schedules a check of
    /// each affected database. Returns the Databases and Tenants to enqueue. `info` is `None` if the inspection has failed.
    fn apply_to_databases(
        &mut self,
        instance: &Instance,
        changes: &Changes,
        info: Option<&ServerInfo>,
    ) -> Affected {
        let mut affected = Affected::new();
        for database in self.graph.databases_on(&instance.metadata.name) {
            let state = self.databases.entry(database.metadata.uid.clone()).or_default();
            // The Tenant's Secret contains the endpoint, and its status says whether that is the Instance's.
            if changes.has_moved {
                state.secret.invalidate();
            }
            // Enqueue the Tenant too, because its status shows whether the server is reachable.
            if changes.affects_all {
                affected.insert(database.metadata.key());
                affected.extend(database.tenant_ref.as_ref().map(tenant_key));
            }

            // Only a successful inspection makes a check due.
            let Some(info) = info else { continue };
            let is_replaced = !is_same_database(state.login.as_ref(), &database.database, info);
            if is_replaced {
                // A login to the former database says nothing about this one.
                state.login = None;
            }

            let tenant = self.graph.bound_tenant(database);
            let has_changed = changes.affects_all
                || is_replaced
                || changes.affects_access_of(database, tenant, state)
                || changes.has_dropped_role_of(database);
            // A check that cannot reach the server requests an inspection. Requesting a check in return would be a busy loop.
            let was_unreachable = matches!(state.observation(), Observation::Unreachable { .. });
            if has_changed {
                // A running check is not enough: it may have looked before the change, which is reported only once.
                state.schedule.request_fresh_run();
                affected.insert(database.metadata.key());
            } else if is_connect_role_due(database, info) && !was_unreachable {
                // The check grants CONNECT to the Instance's `connectRole`, and revokes it from the former one.
                state.schedule.request();
                affected.insert(database.metadata.key());
            }
        }
        affected
    }
}

impl Changes {
    /// Whether access has changed to the shared database that the Tenant uses, or to a database that has grants itself.
    fn affects_access_of(&self, database: &Database, tenant: Option<&Tenant>, state: &DatabaseState) -> bool {
        let shared = tenant.and_then(|tenant| tenant.shared_database(database));
        if shared.is_some_and(|name| self.changed_access.contains(name)) {
            return true;
        }
        state.has_grants() && is_named(database, &self.changed_access)
    }

    /// Whether the database's owner or its twin is gone.
    fn has_dropped_role_of(&self, database: &Database) -> bool {
        self.dropped_roles.contains(&database.login_role)
            || self.dropped_roles.contains(&twin_name(&database.login_role))
    }
}

/// Whether Covenant can still revoke access on a server whose inspection had this result. That is possible on a server with
/// no free connection slots (`is_full`), because Covenant keeps a session for it.
fn can_end_access(result: &Result<ServerInfo, Unusable>, is_full: bool) -> bool {
    match result {
        Ok(_) => true,
        Err(unusable) => is_full || unusable.can_end_access(),
    }
}

fn role_names(info: &ServerInfo) -> BTreeSet<String> {
    info.roles.iter().map(|role| role.name.clone()).collect()
}

/// Whether `names` contains the name of the database, or of its reader or writer group.
fn is_named(database: &Database, names: &BTreeSet<String>) -> bool {
    names.contains(&database.database)
        || Access::ALL.iter().any(|access| names.contains(&group_name(&database.login_role, *access)))
}

/// Whether the Instance's `connectRole` must still be granted CONNECT on the database, or a former one must lose it. Always
/// false for an imported database.
fn is_connect_role_due(database: &Database, info: &ServerInfo) -> bool {
    let wanted = info.connect_role.as_ref();
    let recorded = database.status.connect_role.as_ref();
    let has_former = recorded.is_some() && recorded != wanted.map(|(name, _)| name);
    !database.is_import() && (has_former || wanted.is_some_and(|(_, role)| role.awaits(&database.database)))
}

/// Returns false if the database was dropped, replaced or given another owner since Covenant last logged in to it. `info` is
/// the server's current state.
///
/// Returns true if no login has been verified, because a check of the database is then already scheduled.
fn is_same_database(login: Option<&LoginResult>, database: &str, info: &ServerInfo) -> bool {
    let Some(LoginResult::Verified(verification)) = login else { return true };
    verification.identity.as_ref().is_none_or(|identity| ownership::is_unchanged(identity, database, info))
}

//! Copies *requests* for a new password (the `rotate` and `revoke` annotations) to `status.pendingRequests` before any other
//! step. Otherwise a request could be lost: a GitOps tool may revert the annotation while the server or the credential store
//! is down.

use super::graph::{Graph, Object};
use super::pending;
use super::step::{Step, StepName};
use crate::api::conditions::Condition;
use crate::api::postgresql_database::PostgreSQLDatabaseStatus;
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::api::postgresql_tenant::rotation::{LoginStatus, Requests};
use crate::objects::{Database, Metadata, Tenant};

impl Object {
    /// Keeps a `rotate` or `revoke` request from being lost if its annotation is reverted before a reconcile sees it. To do
    /// so, copies the pending requests from `before`, the previous version of this object.
    ///
    /// Copies nothing if any request was completed between the two versions. The resulting new password may satisfy the
    /// other requests too.
    pub(super) fn inherit_requests(&mut self, before: &Self) {
        // A recreated object does not inherit its predecessor's requests.
        if self.metadata().uid != before.metadata().uid {
            return;
        }
        let difference = Requests::unanswered;
        // `answered()` lists the completed requests. `unrecorded` gets the pending ones that the new status does not list.
        match (self, before) {
            (Self::Tenant(new), Self::Tenant(old)) if new.status.answered() == old.status.answered() => {
                new.unrecorded = difference(&old.pending_requests(), &new.status.pending_requests);
            }
            (Self::Database(new), Self::Database(old)) if new.status.answered() == old.status.answered() => {
                new.unrecorded = difference(&old.pending_requests(), &new.status.pending_requests);
            }
            _ => {}
        }
    }
}

/// Plans the write that saves a Tenant's unfinished `rotate` and `revoke` requests in `status.pendingRequests`, so that
/// they survive if the annotation is reverted. Returns `None` if the field is up to date, or if the Tenant has no phase
/// yet.
pub(super) fn record_on_tenant(tenant: &Tenant, graph: &Graph) -> Option<Step> {
    // Covenant never changes the password of an imported database, so no request is pending for it.
    let is_import = graph.database_of(tenant).is_some_and(Database::is_import);
    let pending_requests = if is_import { Requests::default() } else { tenant.pending_requests() };
    if tenant.status.phase.is_none() || pending_requests == tenant.status.pending_requests {
        return None;
    }
    let mut status = PostgreSQLTenantStatus { pending_requests, ..tenant.status.clone() };
    // The server has confirmed an earlier revocation, which must not pass for a confirmation of this one.
    let is_new = status.pending_requests.wants_revocation(&tenant.status.pending_requests);
    if is_new && Condition::find_ended_password(&status.conditions).is_some() {
        pending::remove(&mut status.conditions);
    }
    Some(tenant.write_status(StepName::RecordRequest, status))
}

/// Plans the write that saves a Database's unfinished `rotate` and `revoke` requests in `status.pendingRequests`, so that
/// they survive if the annotation is reverted. Returns `None` if the field is up to date, or if the Database has no phase
/// yet.
pub(super) fn record_on_database(database: &Database) -> Option<Step> {
    let pending_requests = database.pending_requests();
    if database.status.phase.is_none() || pending_requests == database.status.pending_requests {
        return None;
    }
    let status = PostgreSQLDatabaseStatus { pending_requests, ..database.status.clone() };
    Some(database.write_status(StepName::RecordRequest, status))
}

/// Passes the `revoke` request of a terminating Tenant to its Database, so that the password is revoked even if the Tenant
/// disappears. Applies once the Database's `status.release` records the deletion.
///
/// Each call plans one status write, or returns `None` if there is none to make. The request goes to the Database first, and
/// then into the Tenant's status. So a request that only the Tenant still lists has been carried out.
pub(super) fn hand_over_revocation(tenant: &Tenant, graph: &Graph) -> Option<Step> {
    if !tenant.awaits_revocation() {
        return None;
    }
    let value = tenant.pending_requests().revoke?;
    let mut carrying = graph.databases_of_tenant(&tenant.metadata.uid);
    let database = carrying.find(|database| database.has_released(tenant) && !database.is_import())?;

    let mut status = tenant.status.clone();
    let is_on_tenant = status.pending_requests.revoke.as_ref() == Some(&value);
    let is_on_database = database.pending_requests().revoke.is_some();
    match (is_on_tenant, is_on_database) {
        // 1. Copy the request to the Database.
        (false, false) => {
            let pending_requests = pending_after_release(database, Some(tenant));
            let status = PostgreSQLDatabaseStatus { pending_requests, ..database.status.clone() };
            return Some(database.write_status(StepName::RecordRequest, status));
        }
        // 2. Record it on the Tenant.
        (false, true) => status.pending_requests.revoke = Some(value),
        // 3. Wait for the Database's reconcile to revoke the password.
        (true, true) => return None,
        // 4. Report on the Tenant that the revocation is done.
        (true, false) => {
            let owner = || LoginStatus { username: database.login_role.clone(), ..LoginStatus::default() };
            status.login.get_or_insert_with(owner).revoked = Some(value);
            status.pending_requests.revoke = None;
        }
    }
    Some(tenant.write_status(StepName::RecordRequest, status))
}

/// Computes `status.pendingRequests` for a Database whose Tenant is being deleted.
///
/// A pending `revoke` request of the Tenant is moved to the Database, so that the password is still revoked after the Tenant
/// is gone.
pub(super) fn pending_after_release(database: &Database, tenant: Option<&Tenant>) -> Requests {
    // Covenant never changes the password of an imported database.
    let revoke = match tenant {
        Some(tenant) if tenant.awaits_revocation() && !database.is_import() => {
            Some(new_revoke_value(database, tenant))
        }
        _ => None,
    };
    // A request that is already pending on the Database takes precedence.
    database.pending_requests().or(&Requests { rotate: None, revoke })
}

/// The value for a `revoke` request that `tenant` passes to `database`. A request counts as new only if its value differs
/// from the last completed one. So this is the Tenant's UID, with its resourceVersion appended if the UID was used before.
fn new_revoke_value(database: &Database, tenant: &Tenant) -> String {
    let Metadata { uid, resource_version, .. } = &tenant.metadata;
    let is_repeated = database.status.revocation.as_ref().is_some_and(|last| last.starts_with(uid));
    if is_repeated { format!("{uid}-{resource_version}") } else { uid.clone() }
}

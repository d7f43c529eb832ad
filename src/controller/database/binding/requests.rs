//! Records requests for a new password in the status, before any other step. A GitOps tool may revert an annotation within
//! seconds, long before the server or the credential store is usable again.

use super::graph::{Graph, Object};
use super::objects::{Database, Metadata, Tenant};
use super::observation::Observation;
use super::step::{Operation, Status, Step, StepName};
use crate::api::postgresql_database::PostgreSQLDatabaseStatus;
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::api::postgresql_tenant::rotation::Requests;

/// The newest unfulfilled value of each annotation: the current one, else one that was reverted before it could be recorded, else
/// the recorded one.
fn pending(in_force: &Requests, unrecorded: &Requests, recorded: &Requests, answered: &Requests) -> Requests {
    let in_force = in_force.unanswered(answered);
    in_force.unanswered(recorded).or(&unrecorded.unanswered(answered)).or(&in_force)
}

impl Tenant {
    /// The requests that are still to be carried out. `rotate` has no effect without `spec.rotation`.
    pub(super) fn pending_requests(&self) -> Requests {
        let status = &self.status;
        let mut pending =
            pending(&self.requests, &self.unrecorded, &status.pending_requests, &status.answered());
        pending.rotate.take_if(|_| self.rotation.is_none());
        pending
    }

    /// Whether a revocation is pending for a password that was delivered. Before the first delivery, and after a restore without
    /// status, only the stored credential knows whether the annotation is new.
    pub(crate) fn awaits_revocation(&self) -> bool {
        self.status.binding.is_some() && self.pending_requests().revoke.is_some()
    }
}

impl Database {
    /// The requests that are still to be carried out. An import is never changed.
    pub(super) fn pending_requests(&self) -> Requests {
        if self.is_import() {
            return Requests::default();
        }
        pending(&self.requests, &self.unrecorded, &self.status.pending_requests, &self.status.answered())
    }

    /// Whether a revocation is pending for a password that was verified. See [`Tenant::awaits_revocation`].
    pub(crate) fn awaits_revocation(&self) -> bool {
        self.status.identity.is_some() && self.pending_requests().revoke.is_some()
    }
}

impl Object {
    /// Carries over the previous version's unrecorded requests, because an annotation may be reverted while a reconcile is busy.
    /// If a request was fulfilled in between, that may have covered them, so they are dropped.
    pub(super) fn inherit_requests(&mut self, before: &Self) {
        if self.metadata().uid != before.metadata().uid {
            return;
        }
        match (self, before) {
            (Self::Tenant(new), Self::Tenant(old)) if new.status.answered() == old.status.answered() => {
                new.unrecorded = old.pending_requests().unanswered(&new.status.pending_requests);
            }
            (Self::Database(new), Self::Database(old)) if new.status.answered() == old.status.answered() => {
                new.unrecorded = old.pending_requests().unanswered(&new.status.pending_requests);
            }
            _ => {}
        }
    }
}

/// The write that updates a Tenant's `status.pendingRequests`, if one is needed.
pub(super) fn record_on_tenant(tenant: &Tenant, graph: &Graph) -> Option<Step> {
    let is_import = graph.database_of(tenant).is_some_and(Database::is_import);
    let pending_requests = if is_import { Requests::default() } else { tenant.pending_requests() };
    (tenant.status.phase.is_some() && pending_requests != tenant.status.pending_requests).then(|| {
        let status = PostgreSQLTenantStatus { pending_requests, ..tenant.status.clone() };
        record(&tenant.metadata, Status::Tenant(status.into()))
    })
}

/// The write that updates a Database's `status.pendingRequests` and sets `status.loginWasOpen`, if one is needed.
pub(super) fn record_on_database(database: &Database, observation: &Observation) -> Option<Step> {
    let (stored, pending_requests) = (&database.status, database.pending_requests());
    let login_was_open = stored.login_was_open || *observation == Observation::LoginOpen;
    let is_recorded = pending_requests == stored.pending_requests && login_was_open == stored.login_was_open;
    (stored.phase.is_some() && !is_recorded).then(|| {
        let status = PostgreSQLDatabaseStatus { pending_requests, login_was_open, ..stored.clone() };
        record(&database.metadata, Status::Database(status.into()))
    })
}

/// The `status.pendingRequests` of a Database whose Tenant is being deleted. A retained database keeps its password, so it takes
/// over the Tenant's revocation, with the Tenant's UID as its value.
pub(super) fn after_release(database: &Database, tenant: Option<&Tenant>) -> Requests {
    let tenant = tenant.filter(|tenant| tenant.awaits_revocation() && !database.is_import());
    let revoke = tenant.map(|tenant| tenant.metadata.uid.clone());
    database.pending_requests().or(&Requests { rotate: None, revoke })
}

fn record(object: &Metadata, status: Status) -> Step {
    Step::write(StepName::RecordRequest, Operation::ReplaceStatus { object: object.clone(), status })
}

//! A planner's result: one step, with everything needed to carry it out. The reconciler makes no decisions.

use std::convert::Infallible;
use std::ops::ControlFlow;

use serde::Serialize;
use serde_json::Value;

use super::objects::{Metadata, Resource};
use crate::api::postgresql_database::PostgreSQLDatabaseStatus;
use crate::api::postgresql_instance::PostgreSQLInstanceStatus;
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::api::refs::TenantRef;
use crate::api::words::closed_words;

/// The next step of a reconcile.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Nothing to do until something changes.
    Idle,
    /// A read failed or a write was refused: requeue after a backoff.
    Wait,
    /// Write an object, then plan again.
    Write(Box<Write>),
    /// Run an action, then plan again with its result.
    Act(Act),
}

/// Work other than writing an object of the protocol. Each action is idempotent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Act {
    /// Inspect an Instance's server: its identity, version and permissions.
    Inspect,
    /// Create a database or its missing parts, and verify the login. An import is only verified.
    Provision,
    /// Drop a database.
    Drop,
    /// Create or update a Tenant's Secret.
    Deliver,
    /// Delete the ExternalSecrets of a Tenant.
    Withdraw,
    /// Read the CRDs, to find out whether a deletion comes from one of them being deleted.
    ReadCrds,
}

/// One write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Write {
    /// The step's name, used in metrics and failure points.
    pub name: StepName,
    /// The request.
    pub operation: Operation,
    /// Whether to send the request as a dry run, to see if admission accepts it.
    pub is_dry_run: bool,
    /// The Event to record on the object after a successful write.
    pub event: Option<Event>,
}

closed_words! {
    /// The steps of the protocol.
    pub enum StepName {
        /// Adds the finalizer to a Tenant.
        AddTenantFinalizer,
        /// Sets a Tenant's phase to Binding, which freezes its names.
        BeginBinding,
        /// Sets `spec.tenantRef` and the finalizer on an existing Database.
        BindDatabase,
        /// Creates a Database for a Tenant, with `spec.tenantRef` already set.
        CreateDatabase,
        /// Adds the finalizer to a Database.
        AddDatabaseFinalizer,
        /// Creates a claim's Lease.
        TakeClaim,
        /// Deletes a Lease whose holder is gone.
        DropStaleClaim,
        /// Sets a Database's `status.tenantRef`. A deleted Tenant's reconcile does so too if no other record is left.
        RecordBinding,
        /// Sets a Tenant's `status.databaseRef`.
        CompleteBinding,
        /// Returns a Tenant that cannot complete its binding to Pending, where it can be edited.
        BackToPending,
        /// Deletes a delivered object.
        RemoveDelivery,
        /// Sets a Database's `status.release`, before its Tenant's finalizer is removed.
        RecordRelease,
        /// Removes the finalizer from a Tenant.
        RemoveTenantFinalizer,
        /// Deletes a Database, by its reclaim policy or because it was never provisioned.
        DeleteDatabase,
        /// Moves a re-opened Database's `status.release` to `status.lastRelease`.
        ArchiveRelease,
        /// Records in a Released Database's status the Tenant that it is handed back to.
        BeginHandBack,
        /// Removes the former `spec.tenantRef` during a hand-back.
        ReopenDatabase,
        /// Removes the hand-back annotation, and sets `spec.tenantRef` if the request was accepted.
        EndHandBack,
        /// Removes the finalizer from a Database.
        RemoveDatabaseFinalizer,
        /// Adds the finalizer to an Instance.
        AddInstanceFinalizer,
        /// Removes the finalizer from an Instance.
        RemoveInstanceFinalizer,
        /// Updates `status.pendingRequests` or `status.loginWasOpen`.
        RecordRequest,
        /// Any other update of a status.
        ReportStatus,
    }
}

/// A request to the API server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Operation {
    /// PUT of the object as it was read in this reconcile, with these changes.
    Update {
        /// The object.
        object: Metadata,
        /// The whole new list.
        finalizers: Vec<String>,
        /// The new `spec.tenantRef` of a Database that has none.
        tenant_ref: Option<TenantRef>,
    },
    /// PUT of a Database as it was read, with the changes of a hand-back.
    HandBack {
        /// The Database.
        object: Metadata,
        /// The whole new `spec.tenantRef`.
        tenant_ref: Option<TenantRef>,
        /// Whether the annotation stays, because another step follows.
        keeps_annotation: bool,
    },
    /// POST of a Database or a Lease.
    Create {
        /// Which of them.
        resource: Resource,
        /// The whole object, without a namespace.
        body: Value,
    },
    /// PUT on the status subresource.
    ReplaceStatus {
        /// The object.
        object: Metadata,
        /// The whole new status.
        status: Status,
    },
    /// DELETE of a Database or a Lease with both preconditions.
    Delete {
        /// The object.
        object: Metadata,
    },
}

/// A whole status.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum Status {
    /// A Tenant's.
    Tenant(Box<PostgreSQLTenantStatus>),
    /// A Database's.
    Database(Box<PostgreSQLDatabaseStatus>),
    /// An Instance's.
    Instance(Box<PostgreSQLInstanceStatus>),
}

/// An Event to record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// Its reason.
    pub reason: EventReason,
    /// Its message.
    pub message: String,
}

closed_words! {
    /// The reasons of Events.
    pub enum EventReason {
        /// A binding is recorded on both sides.
        Bound,
        /// An administrator has to decide.
        Conflict,
        /// A Database's Tenant is gone, and its data was kept.
        Released,
        /// An administrator has re-opened a Database.
        Reopened,
        /// A kept Database was given to a Tenant with the name of its former one.
        HandedBack,
        /// The hand-back annotation was removed without effect.
        HandBackIgnored,
        /// The Database of a bound Tenant is gone.
        DatabaseLost,
        /// An object is to be deleted but is in use.
        DeletionBlocked,
        /// A Database was deleted, and its data was kept on the server.
        DatabaseRetained,
    }
}

impl EventReason {
    /// Whether the type of the Event is Warning; else Normal.
    pub const fn is_warning(self) -> bool {
        matches!(self, Self::Conflict | Self::DatabaseLost | Self::DeletionBlocked | Self::HandBackIgnored)
    }
}

/// The result of a planner that always returns a step. Its checks return `ControlFlow<Step>`, so `?` returns early with the step
/// of the first check that needs one.
pub(super) type Decided = ControlFlow<Step, Infallible>;

impl Step {
    /// Turns `Idle` into `Wait`. Use it if no watch event will enqueue the object when the blocker clears.
    pub(super) fn or_wait(self) -> Self {
        if self == Self::Idle { Self::Wait } else { self }
    }

    pub(super) fn write(name: StepName, operation: Operation) -> Self {
        Self::Write(Box::new(Write { name, operation, is_dry_run: false, event: None }))
    }

    /// The same write as a dry run.
    pub(super) fn into_dry_run(mut self) -> Self {
        if let Self::Write(write) = &mut self {
            write.is_dry_run = true;
        }
        self
    }

    /// The same write, with an Event once it was done.
    pub(super) fn with_event(mut self, reason: EventReason, message: String) -> Self {
        if let Self::Write(write) = &mut self {
            write.event = Some(Event { reason, message });
        }
        self
    }

    /// The write, if this is one.
    pub fn as_write(&self) -> Option<&Write> {
        match self {
            Self::Write(write) => Some(write),
            Self::Idle | Self::Wait | Self::Act(_) => None,
        }
    }
}

/// The deletion of exactly this version of a Database or a Lease.
pub(super) fn delete(step: StepName, object: &Metadata) -> Step {
    Step::write(step, Operation::Delete { object: object.clone() })
}

/// The write that appends a finalizer.
pub(super) fn add_finalizer(step: StepName, object: &Metadata, finalizer: &str) -> Step {
    let mut finalizers = object.finalizers.clone();
    finalizers.push(finalizer.to_owned());
    Step::write(step, Operation::Update { object: object.clone(), finalizers, tenant_ref: None })
}

/// The write that removes one finalizer and keeps the others.
pub(super) fn remove_finalizer(step: StepName, object: &Metadata, finalizer: &str) -> Step {
    let finalizers = object.finalizers.iter().filter(|present| *present != finalizer).cloned().collect();
    Step::write(step, Operation::Update { object: object.clone(), finalizers, tenant_ref: None })
}

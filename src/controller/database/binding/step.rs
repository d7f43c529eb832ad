//! What a reconcile is to do: one step, with everything that its executor needs. The executor decides nothing.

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

/// The one step of a reconcile.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Everything is as it should be, until something changes.
    Idle,
    /// Something could not be found out, or was refused: nothing is written, and the reconcile comes back after a back-off.
    Wait,
    /// This is to be written; then the reconcile comes back.
    Write(Box<Write>),
    /// The objects agree: this is to be done outside of them; then the reconcile comes back with what came of it.
    Act(Act),
}

/// What is to be done outside the objects of the protocol. Each is safe to be done again at any time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Act {
    /// Connect to an Instance's server, and see what it is and grants.
    Inspect,
    /// Make a database, or what is missing of it, and verify that it can be used; of an imported one only that.
    Provision,
    /// Drop a database.
    Drop,
    /// Bring a Tenant's Secret in line.
    Deliver,
    /// Delete the ExternalSecrets of a Tenant.
    Withdraw,
    /// Read the CRDs, to find out whether a deletion comes from one of them being deleted.
    ReadCrds,
}

/// One write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Write {
    /// Which step of the protocol it is: the label of metrics and the name of failure points.
    pub name: StepName,
    /// The request.
    pub operation: Operation,
    /// The request is sent as a dry run: it shows whether admission lets it through, and stores nothing.
    pub is_dry_run: bool,
    /// The Event to record once the write was done, about the object that is written.
    pub event: Option<Event>,
}

closed_words! {
    /// The steps of the protocol.
    pub enum StepName {
        /// Our finalizer on a Tenant.
        AddTenantFinalizer,
        /// A Tenant's phase Binding, with the names that are fixed from then on.
        BeginBinding,
        /// An existing Database gets its tenantRef and our finalizer.
        BindDatabase,
        /// A Database is made for a Tenant, bound from its first moment.
        CreateDatabase,
        /// Our finalizer on a Database.
        AddDatabaseFinalizer,
        /// A claim Lease is created.
        TakeClaim,
        /// A claim Lease whose holder is gone is deleted.
        DropStaleClaim,
        /// A Database's status says to whom it is bound. A Tenant that goes makes up for it where nothing else would say
        /// that the Database was its own.
        RecordBinding,
        /// A Tenant's status says which Database it has.
        CompleteBinding,
        /// A Tenant that began to bind and cannot go on can be edited again.
        BackToPending,
        /// A delivered object is removed.
        RemoveDelivery,
        /// A Database's status records the release, before the Tenant may go.
        RecordRelease,
        /// Our finalizer off a Tenant.
        RemoveTenantFinalizer,
        /// A Database is deleted, as its policy says or because nothing was ever made for it.
        DeleteDatabase,
        /// A re-opened Database's record of release is archived.
        ArchiveRelease,
        /// A Released Database's status names the Tenant that it is handed back to.
        BeginHandBack,
        /// A Database that is handed back loses its former `spec.tenantRef`.
        ReopenDatabase,
        /// The hand-back annotation is removed, and `spec.tenantRef` is set if the request was accepted.
        EndHandBack,
        /// Our finalizer off a Database.
        RemoveDatabaseFinalizer,
        /// Our finalizer on an Instance.
        AddInstanceFinalizer,
        /// Our finalizer off an Instance.
        RemoveInstanceFinalizer,
        /// A status says what is the case.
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
        /// The whole object but for its namespace.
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
    /// What a person should know.
    pub message: String,
}

closed_words! {
    /// The reasons of Events.
    pub enum EventReason {
        /// A binding is recorded on both sides.
        Bound,
        /// An administrator has to decide.
        Conflict,
        /// A Database is free of its Tenant and kept.
        Released,
        /// A Database was given back for use by an administrator.
        Reopened,
        /// A kept Database was given to a Tenant with the name of its former one.
        HandedBack,
        /// The hand-back annotation was removed without effect.
        HandBackIgnored,
        /// The Database of a bound Tenant is gone.
        DatabaseLost,
        /// An object is to be deleted but is in use.
        DeletionBlocked,
        /// A Database object went and what it stood for was kept.
        DatabaseRetained,
    }
}

impl EventReason {
    /// Whether the type of the Event is Warning; else Normal.
    pub const fn is_warning(self) -> bool {
        matches!(self, Self::Conflict | Self::DatabaseLost | Self::DeletionBlocked | Self::HandBackIgnored)
    }
}

/// The result of a function that always ends in a step. Its checks return `ControlFlow<Step>`, and `?` stops at the first that
/// asks for a step of its own.
pub(super) type Decided = ControlFlow<Step, Infallible>;

impl Step {
    /// This one, but to come back where nothing is to be written: what was said already is not said again, and nothing that would
    /// enqueue the reconcile is going to change.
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

/// The write that puts our finalizer at the end of the list.
pub(super) fn add_finalizer(step: StepName, object: &Metadata, finalizer: &str) -> Step {
    let mut finalizers = object.finalizers.clone();
    finalizers.push(finalizer.to_owned());
    Step::write(step, Operation::Update { object: object.clone(), finalizers, tenant_ref: None })
}

/// The write that takes our finalizer out of the list, and no other.
pub(super) fn remove_finalizer(step: StepName, object: &Metadata, finalizer: &str) -> Step {
    let finalizers = object.finalizers.iter().filter(|present| *present != finalizer).cloned().collect();
    Step::write(step, Operation::Update { object: object.clone(), finalizers, tenant_ref: None })
}

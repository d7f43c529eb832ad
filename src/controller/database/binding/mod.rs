//! The protocol that binds a PostgreSQLTenant to a PostgreSQLDatabase. Each planner takes the known state and returns one step. It
//! has no I/O, clock or log: all history is in the objects.
//!
//! A reconcile plans from the [`Graph`]. Before a write, it makes the reads that [`LiveReads`] asks for and plans again. It writes
//! with the step's preconditions, stores the response in the graph, and repeats. A plan may also ask for an [`Act`], such as
//! creating a database or delivering a Secret. A crash, a lost reply, a second replica or a user's edit between two steps is just
//! another state of the objects.
//!
//! A binding is these writes: AddTenantFinalizer, BeginBinding, BindDatabase or CreateDatabase, TakeClaim twice and CompleteBinding
//! in the Tenant's reconcile, then RecordBinding in the Database's. A release is RecordRelease and RemoveTenantFinalizer, then
//! DeleteDatabase if the policy says so.
//!
//! The rules:
//!
//! - A failed read never means that an object is gone, and losing a status never grants access.
//! - Data is dropped only after the Tenant or the Database was seen being deleted, and a live read shows that the CRDs are not.
//! - Access comes from `spec.tenantRef` and live UIDs alone. If other records contradict them, no Tenant is served, nothing is
//!   dropped, and the condition lists the records. A live Tenant and a Database that name each other outweigh all other records.
//! - A name on the server is claimed by creating a Lease. Unlike a list of Databases, that is atomic, even against a leader that
//!   was just replaced. The Lease's name depends on the Instance's UID, which tells a lost status from a recreated Instance. An
//!   existing Database keeps its claims, even those that it did not take itself.
//! - A Database that is deleted before its binding is complete stays until its Tenant has acknowledged that (reason
//!   DatabaseDeleting, or phase Pending). A completion in flight then fails and the Tenant starts again, so no Tenant becomes Lost
//!   for a Database that it never had.
//! - A Tenant whose status says that it was bound, but not to what, gets no other Database. It waits until a Database names it, or
//!   until it is deleted. If its whole status is empty and no Database records it, it counts as never bound.
//! - If a Database names a Tenant and both statuses are empty, its finalizer and its two claims show that the binding was complete.
//!   The Tenant's record is restored at once, so that the binding is not mistaken for an incomplete one.
//! - A Database becomes Available only when no Tenant that asks for it is in phase Binding. If `spec.tenantRef` was removed
//!   without admission, a completion may be in flight that no list shows yet.
//! - A Tenant that loses a claim deletes the Database that was created for it, and then reports the conflict in one write.
//! - A deleted Tenant records itself on its Database if that has lost both `spec.tenantRef` and its own record. Losing two records
//!   must not make a Database available.
//! - A complete binding is undone in one case only: its Database has provisioned nothing, and duplicates a restored one.
//! - A re-opened Database keeps `status.instanceUID`, so that a new Instance of the same name is still detected.

mod claims;
mod context;
mod database;
mod graph;
mod index;
mod instance;
mod live;
mod objects;
mod observation;
mod outcome;
mod read;
mod report;
mod requests;
mod restore;
mod step;
mod tenant;
#[cfg(test)]
mod tests;
mod texts;

pub use claims::Lease;
pub use context::Context;
pub use database::plan as plan_database;
pub use graph::{Graph, Object};
pub use instance::plan as plan_instance;
pub use live::{LiveReads, Read};
pub use objects::{Database, Instance, Metadata, ObjectKey, Resource, Target, Tenant, tenant_key};
pub use observation::{Crds, Delivery, InstanceObservation, Observation, Verification, Withdrawal};
pub use outcome::{Outcome, Tried};
pub use step::{Act, Event, EventReason, Operation, Status, Step, StepName, Write};
pub use tenant::plan as plan_tenant;

//! The protocol that binds a PostgreSQLTenant to a PostgreSQLDatabase: what is known goes in, exactly one step comes out. No I/O,
//! no clock, no log; whatever happened before is in the objects.
//!
//! A pass over an object makes a plan from the [`Graph`]. Before it writes it makes the reads that [`LiveReads`] asks for, and plans
//! again; then it writes with the preconditions that the step carries, puts the answer into the graph, and goes on. Where nothing
//! is left to be written, a plan may ask for an [`Act`] outside Kubernetes: a look at a server, a database made there, a Secret
//! delivered. Any crash, lost reply, second replica or foreign edit between two steps is just another state of the objects. Two
//! rules stand above all others: a read that failed never counts as "gone", and losing a status never gives more rights.
//!
//! A binding is these writes: AddTenantFinalizer, BeginBinding, BindDatabase or CreateDatabase, TakeClaim twice, CompleteBinding
//! by the Tenant's pass, and RecordBinding by the Database's. A release is RecordRelease and RemoveTenantFinalizer, then
//! DeleteDatabase where the policy says so.
//!
//! What the design leaves open is decided here so:
//!
//! - Rights come from `spec.tenantRef` and live UIDs alone. Where other records contradict them, nobody is served and nothing is
//!   dropped, and the condition prints the records side by side. A live Tenant and a Database that name each other outweigh
//!   everything else.
//! - A physical name is claimed by the creation of a Lease, which is atomic also against a leader that was replaced a moment ago,
//!   and whose name has the Instance's UID in it: that is how a Database whose status was lost is told from one on an Instance
//!   that was made anew. A list of Databases gives neither. Whoever exists keeps its claims, also those that it never took.
//! - A Database that is deleted before its binding is complete is let go of only once its Tenant has written down that it noticed
//!   (reason DatabaseDeleting, or back in Pending). A completion that is under way fails from then on, and the Tenant begins
//!   anew, so no Tenant ends up Lost for a Database that it never had.
//! - A Tenant that says it was bound, but not to what, gets no other Database: it waits for the one that comes to carry it, or
//!   for its own end. Where its whole status was emptied and no Database has it on record, it is like one that was never bound.
//! - Where a Database carries a Tenant and both statuses were emptied, its finalizer and its two claims say that the binding was
//!   complete: the Tenant's record is put back at once, so that nothing takes it for half a binding meanwhile.
//! - A Database becomes free only once no Tenant that asks for it says Binding: where `spec.tenantRef` was removed past the rules,
//!   a completion may be under way that no list shows.
//! - A Tenant that loses a claim deletes the Database made for it, and shows the conflict as soon as that one is going, in
//!   one write.
//! - A Tenant that goes leaves its identity on the Database that it has on record, where that one lost `spec.tenantRef` and
//!   says nowhere whose it was: the loss of two records gives it to nobody.
//! - A Database that is re-opened keeps `status.instanceUID`, so that a new Instance of the same name is still noticed.

mod claims;
mod context;
mod database;
mod graph;
mod instance;
mod live;
mod objects;
mod observation;
mod outcome;
mod read;
mod report;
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
pub use objects::{
    Database, Instance, Metadata, NamespacedName, ObjectKey, Resource, Target, Tenant, tenant_key,
};
pub use observation::{Crds, Delivery, InstanceObservation, Observation, Verification, Withdrawal};
pub use outcome::{Outcome, Tried};
pub use step::{Act, Event, EventReason, Operation, Status, Step, StepName, Write};
pub use tenant::plan as plan_tenant;

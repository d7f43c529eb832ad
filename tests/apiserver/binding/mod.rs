//! The binding protocol on a real API server: every crash point and race that needs no database server.
//!
//! The controllers run inside the test process, behind the fault rig and with the token of the shipped service account; to
//! kill one is to drop its runtime in the middle of whatever it does. Each test has a control plane for itself while it runs,
//! because Databases and Instances have no namespace.

mod concurrent_writers;
mod crashes;
mod database_deletion;
mod delivery_cleanup;
mod emptied_status;
mod forged_status;
mod happy_path;
pub(crate) mod history;
mod invariant_checker;
mod invariants;
pub mod lab;
mod lost_claims;
mod namespaces;
mod outages_and_permissions;
mod races;
mod refusals;
mod released;
mod reopened;
mod scale;
mod servers;
mod tenant_deletion;
mod tenant_ref_changed;
mod unreadable_state;
mod version_change;

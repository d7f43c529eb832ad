//! Tests of binding Tenants to Databases on a real API server. They cover the crashes and races that need no PostgreSQL
//! server.
//!
//! The controllers run inside the test process with their production service account, behind a proxy that injects faults. A
//! test simulates a crash by dropping their Tokio runtime. Each test has exclusive use of a control plane, because Databases
//! and Instances are cluster-scoped.

mod crashes;
mod database_deletion;
mod delivery_cleanup;
mod emptied_status;
mod first_list;
mod forged_status;
mod hanging_write;
mod happy_path;
mod lost_claims;
mod namespaces;
mod nightly;
mod outages_and_permissions;
mod problem_gauge;
mod races;
mod refusals;
mod released;
mod reopened;
mod repeated_reads;
mod routine_checks;
mod scale;
mod servers;
mod tenant_deletion;
mod tenant_ref_changed;
mod unreadable_state;
mod version_change;

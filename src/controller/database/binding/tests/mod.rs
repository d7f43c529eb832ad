//! Tests of how Tenants are linked to Databases: scenarios for each planner, and a property test against a model of the API
//! server.

mod accidents;
mod build;
mod claims;
mod compat;
mod database_writes;
mod databases;
mod forged;
mod guards;
mod identities;
mod instances;
mod invariants;
mod last_seen;
mod live_reads;
mod messages;
mod model;
mod pending_drop;
mod property;
mod ready;
mod rotation;
mod simulation;
mod tenant_writes;
mod tenants;
mod undisturbed;
mod unfinished_drop;
mod users;
#[cfg(feature = "controller")]
mod warnings;
mod world;

//! The tests of the protocol: one row per scenario that a plan alone decides, and a property test over a model of an API
//! server.

mod accidents;
mod build;
mod claims;
mod database_writes;
mod databases;
mod forged;
mod instances;
mod invariants;
mod model;
mod property;
mod simulation;
mod tenant_writes;
mod tenants;
mod undisturbed;
mod users;
mod world;

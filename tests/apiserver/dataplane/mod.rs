//! Tenants with real databases: the controllers under test between a real API server and real PostgreSQL servers.
//!
//! `world` is the harness, `rules` tests each invariant, `crashes` injects faults through the proxy `wire`,
//! and `user_errors` covers common mistakes.

mod accidents;
pub mod crashes;
mod drops;
mod foreign_tables;
mod model;
mod neighbours;
mod observability;
mod overlap;
mod overlap_blocked;
mod overlap_crashes;
mod readiness;
mod recipes;
mod requests;
mod retired_owner;
mod revocation;
mod rotation;
mod rules;
mod scale;
mod settings;
#[path = "../../support/statements.rs"]
mod statements;
pub mod team;
mod upgrade;
mod user_errors;
pub mod wire;
pub mod world;

//! Runs the database controllers against a real API server and real PostgreSQL servers.
//!
//! The module `world` is the test harness. `rules` tests the invariants in `docs/architecture.md`, `crashes` injects faults
//! through the PostgreSQL proxy in `wire`, and `user_errors` covers common mistakes.
//!
//! Two terms recur. The *owner* is the role that owns a database, such as `shop`. Its *twin*, such as `_shop`, is the second
//! login role that Covenant creates for rotation. The Tenant's Secret alternates between the two.

mod accidents;
pub mod advice;
mod backup;
mod change;
mod commands;
pub mod crashes;
mod deadlines;
mod drops;
pub mod evidence;
mod foreign_tables;
mod grants;
mod guards;
mod late_writes;
mod model;
mod names;
mod neighbours;
mod observability;
mod overlap;
mod overlap_blocked;
mod overlap_crashes;
mod ownership;
mod problems;
mod readiness;
mod recipes;
mod requests;
mod restore_load;
mod restores;
mod retired_owner;
mod revocation;
mod rotation;
pub mod rules;
mod scale;
mod settings;
mod slips;
mod standby;
mod states;
pub mod successors;
pub mod team;
mod tested_secret;
mod upgrade;
mod user_errors;
pub mod wire;
pub mod world;

//! Runs the database controllers against a real API server and real PostgreSQL servers.
//!
//! Two terms recur. The *owner* is the role that owns a database, such as `shop`. Its *twin*, such as `_shop`, is the second
//! login role that Covenant creates for rotation. The Tenant's Secret alternates between the two.

mod advice;
mod commands;
mod connect;
mod drops;
mod duplicates;
mod exposure;
mod grants;
mod isolation;
mod locks;
mod managed;
mod mixed_up_keys;
mod model;
mod nightly;
mod provisioning;
mod reach;
mod readiness;
mod reopening;
mod requests;
mod restores;
mod revocation;
mod rotation;
mod uninstall;

//! Tests that run against real PostgreSQL servers.
//!
//! `support` selects the versions, and [`PostgreSql::start`] finds or fetches their binaries.
#![cfg(all(feature = "controller", feature = "demo"))]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::indexing_slicing, missing_docs)]

mod blocked_drops;
mod certificates;
mod deprecated;
mod dropping;
mod extensions;
mod logins;
mod provisioning;
mod refusals;
mod server;
mod server_states;
mod starter;
#[path = "../support/statements.rs"]
mod statements;
#[path = "../support/postgresql.rs"]
mod support;

use covenant::controlplane::postgresql::{Options, PostgreSql};
use support::majors;

/// Starts a dedicated server for one test. `settings` is appended to `postgresql.conf`.
fn start(major: u32, settings: &str) -> PostgreSql {
    let options = Options { settings: settings.to_owned(), ..Options::default() };
    PostgreSql::start(major, options).unwrap_or_else(|error| panic!("{error}"))
}

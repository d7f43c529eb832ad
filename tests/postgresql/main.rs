//! Tests that run against real PostgreSQL servers.
#![cfg(all(feature = "controller", feature = "demo"))]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::indexing_slicing, missing_docs)]

mod blocked_drops;
mod certificates;
mod deprecated;
mod dropping;
#[path = "../support/environment.rs"]
mod environment;
mod extensions;
mod logins;
#[path = "../support/needs.rs"]
mod needs;
mod provisioning;
mod refusals;
mod server;
mod server_states;
mod starter;
#[path = "../support/statements.rs"]
mod statements;
#[path = "../support/postgresql.rs"]
mod support;
mod takeover;
#[path = "../support/waiting.rs"]
mod waiting;

use support::{majors, start, start_without_tls};

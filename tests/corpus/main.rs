//! Runs one corpus of contracts through the library's rules, the webhook over HTTPS and the CLI. The API server tests
//! run it through the controller. All share the expectations in `secret-contract/<case>/case.yaml`.

#![cfg(all(feature = "webhook", feature = "demo"))]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::indexing_slicing, missing_docs)]

mod case;
mod command_line;
mod coverage;
mod false_alarms;
#[path = "../support/json_schema.rs"]
mod json_schema;
mod rules;
mod webhook;

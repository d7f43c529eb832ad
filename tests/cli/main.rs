//! Runs Covenant's binaries as a user would, and tests their output and exit codes.
#![cfg(feature = "cli")]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::indexing_slicing, missing_docs)]

mod builds;
mod check;
mod claims;
mod connection;
mod demo;
mod docs;
mod health;
#[cfg(feature = "demo")]
mod layouts;
mod limits;
mod manifests;
mod prerequisites;
#[cfg(feature = "demo")]
mod recipes;
mod reference;
mod repository;
mod scan;
mod startup;
mod terminal;
#[cfg(feature = "demo")]
mod tools;
mod words;

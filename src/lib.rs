//! Covenant checks that Kubernetes Secrets contain what applications need, and provisions PostgreSQL databases for teams.
//!
//! [`api`], [`format`], [`go`], [`rules`] and [`status`] are the library for other crates. They compile without any Cargo
//! feature, and use no async runtime, HTTP, clock, files or logging. The other modules implement the webhook, the controller
//! and the CLI. See `docs/architecture.md` for an overview.

#![cfg_attr(
    not(all(feature = "cli", feature = "controller")),
    allow(
        dead_code,
        unused_imports,
        reason = "only the programs use some private items of the pure modules"
    )
)]

pub mod api;
pub mod controller;
pub mod format;
pub mod go;
pub mod rules;
pub mod status;

#[cfg(feature = "cli")]
pub mod cli;
#[cfg(feature = "cluster")]
pub mod cluster;
#[cfg(feature = "demo")]
pub mod controlplane;
#[cfg(feature = "cluster")]
pub mod pki;
#[cfg(feature = "cluster")]
pub mod process;
#[cfg(feature = "webhook")]
pub mod webhook;

#[doc(hidden)]
pub use controller::moved::*;

//! Covenant keeps the contracts between application teams and their Kubernetes platform.
//!
//! [`api`], [`format`], [`go`], [`rules`] and [`status`] are the library for callers: they compile without any feature, and
//! have no async runtime, HTTP, clock, file or log. The other modules are the three programs and what they share.
//! `docs/architecture.md` has the map.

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

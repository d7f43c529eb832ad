//! Static checks of the manifests: names are stable, permissions are minimal, and no file is left out. `tests/apiserver`
//! applies the same files to a real API server.
//!
//! Each check maps documents to errors. The shipped files must have none, and deliberately broken copies must have one,
//! which proves that the check can fail.
#![cfg(feature = "cli")]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::indexing_slicing, missing_docs)]

mod certificates;
#[cfg(feature = "demo")]
mod chart;
mod image;
mod kustomize;
mod library;
mod names;
mod pods;
mod policies;
mod rbac;
#[cfg(all(feature = "webhook", feature = "controller", feature = "demo"))]
mod released;
mod samples;
mod support;
mod webhook;

//! Static checks of the manifests: names are stable, permissions are minimal, and no file is left out. `tests/apiserver`
//! applies the same files to a real API server.
//!
//! Several checks run twice. They must find no error in the shipped manifests. They must also find an error in deliberately
//! broken copies, which proves that the check works.
#![cfg(feature = "cli")]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::indexing_slicing, missing_docs)]

mod certificates;
#[cfg(feature = "demo")]
mod chart;
mod chart_flags;
mod flux;
mod image;
mod kustomize;
mod names;
#[cfg(feature = "demo")]
mod old_cluster;
mod pods;
mod policies;
mod rbac;
#[cfg(all(feature = "webhook", feature = "controller", feature = "demo"))]
mod released;
mod samples;
mod support;
mod webhook;

//! The tests that need a real API server. They are all in one crate so that they can share a pool of clusters.
#![cfg(all(feature = "webhook", feature = "controller", feature = "demo"))]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::indexing_slicing, missing_docs)]

mod binding;
mod certificates;
mod check;
mod claim_admission;
mod contracts;
mod control_plane;
mod crds;
mod databases;
mod delivery;
mod gitops;
mod harness_tests;
mod injection;
mod kubeconfigs;
mod leader_election;
mod manifests;
mod monitoring;
mod openbao;
mod policies;
mod released;
mod restarts;
mod scan;
mod sync_guard;
mod watches;
mod webhook;

//! The tests that need a real API server. They are all in one crate so that they can share a pool of clusters.
#![cfg(all(feature = "webhook", feature = "controller", feature = "demo"))]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::indexing_slicing, missing_docs)]

#[allow(dead_code, unused_imports, reason = "other places use the rest of it")]
#[path = "../corpus/case/mod.rs"]
mod corpus;
#[path = "../support/environment.rs"]
mod environment;
#[allow(dead_code, unused_imports, reason = "the bar uses the rest of it")]
#[path = "../support/mod.rs"]
mod support;

mod admission_facts;
mod audit;
mod binding;
mod certificates;
mod claim_admission;
mod controller;
mod controlplane;
mod crds;
mod dataplane;
mod delivery;
mod example;
mod faults;
mod gitops;
mod injection;
mod kubeconfigs;
mod openbao;
mod policies;
mod pool;
mod released;
mod shipped;
mod supervisor;
mod webhook;

use support::{fault, installation, probe};

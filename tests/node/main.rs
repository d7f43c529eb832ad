//! End-to-end tests that install Covenant on a cluster with a real kubelet and real Pods. Run `cargo test --test node` as
//! root.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    clippy::print_stderr,
    missing_docs
)]

mod calls;
mod helm;
mod injection;
mod kustomize;
mod late_crds;
mod picture;
mod platforms;
mod release;
mod restarts;
mod rotation;
mod steps;
mod team;
mod tunnel;
mod uninstall;
mod upgrade_recipe;

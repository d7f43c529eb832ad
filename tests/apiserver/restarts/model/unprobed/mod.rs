//! A world whose workloads have no probes, so that a Pod with a wrong password is ready until it crashes. Its checks look at what
//! the Pods have read and at the workloads' specs, and never at Covenant's status.
//!
//! - `world` has two Secrets with a contract each, four workloads, and their manifests. `draw` makes it and its steps from a seed.
//! - `run` takes the steps, and has the checks.

pub mod draw;
pub mod run;
mod world;

//! A world whose Pods become ready with a wrong password, and crash before Covenant has watched them for long enough. They may
//! have probes, their team may have set a short `minReadySeconds`, and a release may come with the password.
//!
//! - `world` has two Secrets with a contract each, four workloads, and their manifests. `draw` makes it and its steps from a seed.
//! - `run` takes the steps, and `outcomes` has the checks.

pub mod draw;
mod outcomes;
pub mod run;
pub mod world;

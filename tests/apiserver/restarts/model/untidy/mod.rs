//! A world whose Pods also fail for reasons of their own: full and dead nodes, slow starts, releases, scaling, a policy that
//! refuses patches, and a busy API server. Its checks look at what the Pods have read, and never at Covenant's status.
//!
//! - `world` has one Secret, one contract and three workloads, with their troubles. `draw` makes it and its steps from a seed.
//! - `run` takes the steps, with the manifests in `objects`.
//! - `outcomes` has the checks, and their exceptions.

pub mod draw;
pub mod objects;
mod outcomes;
pub mod run;
pub mod world;

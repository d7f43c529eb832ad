//! A world whose Pods have probes, and fail only because of a Secret. Its checks replay every restart and every status.
//!
//! - `world` has the Secrets, contracts and workloads, `steps` what can happen to them, and `draw` makes both from a seed.
//! - `run` takes the steps, with the manifests in `objects`.
//! - `diary` keeps what the test has written, and `readings` says what the Pods have read.
//! - `promises` checks what must never happen, and `arrival` what must happen in the end.

mod arrival;
mod diary;
pub mod draw;
mod objects;
mod promises;
mod readings;
pub mod run;
pub mod steps;
pub mod world;

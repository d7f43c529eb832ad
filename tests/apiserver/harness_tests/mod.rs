//! Tests of the harness itself. They are here so that `cargo test` runs them, with the same pool of clusters.

mod advice;
mod audit;
mod example;
mod idle;
mod invariant_checker;
mod pool;
mod proxy;
mod report;

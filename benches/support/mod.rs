//! What the benchmarks of the tool share.

pub mod repository;
pub mod usage;

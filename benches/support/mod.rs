//! What the benchmarks of repositories and charts share.

pub mod repository;
pub mod usage;

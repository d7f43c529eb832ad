//! Tests that wait for real Leases to run out.

mod partitioned;
mod paused;

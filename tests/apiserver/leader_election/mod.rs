//! Tests that only one replica of the controller works, and that a former leader stops.

mod clocks;
mod lost_lease;
mod nightly;
mod takeover;

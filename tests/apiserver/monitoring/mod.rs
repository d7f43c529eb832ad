//! Tests of Events, metrics and alerts.

mod databases;
mod log;
mod nightly;
mod problems;

//! Tests of Events, metrics and alerts.

mod databases;
mod nightly;
mod problems;

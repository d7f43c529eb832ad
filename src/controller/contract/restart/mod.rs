//! Decides which workloads to restart after a Secret has changed. Except for `execute`, these modules do no I/O and read no
//! clock.
//!
//! `keys` decides which keys count, and [`content`] detects that they changed. [`count`] counts the Pods that started before
//! the change. [`plan`] decides what to report and which workload to restart. [`progress`] tracks the rollout of a restart.

pub mod content;
pub mod count;
#[cfg(feature = "controller")]
pub(crate) mod execute;
mod keys;
pub mod plan;
pub mod progress;
#[cfg(test)]
mod tests;

use jiff::{SignedDuration, Timestamp};

/// `time + duration`, saturating. The times come from API objects that users can edit, so the sum can overflow.
fn after(time: Timestamp, duration: SignedDuration) -> Timestamp {
    time.checked_add(duration).unwrap_or(Timestamp::MAX)
}

//! Follows a changed Secret to its Pods. Pure: facts and `now` are arguments.
//!
//! [`content`] finds out whether the Secret changed, [`count`] which Pods started before that, and [`plan`] what to report
//! and which workload to restart. [`progress`] follows a restart to its end.

pub mod content;
pub mod count;
#[cfg(feature = "controller")]
pub(crate) mod execute;
pub mod plan;
pub mod progress;
#[cfg(test)]
mod tests;

use jiff::{SignedDuration, Timestamp};

/// `time + duration`. Times come from objects, so the sum can overflow.
fn after(time: Timestamp, duration: SignedDuration) -> Timestamp {
    time.checked_add(duration).unwrap_or(Timestamp::MAX)
}

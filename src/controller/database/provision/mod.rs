//! Decides the next step in creating or dropping a database, from the verdicts of `ownership`. No I/O and no clock.

mod drop;
mod drop_report;
mod ensure;
mod import;
mod instance_notes;
pub(super) mod login_advice;
#[cfg(test)]
mod tests;

pub use super::ownership::reassigned;
pub use drop::{DropAction, DropCause};
pub(crate) use drop::{drop_conflict, next_drop};
pub use drop_report::{DropBlocker, DropBlockers, Remains};
pub use ensure::Blocker;
pub(crate) use ensure::{Creation, next_creation};
pub use import::{import_faults, import_note};
pub use instance_notes::server_notes;

pub use super::compat::provision::*;

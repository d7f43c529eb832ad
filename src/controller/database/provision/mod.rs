//! Decides the next provisioning step from an inspection of the server. No I/O and no clock.
//!
//! Covenant changes only what it owns, even if the server would permit more. It owns a role whose comment is the [`marker`]
//! with the PostgreSQLDatabase's UID, and a database that belongs to such a role.

mod drop;
mod drop_report;
mod ensure;
mod import;
#[cfg(test)]
mod tests;

pub(crate) use drop::marked_roles;
pub use drop::{DropAction, DropCause, lost_marker, next_drop_action};
pub use drop_report::{DropBlocker, DropBlockers, Remains};
pub use ensure::{Blocker, Wanted, reassigned};
pub(crate) use ensure::{Creation, Progress};
pub use import::{import_faults, import_note, is_still_imported};

pub use super::compat::provision::*;

//! Decides the next provisioning step from an inspection of the server. No I/O and no clock.
//!
//! Covenant changes only what it owns, even if the server would permit more. It owns a role whose comment is the [`marker`]
//! with the PostgreSQLDatabase's UID, and a database that belongs to such a role.

mod deprecated;
mod drop;
mod drop_report;
mod endpoint;
mod ensure;
mod facts;
mod import;
mod notes;
#[cfg(feature = "controller")]
mod ownership;
mod server;
mod settings;
#[cfg(test)]
mod tests;

pub use deprecated::Action;
pub(crate) use drop::marked_roles;
pub use drop::{DropAction, DropCause, lost_marker, next_drop_action};
pub use drop_report::{DropBlocker, DropBlockers, Remains};
pub use endpoint::Endpoint;
pub(crate) use ensure::Creation;
pub use ensure::{Blocker, StoredState, Wanted, reassigned};
pub use facts::{Found, FoundDatabase, FoundRole, MarkedRole, ServerInfo, drop_name, marked_uid, marker};
pub use import::{import_faults, import_note, is_still_imported};
pub use notes::setup_notes;
#[cfg(feature = "controller")]
pub(crate) use ownership::{foreign_relations, foreign_tables_note, twin_tables_note};
pub use server::{server_faults, server_notes};
pub use settings::{Locale, needs_connection_limit, roles_without_admin_option};

#[doc(hidden)]
#[expect(deprecated, reason = "the released path")]
pub use super::rotation::deprecated::switch_blockers;
#[doc(hidden)]
pub use super::rotation::{
    Consumer, Method, Overlap, OverlapStep, Reset, Retirement, Rotation, RotationPlanner, Waiting,
    name_blocker, twin_name,
};

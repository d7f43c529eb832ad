//! Describes a PostgreSQL server as plain data: its endpoint, its catalog, and the names that Covenant uses there. Also has
//! the checks that need nothing but this data. No I/O and no clock.

mod catalog;
mod endpoint;
mod names;
mod notes;
mod requirements;
mod settings;
#[cfg(feature = "controller")]
mod tables;

pub use catalog::{Catalog, CatalogDatabase, CatalogRole, MarkedRole, ServerInfo};
pub use endpoint::Endpoint;
pub(crate) use names::other_login;
pub use names::{drop_name, marked_uid, marker, twin_name};
pub use notes::setup_notes;
pub(crate) use requirements::NEWEST;
pub use requirements::server_faults;
pub use settings::{Locale, needs_connection_limit, roles_without_admin_option};
#[cfg(feature = "controller")]
pub(crate) use tables::{foreign_relations, foreign_tables_note, twin_tables_note};

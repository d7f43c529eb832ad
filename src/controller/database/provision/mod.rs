//! What a database needs on its server: what was found there goes in, the one next thing to do comes out. No I/O, no clock,
//! no SQL.
//!
//! Evidence decides, never what the server would let us do: a role is ours if its comment is our [`marker`], a database if
//! such a role owns it. Anything else of that name belongs to somebody else and is left alone.

mod endpoint;
mod ensure;
mod facts;
mod import;
mod leave;
mod server;
#[cfg(test)]
mod tests;

pub use endpoint::Endpoint;
pub use ensure::{Action, Kept, Obstacle, Wanted};
pub use facts::{Found, FoundDatabase, FoundRole, MarkedRole, Survey, marked_uid, marker, parked_name};
pub use import::{import_faults, is_still_imported};
pub use leave::{Leaving, leave};
pub use server::{server_faults, server_notes};

//! Tests that Ready rests on evidence when two things go wrong at once. A failure to look neither makes a Tenant Ready nor
//! takes Ready from one that works.
//!
//! The assertions cover every version that the Tenant has had, not only the last one.

mod last_seen;
mod outages;
mod secrets;
pub mod store;

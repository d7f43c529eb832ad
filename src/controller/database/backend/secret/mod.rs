//! The Tenant's Secret: reads it, tries the credentials that it will hold, and delivers them.

pub(super) mod deliver;
mod delivery_check;
pub(super) mod read;
mod rotation_status;
mod try_login;

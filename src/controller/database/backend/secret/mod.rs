//! The Tenant's Secret: reads it, tries the credentials that it will hold, and delivers them.

pub(super) mod deliver;
pub(super) mod delivery_check;
pub(super) mod read;
pub(super) mod try_login;

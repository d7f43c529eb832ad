//! Long tests of grants.

mod crashes;
mod recipes;
mod takeover;

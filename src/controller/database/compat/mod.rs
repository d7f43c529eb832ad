//! What only code written against earlier versions of this crate needs: former paths, names and planners.
//!
//! A module that had such items re-exports its namesake here with one glob import, and `provision` is re-exported
//! whole. Nothing else uses this module.
#![expect(deprecated, reason = "these items use each other")]

pub(super) mod binding;
mod overlap;
mod ownership;
#[cfg(feature = "controller")]
mod postgres;
pub mod provision;
mod reset;
pub(crate) mod root;
pub(super) mod rotation;

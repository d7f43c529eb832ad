//! What only code written against earlier versions of this crate needs: former paths, names and planners.
//!
//! A module that had such items re-exports its namesake here with one glob import, and `provision` is re-exported
//! whole. Every function here is deprecated, and only the tests of released paths call one: a test that went through a
//! wrapper would miss the inputs that the wrapper leaves out. `tests/layering` checks both.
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

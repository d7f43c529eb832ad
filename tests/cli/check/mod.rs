//! `covenant check`, the real binary: what it says, in which form, and with which exit code.

mod bad_input;
mod facts;
mod formats;
pub(crate) mod harness;
mod incidents;
mod input;
mod others;
mod output;
mod pasting;
mod people;
mod typing;

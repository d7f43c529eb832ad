//! Runs the real `covenant check` binary, and tests its messages, output formats and exit codes.

mod bad_input;
mod facts;
mod formats;
pub(crate) mod harness;
mod incidents;
mod input;
#[cfg(feature = "demo")]
mod kubectl;
mod others;
mod output;
mod pasting;
mod patterns;
mod people;
mod typing;

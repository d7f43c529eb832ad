//! Go semantics in Rust, pure: regular expressions, durations, quoting. Nothing of Kubernetes lives here.
//!
//! Kubernetes users know these syntaxes from Go, so a pattern, a duration and a quoted value behave exactly
//! as in Go, including error messages. The reference is Go 1.27, with the Unicode tables of `regex-syntax`
//! (Unicode 16).

pub mod duration;
pub mod quote;
pub mod regexp;
mod unicode;

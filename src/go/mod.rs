//! Go's regular expressions, durations and string quoting, implemented in Rust. This module does no I/O and has no
//! Kubernetes code.
//!
//! Kubernetes users know these syntaxes from Go, so they behave exactly as in Go, including the error messages. The
//! reference is Go 1.27, but the Unicode tables are those of `regex-syntax` (Unicode 16).

pub mod duration;
pub mod quote;
pub mod regexp;
mod unicode;

//! What every long-running process needs: flags, telemetry, the clock, health endpoints, signals.
//!
//! [`exit::run`] wraps `main`, and installs the panic hook and the TLS provider. The process then reads its
//! flags, starts the log and binds the metrics listener before it begins its work. A configuration error is
//! one line on standard error and exit code 2.
//!
//! Nothing here is specific to a rule or a kind.

pub mod clock;
pub mod exit;
pub mod flags;
pub mod health;
pub mod listener;
pub mod metrics;
pub mod signals;
pub mod telemetry;

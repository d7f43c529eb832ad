//! The three controllers: [`contract`], [`database`] and [`certificates`]. `runtime` schedules their reconciles, and `run`
//! is the entry point of the process.
//!
//! Each controller has a planner that decides without I/O. The planners compile without any Cargo feature; the modules that
//! do I/O need the feature `controller`.

pub mod certificates;
pub mod contract;
pub mod database;
#[cfg(feature = "controller")]
mod flags;
#[cfg(feature = "controller")]
mod metrics;
pub(crate) mod moved;
mod object_name;
#[cfg(feature = "controller")]
mod problems;
#[cfg(feature = "controller")]
mod run;
#[cfg(feature = "controller")]
mod runtime;
mod write_time;

#[cfg(feature = "controller")]
#[doc(hidden)]
pub use self::database::{DatabaseController as BindingProcess, backend::PostgresBackend as Servers};
#[cfg(feature = "controller")]
pub use self::{
    certificates::Process as CertificatesProcess,
    flags::{Certificates, Flags},
    run::run,
};
pub use object_name::ObjectName;

/// Adds the controller's metrics to `registry`, so that their names can be read without running a controller.
#[cfg(feature = "controller")]
pub fn register_metrics(registry: &mut prometheus_client::registry::Registry) {
    metrics::Metrics::register(registry);
}

//! The controllers, one folder each: [`contract`], [`database`] and [`certificates`]. `runtime` runs their reconciles, and
//! `run` is the whole process.
//!
//! Each has a planner that decides without I/O. The planners compile without any feature; the modules that do I/O need the
//! feature `controller`.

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
mod run;
#[cfg(feature = "controller")]
mod runtime;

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

//! The controller of PostgreSQLInstance, PostgreSQLDatabase and PostgreSQLTenant.

#[cfg(feature = "controller")]
pub mod backend;
pub mod binding;
#[cfg(feature = "controller")]
pub mod credentials;
#[cfg(feature = "controller")]
pub mod delivery;
#[cfg(feature = "controller")]
pub mod postgres;
pub mod provision;
#[cfg(feature = "controller")]
pub(super) mod reconcile;

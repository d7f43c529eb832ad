//! The controller of PostgreSQLInstance, PostgreSQLDatabase and PostgreSQLTenant.
//!
//! Start with `reconcile`: one loop for all three kinds. It asks the `store` for the next step, which [`binding`] decides, and
//! either writes an object through `api` or runs an action on the [`backend`]. `watches` keep the store up to date.
//!
//! The backend works outside these objects: [`provision`] decides the next statement, [`postgres`] runs it, [`credentials`]
//! stores passwords, [`rotation`] replaces them, and [`delivery`] writes the Tenant's Secret. None of them knows the store or the queue.

#[cfg(feature = "controller")]
mod api;
#[cfg(feature = "controller")]
pub mod backend;
pub mod binding;
#[cfg(feature = "controller")]
mod controller;
#[cfg(feature = "controller")]
pub mod credentials;
#[cfg(feature = "controller")]
pub mod delivery;
#[cfg(feature = "controller")]
pub mod postgres;
pub mod provision;
#[cfg(feature = "controller")]
mod reconcile;
pub mod rotation;
#[cfg(feature = "controller")]
mod store;
#[cfg(feature = "controller")]
mod uninstall;
#[cfg(feature = "controller")]
mod watches;

#[cfg(feature = "controller")]
pub use controller::DatabaseController;

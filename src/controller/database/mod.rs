//! The controller of PostgreSQLInstance, PostgreSQLDatabase and PostgreSQLTenant.
//!
//! Start reading at `reconcile`, the loop that all three kinds share. It asks the in-memory `store` for the next step, which
//! [`binding`] decides. It then either writes an object through `api` or calls the [`backend`]. `watches` keeps the store up
//! to date.
//!
//! The backend works on PostgreSQL servers and Secrets: `duties` decides the next step, with help from `ownership` and
//! [`rotation`]. [`postgres`] runs the SQL, [`credentials`] stores passwords, and [`delivery`] writes the Tenant's Secret.
//! [`objects`] and [`server`] hold the plain data that all of them share. The modules form layers, which
//! `tests/layering` lists.

#[cfg(feature = "controller")]
mod activity;
#[cfg(feature = "controller")]
mod api;
#[cfg(feature = "controller")]
pub mod backend;
pub mod binding;
pub(super) mod compat;
#[cfg(feature = "controller")]
mod controller;
#[cfg(feature = "controller")]
pub mod credentials;
#[cfg(feature = "controller")]
pub mod delivery;
mod duties;
mod grants;
pub mod objects;
mod ownership;
#[cfg(feature = "controller")]
pub mod postgres;
#[cfg(feature = "controller")]
mod reconcile;
pub mod rotation;
pub mod server;
#[cfg(feature = "controller")]
mod start;
#[cfg(feature = "controller")]
mod store;
#[cfg(feature = "controller")]
mod uninstall;
#[cfg(feature = "controller")]
mod watches;

#[cfg(feature = "controller")]
pub use activity::Activity;
pub use compat::provision;
#[cfg(feature = "controller")]
pub use controller::DatabaseController;

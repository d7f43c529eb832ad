//! The controller of SecretContracts: evaluates each against its Secret and workloads, and restarts outdated Pods.

#[cfg(feature = "controller")]
mod injection;
#[cfg(feature = "controller")]
mod last_secret;
#[cfg(feature = "controller")]
pub(super) mod reconcile;
#[cfg(feature = "controller")]
mod references;
pub mod restart;
#[cfg(feature = "controller")]
mod sync_guard;
#[cfg(feature = "controller")]
pub(super) mod watches;

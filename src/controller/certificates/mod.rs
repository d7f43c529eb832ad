//! The controller of the webhook's certificates and its configurations: [`plan`] decides, the other modules read and write.
//!
//! A reconcile reads the configurations and, if the controller is the CA, the two Secrets, and takes one
//! step. It runs when one of them changes, when the plan requests it, and every 45 s, because renewal depends
//! on the wall clock.

#[cfg(feature = "controller")]
mod canary;
#[cfg(feature = "controller")]
mod execute;
#[cfg(feature = "controller")]
mod observe;
pub mod plan;
#[cfg(feature = "controller")]
mod process;
#[cfg(feature = "controller")]
mod reconcile;
#[cfg(feature = "controller")]
mod repairs;

#[cfg(feature = "controller")]
pub use process::Process;

//! The adapter to the API server: clients, watches, reads, writes. No rule lives here.
//!
//! It is the only place that turns Kubernetes objects into [`facts`](crate::rules::facts), and the only one that writes.

pub(crate) mod backoff;
pub mod client;
pub mod contract_cache;
pub mod contract_facts;
#[cfg(feature = "cli")]
pub(crate) mod discovery;
pub mod events;
pub mod fence;
pub mod injection;
pub mod lease;
pub mod objects;
pub mod pages;
pub mod request;
pub mod stored_secret;
pub mod view;
pub mod watch;
pub mod workloads;

//! Tests of a contract's status. They run the controller binary against a real API server, with its production service
//! account and RBAC roles. No webhook runs in these tests.

mod definitions;
mod external_secrets;
mod fingerprint;
mod leaks;
mod nightly;
mod slow_writes;
mod status;
mod stored;
mod workloads;

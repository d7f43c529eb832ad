//! Tests of the webhook's serving certificate on a real API server: loading it from a Secret, issuing it from the
//! controller's CA, renewal, CA rotation, corrupted Secrets and crashes.
//!
//! These tests run serially, because the Secrets and the webhook configuration have fixed names. Each test starts from the
//! unmodified manifests.

mod authority;
mod clients;
mod crashes;
mod drift;
mod emergency;
mod external;
mod injection;
mod nightly;
mod secret_source;
mod trust;

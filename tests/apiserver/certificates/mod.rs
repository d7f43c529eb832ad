//! The webhook's certificate on a real API server: loaded from a Secret or issued by the controller's CA,
//! through renewals, rotations, damage and crashes.
//!
//! The Secrets and the configuration have fixed names, so these tests run serially, each from the shipped
//! manifests.

mod authority;
mod clients;
mod crashes;
mod drift;
mod emergency;
mod external;
mod material;
mod rotation;
mod secret_source;
mod trust;

use crate::support::certificates as harness;
use harness::{steady, tls};

//! Syntax checks of values and names: JSON, URI, PEM, RFC 3339, environment names, Kubernetes names. They are
//! pure, and a check of a Secret value returns only yes or no, never a position or reason.
//!
//! Value checks take bytes and do not copy them, except that the URI check copies a host list and zeroizes
//! it. Name checks return the API server's own messages, because names are part of a spec and not secret.
//!
//! A format for keys has its parser here, its name in `api/secret_contract/effective.rs`, and its check in
//! `rules/secret_contract/state/keys.rs`.

pub mod env_name;
pub mod json;
pub mod name;
pub mod pem;
pub mod rfc3339;
pub mod shell;
pub(crate) mod sql;
pub mod uri;

pub use name::{dns_label, dns_subdomain, qualified_name, secret_key};

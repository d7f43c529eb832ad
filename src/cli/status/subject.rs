//! An object that `covenant status` has read from the cluster, and the errors for objects that it could not read.

use serde_json::Value;

use super::report::Report;
use crate::api::Kind;
use crate::cli::exit::Failure;
use crate::cli::server::failed_read;
use crate::rules::facts::ReadFailure;

/// An object from the cluster, with the report on its status.
pub(super) struct Subject {
    pub(super) kind: Kind,
    pub(super) object: Value,
    pub(super) report: Report,
    /// Whether the object was named on the command line. If so, its Events are shown even if it is Ready.
    pub(super) is_named: bool,
    /// Whether the object must be Ready for the command to exit with code 0.
    pub(super) counts: bool,
}

impl Subject {
    pub(super) fn new(kind: Kind, object: Value) -> Self {
        Self { kind, report: Report::of(kind, &object), object, is_named: false, counts: true }
    }
}

/// A message suffix such as ` in namespace shop`.
pub(super) fn place(is_namespaced: bool, namespace: Option<&str>) -> String {
    match namespace {
        _ if !is_namespaced => String::new(),
        Some(namespace) => format!(" in namespace {namespace}"),
        None => " in any namespace".to_owned(),
    }
}

/// Converts a failed get or list request to an error message with a remedy.
pub(super) fn unreadable(kind: Kind, verb: &str, namespace: Option<&str>, failure: ReadFailure) -> Failure {
    let place = place(kind.namespaced(), namespace);
    let role = match kind {
        Kind::SecretContract => "covenant-contract-viewer",
        Kind::PostgreSQLTenant => "covenant-tenant-viewer",
        Kind::PostgreSQLInstance | Kind::PostgreSQLDatabase => "covenant-resource-admin",
    };
    match failure {
        ReadFailure::Status(401 | 403) => Failure::new(
            format!("you may not {verb} {}{place}", kind.resource()),
            format!("an administrator can bind the ClusterRole {role} to you"),
        ),
        ReadFailure::Status(404) => Failure::new(
            format!("the cluster does not know the kinds of {}", kind.group()),
            "Covenant is not installed there: choose another cluster with --context, or install it",
        ),
        other => failed_read(&format!("{} cannot be read{place}", kind.resource()), other),
    }
}

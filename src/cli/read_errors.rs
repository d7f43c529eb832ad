//! The errors for Covenant's objects that a command cannot read from the cluster.

use super::exit::Failure;
use super::server::failed_read;
use crate::api::Kind;
use crate::format::shell;
use crate::rules::facts::ReadFailure;

/// A message suffix such as ` in namespace shop`.
pub(super) fn place(is_namespaced: bool, namespace: Option<&str>) -> String {
    if !is_namespaced {
        return String::new();
    }
    match namespace {
        Some(namespace) => format!(" in namespace {namespace}"),
        None => " in any namespace".to_owned(),
    }
}

/// Converts a failed get or list request to an error message with a remedy.
pub(super) fn unreadable(kind: Kind, verb: &str, namespace: Option<&str>, failure: ReadFailure) -> Failure {
    let place = place(kind.namespaced(), namespace);
    match failure {
        ReadFailure::Status(401 | 403) => {
            // A team may read only its own namespaces, so the likeliest cause is a forgotten flag.
            let first = if kind.namespaced() && namespace.is_some() {
                "if you mean another namespace, name it with -n. Otherwise, "
            } else {
                ""
            };
            refusal(kind, verb, namespace, first)
        }
        ReadFailure::Status(404) => Failure::new(
            format!("the cluster does not know the kinds of {}", kind.group()),
            "Covenant is not installed there: choose another cluster with --context, or install it",
        ),
        other => failed_read(&format!("{} cannot be read{place}", kind.resource()), other),
    }
}

/// The error for a missing permission in a namespace that is known to be the user's.
pub(super) fn forbidden(kind: Kind, verb: &str, namespace: Option<&str>) -> Failure {
    refusal(kind, verb, namespace, "")
}

fn refusal(kind: Kind, verb: &str, namespace: Option<&str>, first: &str) -> Failure {
    let remedy = match kind {
        Kind::SecretContract => {
            "ask a cluster administrator to bind the ClusterRole covenant-contract-viewer to you, or \
             covenant-contract-editor if you also write contracts; the built-in roles view and edit do not include these \
             permissions"
        }
        Kind::PostgreSQLTenant => {
            "ask a cluster administrator to bind the ClusterRole covenant-tenant-viewer to you"
        }
        // The only shipped role for reading all of these can also drop every database.
        Kind::PostgreSQLInstance | Kind::PostgreSQLDatabase => "ask the platform team, which manages them",
    };
    let place = place(kind.namespaced(), namespace);
    Failure::new(format!("you may not {verb} {}{place}", kind.resource()), format!("{first}{remedy}"))
}

/// The error for a named object that does not exist.
pub(super) fn not_found(kind: Kind, namespace: Option<&str>, name: &str) -> Failure {
    let title = namespace.map_or_else(|| name.to_owned(), |namespace| format!("{namespace}/{name}"));
    let remedy = match namespace {
        Some(namespace) => format!(
            "kubectl get {} --namespace {} lists the existing ones; use -A for all namespaces",
            kind.resource(),
            shell::quote(namespace)
        ),
        None => format!("kubectl get {} lists the existing ones", kind.resource()),
    };
    Failure::new(format!("there is no {kind} {title}"), remedy)
}

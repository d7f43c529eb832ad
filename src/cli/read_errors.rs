//! The errors for Covenant's objects that a command cannot read from the cluster.

use super::exit::Failure;
use super::kinds::short_name;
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

/// The warning for an empty result, if the user may not see whether the namespace exists.
pub(super) fn nothing_in(namespace: &str) -> String {
    format!("nothing was found in namespace {namespace}, which may not exist; check its name")
}

/// Like [`place`], for a request that has failed. A user who may not list all namespaces may still list some.
pub(super) fn scope(is_namespaced: bool, namespace: Option<&str>) -> String {
    if is_namespaced && namespace.is_none() {
        return " across namespaces".to_owned();
    }
    place(is_namespaced, namespace)
}

/// Like [`unreadable`], for a list whose namespaces the user has chosen with `-n` or `-A`.
pub(super) fn unlistable(kind: Kind, namespace: Option<&str>, failure: ReadFailure) -> Failure {
    if kind.namespaced() && namespace.is_none() && matches!(failure, ReadFailure::Status(403)) {
        let what = format!("you may not list {} across namespaces", kind.resource());
        return Failure::new(what, "in place of -A, name your namespace with -n");
    }
    unreadable(kind, "list", namespace, failure)
}

/// Converts a failed get or list request to an error message with a remedy.
pub(super) fn unreadable(kind: Kind, verb: &str, namespace: Option<&str>, failure: ReadFailure) -> Failure {
    let place = scope(kind.namespaced(), namespace);
    match failure {
        ReadFailure::Status(401 | 403) => {
            let first = match (kind.namespaced(), namespace) {
                // A team may read only its own namespaces, so the likeliest cause is a forgotten flag.
                (true, Some(_)) => "if you mean another namespace, name it with -n. Otherwise, ",
                (true, None) => "a RoleBinding is not enough, so ",
                (false, _) => "",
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
    let place = scope(kind.namespaced(), namespace);
    Failure::new(format!("you may not {verb} {}{place}", kind.resource()), format!("{first}{remedy}"))
}

/// The error for a named object that does not exist.
pub(super) fn not_found(kind: Kind, namespace: Option<&str>, name: &str) -> Failure {
    let title = namespace.map_or_else(|| name.to_owned(), |namespace| format!("{namespace}/{name}"));
    let remedy = match namespace {
        Some(namespace) => {
            let list = format!("covenant status {}", short_name(kind));
            let namespace = shell::quote(namespace);
            format!(
                "{list} --namespace {namespace} lists the existing ones. To look in all namespaces: {list} -A"
            )
        }
        None => format!("kubectl get {} lists the existing ones", kind.resource()),
    };
    Failure::new(format!("there is no {kind} {title}"), remedy)
}

#[cfg(test)]
mod tests {
    use super::*;

    const TENANT: Kind = Kind::PostgreSQLTenant;

    #[test]
    fn a_refused_list_suggests_a_namespace_only_if_the_command_takes_one() {
        let refused = || ReadFailure::Status(403);
        for (failure, expected) in [
            (
                unlistable(TENANT, None, refused()),
                "across namespaces; in place of -A, name your namespace with -n",
            ),
            (unlistable(TENANT, Some("shop"), refused()), "in namespace shop; if you mean another namespace"),
            (unlistable(Kind::PostgreSQLDatabase, None, refused()), ".top; ask the platform team"),
            (unreadable(TENANT, "list", None, refused()), "across namespaces; a RoleBinding is not enough"),
        ] {
            assert!(failure.to_string().contains(expected), "{failure}");
        }
    }

    #[test]
    fn a_missing_tenant_is_looked_for_with_whole_commands() {
        assert_eq!(
            not_found(TENANT, Some("shop"), "orders").to_string(),
            "there is no PostgreSQLTenant shop/orders; covenant status pgt --namespace shop lists the existing ones. To \
             look in all namespaces: covenant status pgt -A"
        );
    }
}

//! `check --server`: reads objects that are missing from the input from the user's cluster.

use crate::api::Kind;
use crate::cli::server::Server;
use crate::rules::facts::{ContractFacts, Lookup, ReadFailure};
use crate::rules::world::Objects;

/// Completes `facts` with objects from the cluster. Each object that the input lacks (`NotInInput`) is taken from `stored`,
/// the result of the cluster lookup.
pub(crate) fn complete(facts: &mut ContractFacts, stored: ContractFacts) {
    if matches!(facts.secret, Lookup::NotInInput) {
        facts.secret = stored.secret;
    }
    if matches!(facts.external_secret, Some(Lookup::NotInInput)) {
        facts.external_secret = stored.external_secret;
    }
    for (given, stored) in facts.workloads.iter_mut().zip(stored.workloads) {
        if matches!(given, Lookup::NotInInput) {
            *given = stored;
        }
    }
}

/// Lists the cluster's PostgreSQL Instances, Databases and Tenants. Failures are added to `diagnostics`.
pub(crate) fn claims(server: &Server, diagnostics: &mut Vec<String>) -> Objects {
    let mut objects = Objects::new();
    let mut complete = true;
    let mut forbidden = Vec::new();
    for kind in Kind::POSTGRESQL {
        let listed = server.list(kind, None);
        complete &= listed.is_ok();
        match listed {
            Ok(found) => objects.replace(kind, found),
            Err(ReadFailure::Status(403)) => forbidden.push(format!("{kind}s")),
            Err(failure) => {
                diagnostics.push(format!("{}; conflicts with them are not checked", not_read(kind, failure)));
            }
        }
    }

    if !forbidden.is_empty() {
        diagnostics.push(format!(
            "you may not list {} everywhere, so it is not known whether a database or role name is already taken; \
             kubectl apply --dry-run=server checks that",
            forbidden.join(", ")
        ));
    }

    objects.set_complete(complete);
    objects
}

/// Formats the warning that the cluster's objects of `kind` could not be read.
pub(crate) fn not_read(kind: Kind, failure: ReadFailure) -> String {
    let why = match failure {
        ReadFailure::Status(403) => "you may not read them".to_owned(),
        ReadFailure::Status(404) => "the cluster does not have this kind".to_owned(),
        other => other.to_string(),
    };
    format!("the stored {} are not known: {why}", kind.plural())
}

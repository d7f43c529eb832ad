//! Collects a namespace's objects, and the cluster-scoped Databases and Instances that they use.

use std::collections::BTreeSet;

use serde_json::Value;

use super::subject::{Subject, Subjects};
use crate::api::Kind;
use crate::cli::exit::{Failure, tell};
use crate::cli::read_errors::{forbidden, unlistable};
use crate::cli::server::Server;
use crate::cli::view::{DatabaseView, TenantView};
use crate::format::shell::quote;
use crate::rules::facts::ReadFailure;

/// Lists the Covenant objects in `namespace`, ordered by kind. If `namespace` is `None`, lists those of the whole cluster.
///
/// A namespace's list also has the Instances and Databases that its Tenants use. They do not affect the exit code.
///
/// # Errors
///
/// Fails if none of the kinds can be listed.
pub(super) fn of(server: &Server, namespace: Option<&str>) -> Result<Subjects, Failure> {
    let place = |kind: Kind| if kind.namespaced() { namespace } else { None };
    let listed = Kind::ALL.map(|kind| (kind, server.list(kind, place(kind))));
    let [_, _, databases, tenants] = listed.each_ref().map(|(_, found)| found.as_deref().unwrap_or_default());
    let used = used(namespace, tenants, databases);
    let has_tenants = !tenants.is_empty();
    let has_nothing = listed.iter().all(|(_, found)| found.is_err());
    let lacks_contracts = matches!(listed, [(_, Err(ReadFailure::Status(403))), .., (_, Ok(_))]);

    let mut subjects = Vec::new();
    let mut failures: Vec<Failure> = Vec::new();
    let mut hidden = Vec::new();
    for (kind, found) in listed {
        let is_own = kind.namespaced() || namespace.is_none();
        match found {
            Ok(objects) => {
                let all = objects
                    .into_iter()
                    .map(|object| Subject { counts: is_own, ..Subject::new(kind, object) });
                subjects.extend(all.filter(|one| is_own || used.contains(&(kind, one.report.name.clone()))));
            }
            Err(ReadFailure::Status(401 | 403)) if !kind.namespaced() => hidden.push(format!("{kind}s")),
            Err(ReadFailure::Status(403)) if lacks_contracts => {
                failures.push(forbidden(kind, "list", namespace));
            }
            Err(failure) => {
                let failure = unlistable(kind, namespace, failure);
                if !failures.contains(&failure) {
                    failures.push(failure);
                }
            }
        }
    }

    if has_nothing && !failures.is_empty() {
        return Err(failures.swap_remove(0));
    }

    failures.iter().for_each(tell);
    if lacks_contracts {
        let place = namespace.map_or_else(|| "-A".to_owned(), |name| format!("--namespace {}", quote(name)));
        tell(format!("to check only the Tenants: covenant status pgt {place}"));
    }
    if has_tenants && !hidden.is_empty() {
        tell(format!(
            "{} are not shown: the platform team manages them, and you may not list them",
            hidden.join(" and ")
        ));
    }
    Ok((subjects, failures.first().map(|_| "not all kinds could be listed".to_owned())))
}

/// Returns the kind and name of each Database and Instance that the namespace's Tenants use.
fn used(namespace: Option<&str>, tenants: &[Value], databases: &[Value]) -> BTreeSet<(Kind, String)> {
    let named = |kind, name: Option<&str>| Some((kind, name?.to_owned()));
    let mut used = BTreeSet::new();
    for tenant in tenants.iter().map(TenantView::of) {
        used.extend(named(Kind::PostgreSQLDatabase, tenant.database_ref()));
        used.extend(named(Kind::PostgreSQLDatabase, tenant.recorded_database()));
        used.extend(named(Kind::PostgreSQLInstance, tenant.instance()));
    }

    for database in databases.iter().map(DatabaseView::of) {
        let is_held_here = database.holder().is_some_and(|holder| holder.namespace.as_deref() == namespace);
        let own = (Kind::PostgreSQLDatabase, database.metadata.name.clone());
        if is_held_here || used.contains(&own) {
            used.insert(own);
            used.extend(named(Kind::PostgreSQLInstance, Some(&database.instance)));
        }
    }
    used
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_databases_and_instances_in_use_are_listed() {
        let database = |name: &str, namespace: &str, instance: &str| json!({"metadata": {"name": name}, "spec": {"tenantRef": {"namespace": namespace}, "instanceRef": {"name": instance}}});
        let databases = vec![
            database("kept", "shop", "old"),
            database("other", "mail", "mail"),
            database("asked", "", "new"),
        ];
        let tenant = json!({"metadata": {"name": "web"}, "spec": {"databaseRef": {"name": "asked"}}});
        let (database, instance) = (Kind::PostgreSQLDatabase, Kind::PostgreSQLInstance);
        let expected = [(database, "asked"), (database, "kept"), (instance, "new"), (instance, "old")];
        let expected = BTreeSet::from(expected.map(|(kind, name)| (kind, name.to_owned())));
        assert_eq!(used(Some("shop"), &[tenant], &databases), expected);
    }
}

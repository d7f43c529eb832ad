//! Reads what the reports on Tenants and Databases need beside those objects, with a number of requests that does not grow with
//! theirs.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use serde_json::Value;

use crate::api::Kind;
use crate::api::postgresql_database::access::AccessKind;
use crate::cli::json::namespace_of;
use crate::cli::server::{Metadata, Server};
use crate::cli::view::{DatabaseView, Target, TenantView};
use crate::rules::facts::{Lookup, ReadFailure};
use crate::scan::SecretName;

/// Up to this many objects of a kind are read by name. So are more, if the user may not list them.
const FEW: usize = 10;

#[derive(Default)]
pub(super) struct Related {
    objects: BTreeMap<Target, Result<Value, ReadFailure>>,
    /// The verified Databases by Instance and role, if any of the subjects has guests.
    by_role: HashMap<(String, String), Value>,
    /// The Tenants' Secrets that the user may read.
    secrets: BTreeMap<SecretName, Metadata>,
}

impl Related {
    /// Each of `subjects` has its kind, and whether it was named. `namespace` is that of their Tenants, or `None` for all.
    pub(super) fn read(server: &Server, subjects: &[(Kind, &Value, bool)], namespace: Option<&str>) -> Self {
        let of_kind = |kind| subjects.iter().filter(move |it| it.0 == kind).map(|it| it.1);
        let tenants: Vec<_> = of_kind(Kind::PostgreSQLTenant).map(TenantView::of).collect();
        let databases: Vec<_> = of_kind(Kind::PostgreSQLDatabase).map(DatabaseView::of).collect();

        let known = subjects.iter().filter(|(kind, ..)| *kind != Kind::SecretContract);
        let objects =
            known.map(|&(kind, object, _)| (Target::of(kind, object), Ok(object.clone()))).collect();
        let mut related = Self { objects, ..Self::default() };
        related.add(server, tenants.iter().filter_map(TenantView::database_target).collect());
        related.add(server, databases.iter().filter_map(DatabaseView::holder).collect());
        let named = subjects.iter().filter(|(_, _, is_named)| *is_named);
        related
            .add(server, named.filter_map(|(kind, object, _)| related.instance_of(*kind, object)).collect());
        related.add_secrets(server, tenants.iter().filter_map(secret_of).collect(), namespace);

        let mut roles =
            databases.iter().flat_map(|database| &database.status.access).flat_map(|list| &list.roles);
        if roles.any(|role| role.is(AccessKind::Guest)) {
            for object in server.list(Kind::PostgreSQLDatabase, None).unwrap_or_default() {
                let database = DatabaseView::of(&object).parsed;
                if database.status.identity.is_some() {
                    related.by_role.insert((database.instance, database.login_role), object);
                }
            }
        }
        related
    }

    /// Reads those of `targets` that are not known yet. They are all of one kind.
    pub(super) fn add(&mut self, server: &Server, mut targets: BTreeSet<Target>) {
        targets.retain(|target| !self.objects.contains_key(target));
        let Some(kind) = targets.first().map(|first| first.kind) else { return };
        if targets.len() > FEW
            && let Ok(all) = server.list(kind, None)
        {
            return self
                .objects
                .extend(all.into_iter().map(|object| (Target::of(kind, &object), Ok(object))));
        }

        // A failure in a namespace stands for its other objects too, so a team that may read none makes one request.
        let mut failures = HashMap::new();
        for target in targets {
            let found = match failures.get(&target.namespace) {
                Some(failure) => Err(*failure),
                None => server.get(kind, target.namespace.as_deref(), &target.name),
            };
            failures.extend(found.as_ref().err().map(|failure| (target.namespace.clone(), *failure)));
            self.objects.extend(found.transpose().map(|found| (target, found)));
        }
    }

    fn add_secrets(&mut self, server: &Server, names: BTreeSet<SecretName>, namespace: Option<&str>) {
        if names.len() <= FEW {
            for name in names {
                if let Lookup::Found(metadata) = server.secret_metadata(&name.namespace, &name.name) {
                    self.secrets.insert(name, metadata);
                }
            }
            return;
        }

        // The Secrets only add notes, so someone who may not list them does without.
        let _ = server.for_each_metadata("secrets", namespace, |name, metadata| {
            self.secrets.extend(names.contains(&name).then(|| (name, metadata.clone())));
        });
    }

    /// The object, `None` if it does not exist, or why it could not be read.
    pub(super) fn get(&self, target: Option<Target>) -> Result<Option<&Value>, ReadFailure> {
        let found = target.and_then(|target| self.objects.get(&target));
        found.map(|found| found.as_ref().map_err(|failure| *failure)).transpose()
    }

    /// The Database that is bound to `tenant`. Most teams may not read it.
    pub(super) fn database_of(
        &self,
        tenant: &TenantView<'_>,
    ) -> Result<Option<DatabaseView<'_>>, ReadFailure> {
        Ok(self.get(tenant.database_target())?.map(DatabaseView::of).filter(|it| it.is_bound_to(tenant)))
    }

    /// The Tenant in `spec.tenantRef`, unless it has been replaced by a namesake.
    pub(super) fn tenant_of(
        &self,
        database: &DatabaseView<'_>,
    ) -> Result<Option<TenantView<'_>>, ReadFailure> {
        Ok(self
            .get(database.holder())?
            .map(TenantView::of)
            .filter(|it| database.is_assigned_to(&it.metadata.uid)))
    }

    pub(super) fn instance_of(&self, kind: Kind, object: &Value) -> Option<Target> {
        if kind == Kind::PostgreSQLDatabase {
            return Some(DatabaseView::of(object).instance_target());
        }
        let tenant = TenantView::of(object);
        let of_database = self.database_of(&tenant).ok().flatten().map(|database| database.parsed.instance);
        let name = of_database.as_deref().or(tenant.status.instance.as_deref()).or(tenant.instance())?;
        Some(Target::new(Kind::PostgreSQLInstance, "", name))
    }

    pub(super) fn database_with_role(&self, instance: &str, role: &str) -> Option<DatabaseView<'_>> {
        self.by_role.get(&(instance.to_owned(), role.to_owned())).map(DatabaseView::of)
    }

    pub(super) fn secret(&self, tenant: &TenantView<'_>) -> Option<&Metadata> {
        self.secrets.get(&secret_of(tenant)?)
    }
}

fn secret_of(tenant: &TenantView<'_>) -> Option<SecretName> {
    Some(SecretName::new(namespace_of(tenant.object), tenant.delivered_secret()?))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::api::names::REVOKE_ANNOTATION;
    use crate::cli::status::alarm::Alarm;
    use crate::cli::status::report::Report;

    #[test]
    fn pending_revocation_of_a_database_is_an_alarm_on_its_tenant_too() {
        let report = |database: &Value| {
            let objects = [(Target::of(Kind::PostgreSQLDatabase, database), Ok(database.clone()))].into();
            let tenant = json!({"status": {"databaseRef": {"name": "db", "uid": "1"}}});
            Report::new(Kind::PostgreSQLTenant, &tenant, false, &Related { objects, ..Related::default() })
        };
        let mut database = json!({"metadata": {"name": "db", "annotations": {REVOKE_ANNOTATION: "leak"}}});

        let pending = report(&database);
        assert_eq!(pending.alarm(), Some(Alarm::NotRevoked));
        assert!(pending.notes[0].contains("\"leak\" on PostgreSQLDatabase db is not done"), "{pending:?}");

        database["status"] = json!({"revocation": "leak"});
        assert_eq!(report(&database).alarm(), None);
    }
}

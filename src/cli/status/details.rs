//! Describes a Tenant, Database or Instance, from those of its objects that the user may read. No value of a Secret is used.

use jiff::Timestamp;
use serde::Serialize;
use serde_json::Value;

use super::events::age;
use crate::api::postgresql_database::effective::{EffectiveDatabase, ReclaimPolicy};
use crate::api::postgresql_instance::{EffectiveInstance, PostgreSQLInstanceStatus};
use crate::api::{Kind, names};
use crate::cli::json::{name_of, namespace_of};
use crate::cli::server::Server;
use crate::cli::view::{DatabaseView, TenantView, status_of};
use crate::objects::Effect;

/// The facts about one database or server. `None` stands for unknown or absent.
#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Details {
    pub(super) instance: Option<String>,
    address: Option<String>,
    /// The server's version. Only an Instance has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    version: Option<String>,
    pub(super) database: Option<String>,
    pub(super) tenant: Option<String>,
    user: Option<String>,
    secret: Option<String>,
    reclaim_policy: Option<String>,
    password_time: Option<Timestamp>,
    next_rotation_time: Option<Timestamp>,
    /// The owner and its twin, if there is one. Only the Tenant says which of them is in use.
    #[serde(skip)]
    logins: Option<String>,
    #[serde(skip)]
    is_import: bool,
    #[serde(skip)]
    policy_caveat: Option<Caveat>,
    /// Whether rotations may be scheduled.
    #[serde(skip)]
    has_schedule: bool,
}

/// Why the reclaim policy alone does not tell what a deletion does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Caveat {
    /// The spec says `Delete`, but the release has frozen `Retain`.
    DeleteSuspended,
    /// The Database has the annotation `abandon`.
    Abandoned,
    /// The policy is from the status of a deleted Tenant, and not from its Database.
    Unconfirmed,
}

impl Details {
    /// The facts that a Database has itself, which are enough for a list.
    pub(super) fn of_database(database: &DatabaseView<'_>) -> Self {
        let status = &database.status;
        let (policy, policy_caveat) = if Effect::of_object(database.object) == Some(Effect::KeepsByRelease) {
            (ReclaimPolicy::Retain, Some(Caveat::DeleteSuspended))
        } else {
            // The parsed Database takes an unknown policy for Retain.
            (
                EffectiveDatabase::of_object(database.object).reclaim_policy,
                database.is_abandoned.then_some(Caveat::Abandoned),
            )
        };

        let owner = &database.login_role;
        let logins = status.twin_role.as_ref().map(|twin| format!("{owner} or {twin}"));
        Self {
            instance: Some(database.instance.clone()),
            database: Some(database.database.clone()),
            tenant: database.tenant_name(),
            user: logins.is_none().then(|| owner.clone()),
            logins,
            reclaim_policy: Some(policy.as_str().to_owned()),
            policy_caveat,
            password_time: status.password_time.as_ref().and_then(|time| time.parse().ok()),
            is_import: database.is_import(),
            ..Self::default()
        }
    }

    fn of_instance(instance: &Value) -> Self {
        Self {
            instance: Some(name_of(instance).to_owned()),
            address: address(instance),
            version: status_of::<PostgreSQLInstanceStatus>(instance).postgresql_version,
            ..Self::default()
        }
    }

    /// Collects all facts. Returns `None` for a contract, and for a Tenant that is not bound.
    pub(super) fn read(server: &Server, kind: Kind, object: &Value) -> Option<Self> {
        let mut details = match kind {
            Kind::PostgreSQLTenant => Self::read_for_tenant(server, &TenantView::of(object))?,
            Kind::PostgreSQLDatabase => Self::read_for_database(server, &DatabaseView::of(object)),
            Kind::PostgreSQLInstance => return Some(Self::of_instance(object)),
            Kind::SecretContract => return None,
        };
        if let Some(name) = &details.instance
            && let Ok(Some(instance)) = server.get(Kind::PostgreSQLInstance, None, name)
        {
            details.address = address(&instance);
        }
        Some(details)
    }

    fn read_for_tenant(server: &Server, tenant: &TenantView<'_>) -> Option<Self> {
        let stored = server.get(Kind::PostgreSQLDatabase, None, tenant.recorded_database()?).ok().flatten();
        let details = match stored.as_ref().map(DatabaseView::of) {
            Some(database) if database.is_bound_to(tenant) => Self::of_database(&database),
            _ => Self {
                instance: tenant.instance().map(str::to_owned),
                database: tenant.status.database.clone(),
                tenant: Some(tenant.metadata.key().1.to_string()),
                reclaim_policy: tenant.status.reclaim_policy.clone(),
                policy_caveat: tenant.metadata.is_deleting.then_some(Caveat::Unconfirmed),
                password_time: delivered_time(server, tenant),
                is_import: tenant.status.imported,
                ..Self::default()
            },
        };
        Some(details.with_login(tenant))
    }

    fn read_for_database(server: &Server, database: &DatabaseView<'_>) -> Self {
        let details = Self::of_database(database);
        let Some(holder) = database.holder() else { return details };
        let Ok(stored) = server.get(holder.kind, holder.namespace.as_deref(), &holder.name) else {
            return Self { has_schedule: true, ..details };
        };
        match stored.as_ref().map(TenantView::of) {
            Some(tenant) if database.is_bound_to(&tenant) => details.with_login(&tenant),
            _ => details,
        }
    }

    fn with_login(mut self, tenant: &TenantView<'_>) -> Self {
        let login = tenant.status.login.clone().unwrap_or_default();
        self.user =
            if login.username.is_empty() { tenant.status.login_role.clone() } else { Some(login.username) };
        self.secret = tenant.delivered_secret().map(str::to_owned);
        self.has_schedule = tenant.rotation.is_some_and(|policy| policy.every.is_some());
        self.next_rotation_time = login.next_rotation_time.and_then(|time| time.parse().ok());
        self
    }

    /// The labels and texts for the report on an object of `kind`.
    pub(super) fn lines(&self, kind: Kind, now: Timestamp) -> Vec<(&'static str, String)> {
        let known = |fact: &Option<String>| fact.as_deref().unwrap_or("unknown").to_owned();
        if kind == Kind::PostgreSQLInstance {
            return vec![("Address", known(&self.address)), ("PostgreSQL version", known(&self.version))];
        }

        let server = match &self.address {
            Some(address) => format!("{} ({address})", known(&self.instance)),
            None => known(&self.instance),
        };
        let mut lines = vec![("Server", server), ("Database", known(&self.database))];
        if kind == Kind::PostgreSQLDatabase {
            lines.extend(self.tenant.clone().map(|tenant| ("Tenant", tenant)));
        }
        lines.push(("User", known(if self.user.is_some() { &self.user } else { &self.logins })));
        lines.extend(self.secret.clone().map(|secret| ("Secret", secret)));

        let mut policy = known(&self.reclaim_policy);
        if kind == Kind::PostgreSQLTenant && self.reclaim_policy.is_some() {
            let remark = match self.policy_caveat {
                Some(Caveat::Abandoned) => "the Database has the annotation abandon",
                Some(Caveat::Unconfirmed) => "as last recorded",
                _ if policy == ReclaimPolicy::Delete.as_str() => "deleting the Tenant drops the data",
                _ => "deleting the Tenant keeps the data",
            };
            policy = format!("{policy} ({remark})");
        } else if self.policy_caveat == Some(Caveat::DeleteSuspended) {
            policy = format!(
                "{policy} (the spec says Delete, which is suspended until the Database is given to a new Tenant or made Available)"
            );
        }
        lines.push(("Reclaim policy", policy));

        lines.push(("Password age", self.password_age(now)));
        lines.push(("Next rotation", self.next_rotation(now)));
        lines
    }

    pub(super) fn password_age(&self, now: Timestamp) -> String {
        self.password_time.map_or_else(|| "unknown".to_owned(), |time| age(time, now))
    }

    fn next_rotation(&self, now: Timestamp) -> String {
        if self.is_import {
            return "never; the database is imported".to_owned();
        }
        match self.next_rotation_time {
            Some(time) if time > now => format!("in {} ({time:.0})", age(now, time)),
            Some(time) => format!("due for {} ({time:.0})", age(time, now)),
            None if self.has_schedule => "unknown".to_owned(),
            None => "not scheduled".to_owned(),
        }
    }
}

/// The time of the password in a Tenant's Secret, which a team may read although it may not read its Database.
fn delivered_time(server: &Server, tenant: &TenantView<'_>) -> Option<Timestamp> {
    // The annotation of an import tells only when its password was stored.
    if tenant.status.imported {
        return None;
    }
    let secret = server.secret(namespace_of(tenant.object), tenant.delivered_secret()?);
    let time = secret.found()?.annotations.get(names::ROTATED_AT_ANNOTATION)?;
    String::from_utf8_lossy(time.expose()).parse().ok()
}

fn address(instance: &Value) -> Option<String> {
    let port = instance.pointer("/spec/endpoint/port")?;
    let host = EffectiveInstance::of_object(instance).host.unwrap_or_default();
    Some(if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_instance_has_its_address_and_version() {
        for (host, status, expected) in [
            ("db.example.com", json!({"postgresqlVersion": "17.5"}), ["db.example.com:5432", "17.5"]),
            ("fd00::1", json!({}), ["[fd00::1]:5432", "unknown"]),
        ] {
            let instance = json!({"spec": {"endpoint": {"host": host, "port": 5432}}, "status": status});
            let lines =
                Details::of_instance(&instance).lines(Kind::PostgreSQLInstance, Timestamp::UNIX_EPOCH);
            assert_eq!(lines.iter().map(|(_, text)| text).collect::<Vec<_>>(), expected);
        }
    }

    #[test]
    fn a_frozen_policy_says_when_delete_returns() {
        for (spec, released_with, expected) in [
            ("Retain", "Retain", "Retain"),
            ("Delete", "Delete", "Delete"),
            (
                "Delete",
                "Retain",
                "Retain (the spec says Delete, which is suspended until the Database is given to a new Tenant or made Available)",
            ),
        ] {
            let database = json!({
                "spec": {"reclaimPolicy": spec, "tenantRef": {"uid": "a"}},
                "status": {"release": {"policy": released_with, "tenantRef": {"uid": "a"}}},
            });

            let lines = Details::of_database(&DatabaseView::of(&database))
                .lines(Kind::PostgreSQLDatabase, Timestamp::UNIX_EPOCH);

            assert!(lines.contains(&("Reclaim policy", expected.to_owned())), "{lines:?}");
        }
    }
}

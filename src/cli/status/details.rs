//! Describes a Tenant, Database or Instance, from those of its objects that the user may read. No value of a Secret is used.

use std::fmt::Write as _;

use jiff::Timestamp;
use serde::Serialize;
use serde_json::Value;

use super::audit::{Audit, age_or_unknown};
use super::events::age;
use super::related::Related;
use crate::api::conditions::Condition;
use crate::api::postgresql_database::effective::{EffectiveDatabase, ReclaimPolicy};
use crate::api::postgresql_instance::{EffectiveInstance, PostgreSQLInstanceStatus};
use crate::api::{Kind, names};
use crate::cli::exit::printable;
use crate::cli::json::name_of;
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
    /// The database of another Tenant that the Secret leads to.
    #[serde(skip_serializing_if = "Option::is_none")]
    shared_database: Option<String>,
    pub(super) tenant: Option<String>,
    user: Option<String>,
    secret: Option<String>,
    reclaim_policy: Option<String>,
    password_time: Option<Timestamp>,
    next_rotation_time: Option<Timestamp>,
    #[serde(flatten)]
    pub(super) audit: Option<Audit>,
    /// The role of a running overlap.
    #[serde(skip)]
    previous_user: Option<String>,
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
    /// The facts that a Database has itself.
    fn of_database(database: &DatabaseView<'_>) -> Self {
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
            password_time: database.password_time(),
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

    /// `None` for a contract, for a Tenant that is not bound, and in a list for all but Databases.
    pub(super) fn of(kind: Kind, object: &Value, is_named: bool, related: &Related) -> Option<Self> {
        let details = match kind {
            Kind::PostgreSQLDatabase => {
                Self::of_audited_database(&DatabaseView::of(object), is_named, related)
            }
            Kind::PostgreSQLTenant if is_named => Self::of_tenant(&TenantView::of(object), related)?,
            Kind::PostgreSQLInstance if is_named => return Some(Self::of_instance(object)),
            _ => return None,
        };
        let instance = related.instance_of(kind, object);
        let name = instance.as_ref().map(|instance| instance.name.clone());
        Some(Self {
            instance: name,
            address: related.get(instance).ok().flatten().and_then(address),
            ..details
        })
    }

    fn of_tenant(tenant: &TenantView<'_>, related: &Related) -> Option<Self> {
        tenant.recorded_database()?;
        // A team may read its Secret, although not its Database. The annotation of an import tells only when it was stored.
        let secret = related.secret(tenant).filter(|_| !tenant.status.imported);
        let details = match related.database_of(tenant) {
            Ok(Some(database)) => Self::of_database(&database),
            _ => Self {
                database: tenant.status.database.clone(),
                tenant: Some(tenant.metadata.key().1.to_string()),
                reclaim_policy: tenant.status.reclaim_policy.clone(),
                policy_caveat: tenant.metadata.is_deleting.then_some(Caveat::Unconfirmed),
                password_time: secret.and_then(|it| it.annotations.get(names::ROTATED_AT_ANNOTATION)?.0),
                is_import: tenant.status.imported,
                ..Self::default()
            },
        };
        let shared_database =
            tenant.delivery.database.clone().filter(|name| Some(name) != details.database.as_ref());
        Some(Self { shared_database, ..details.with_login(tenant) })
    }

    fn of_audited_database(database: &DatabaseView<'_>, is_named: bool, related: &Related) -> Self {
        let details = Self { audit: Some(Audit::of(database, related)), ..Self::of_database(database) };
        match related.tenant_of(database) {
            Ok(Some(tenant)) if is_named && database.is_bound_to(&tenant) => details.with_login(&tenant),
            found => Self { has_schedule: found.is_err(), ..details },
        }
    }

    fn with_login(mut self, tenant: &TenantView<'_>) -> Self {
        let login = tenant.status.login.clone().unwrap_or_default();
        self.user =
            if login.username.is_empty() { tenant.status.login_role.clone() } else { Some(login.username) };
        let is_revoked = Condition::find_ended_password(&tenant.status.conditions).is_some();
        self.previous_user = login.previous_username.filter(|_| !is_revoked);
        self.secret = tenant.delivered_secret().map(str::to_owned);
        self.has_schedule = tenant.rotation.is_some_and(|policy| policy.every.is_some());
        self.next_rotation_time = login.next_rotation_time.and_then(|time| time.parse().ok());
        self
    }

    /// Formats the details for the report on an object of `kind`.
    pub(super) fn text(&self, kind: Kind, now: Timestamp) -> String {
        let mut text = String::new();
        for (label, detail) in self.lines(kind, now) {
            let _ = writeln!(text, "  {label}: {}", printable(&detail));
        }
        text + &self.audit.as_ref().map_or_default(|audit| audit.text(now))
    }

    fn lines(&self, kind: Kind, now: Timestamp) -> Vec<(&'static str, String)> {
        let known = |fact: &Option<String>| fact.as_deref().unwrap_or("unknown").to_owned();
        if kind == Kind::PostgreSQLInstance {
            return vec![("Address", known(&self.address)), ("PostgreSQL version", known(&self.version))];
        }

        let server = match &self.address {
            Some(address) => format!("{} ({address})", known(&self.instance)),
            None => known(&self.instance),
        };
        let database = match &self.shared_database {
            Some(shared) => format!("{shared} (as a guest; the Tenant's own is {})", known(&self.database)),
            None => known(&self.database),
        };
        let mut lines = vec![("Server", server), ("Database", database)];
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

        let age = age_or_unknown(self.password_time, now);
        lines.push((
            "Password age",
            match (&self.audit, &self.previous_user) {
                (Some(audit), _) => audit.password_age(now),
                (None, Some(previous)) => {
                    format!("{age}, but the older password of {previous:?} still works")
                }
                (None, None) => age,
            },
        ));
        let holders = self.audit.as_ref().map_or_default(|audit| audit.password_holders.join(", "));
        if !holders.is_empty() && Some(&holders) != self.tenant.as_ref() {
            lines.push(("Password known to", holders));
        }
        lines.push(("Next rotation", self.next_rotation(now)));
        lines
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

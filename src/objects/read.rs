//! Parses JSON objects from the API server into the planners' types. A field of the wrong type is treated as absent here,
//! because validation reports it.

use serde::Deserialize;
use serde_json::Value;

use super::{Database, Instance, Locale, Metadata, Resource, Target, Tenant, grants};
use crate::api::postgresql_database::deletion::is_marked_for_drop;
use crate::api::postgresql_database::effective::{EffectiveDatabase, ReclaimPolicy, Source};
use crate::api::postgresql_database::reservation::Reservation;
use crate::api::postgresql_database::{CredentialRef, PostgreSQLDatabaseStatus};
use crate::api::postgresql_instance::effective::EffectiveInstance;
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::api::postgresql_tenant::effective::{EffectiveTenant, TenantSource};
use crate::api::postgresql_tenant::rotation::{Requests, RotationPolicy};
use crate::api::refs::TenantRef;
use crate::api::{names, raw};
use crate::rules::finding::{Finding, Findings};
use crate::rules::id::RuleId;
use crate::status;

impl Metadata {
    /// Parses an object's metadata. Returns `None` if the name, UID or resourceVersion is missing; the API server always
    /// sets them.
    pub(crate) fn of_object(resource: Resource, object: &Value) -> Option<Self> {
        let metadata = raw::object(Some(object), "metadata");
        let text = |name| raw::owned_word(metadata, name);
        let namespace = if resource == Resource::Tenant { text("namespace") } else { None };

        Some(Self {
            resource,
            namespace: namespace.unwrap_or_default(),
            name: text("name")?,
            uid: text("uid")?,
            resource_version: text("resourceVersion")?,
            generation: raw::integer(metadata, "generation").unwrap_or_default(),
            is_deleting: text("deletionTimestamp").is_some(),
            finalizers: raw::texts(metadata, "finalizers")
                .map(|finalizer| finalizer.value.to_owned())
                .collect(),
        })
    }
}

impl Tenant {
    /// Parses a stored Tenant. `findings` come from validating its spec.
    pub(crate) fn of_object(object: &Value, findings: &Findings) -> Option<Self> {
        let effective = EffectiveTenant::of_object(object);
        let target = match effective.source {
            TenantSource::Provision(provision) => {
                match (provision.instance, effective.database(), effective.login_role()) {
                    (Some(instance), Some(database), Some(login_role)) => Target::Provision {
                        instance: instance.to_owned(),
                        database: database.to_owned(),
                        login_role: login_role.to_owned(),
                    },
                    _ => Target::Invalid,
                }
            }
            TenantSource::DatabaseRef(Some(name)) => Target::Existing { name: name.to_owned() },
            TenantSource::DatabaseRef(None) | TenantSource::Both { .. } | TenantSource::Neither => {
                Target::Invalid
            }
        };

        let mut spec_errors = join_errors(findings);
        if spec_errors.is_none() && target == Target::Invalid {
            spec_errors = Some("spec: Invalid value: names no target".to_owned());
        }

        let status: PostgreSQLTenantStatus = status::stored(object);
        Some(Self {
            metadata: Metadata::of_object(Resource::Tenant, object)?,
            extensions: effective.extensions.iter().map(|extension| extension.value.to_owned()).collect(),
            secret_name: effective.declared_secret_name.map(str::to_owned),
            locale: effective.source.provision().map_or_default(|new| locale(new.locale, new.encoding)),
            delivery: effective
                .delivery
                .and_then(|spec| Deserialize::deserialize(spec).ok())
                .unwrap_or_default(),
            rotation: RotationPolicy::of_object(object),
            grants: grants::read(object),
            requests: status.requests(object),
            unrecorded: Requests::default(),
            spec_errors,
            target,
            status,
        })
    }
}

impl Database {
    /// Parses a stored Database. `findings` come from validating its spec.
    pub(crate) fn of_object(object: &Value, findings: &Findings) -> Option<Self> {
        let effective = EffectiveDatabase::of_object(object);
        let text = |text: Option<&str>| text.unwrap_or_default().to_owned();
        let tenant_ref = effective.tenant.map(|tenant| TenantRef {
            namespace: text(tenant.namespace),
            name: text(tenant.name),
            uid: text(tenant.uid),
        });

        let status: PostgreSQLDatabaseStatus = status::stored(object);
        Some(Self {
            metadata: Metadata::of_object(Resource::Database, object)?,
            instance: text(effective.instance),
            database: text(effective.database),
            login_role: text(effective.login_role),
            source: text(effective.source.map(Source::as_str)),
            credential: object
                .pointer("/spec/credentialRef")
                .and_then(|found| CredentialRef::deserialize(found).ok()),
            locale: locale(effective.locale, effective.encoding),
            connection_limit: effective.connection_limit.and_then(|limit| limit.try_into().ok()),
            reclaim_policy: if effective.reclaim_policy == ReclaimPolicy::Delete {
                ReclaimPolicy::Delete
            } else {
                ReclaimPolicy::Retain
            },
            tenant_ref,
            spec_errors: join_errors(findings),
            confirmed_instance: annotation(object, names::CONFIRMED_INSTANCE_ANNOTATION),
            requests: status.requests(object),
            unrecorded: Requests::default(),
            former_uid: annotation(object, names::FORMER_UID_ANNOTATION),
            credential_uid: annotation(object, names::CREDENTIAL_UID_ANNOTATION),
            is_abandoned: annotation(object, names::ABANDON_ANNOTATION).is_some(),
            is_marked_for_drop: is_marked_for_drop(object),
            reservation: Reservation::of_object(object),
            access_checked: annotation(object, names::ACCESS_CHECKED_ANNOTATION),
            last_tenant: annotation(object, names::LAST_TENANT_ANNOTATION).and_then(|value| {
                value.rsplit_once('/').map(|(name, uid)| (name.to_owned(), uid.to_owned()))
            }),
            wants_hand_back: annotation(object, names::HAND_BACK_ANNOTATION).is_some(),
            confirmed_database: annotation(object, names::CONFIRMED_DATABASE_ANNOTATION),
            status,
        })
    }
}

impl Instance {
    /// Parses a stored Instance. `findings` come from validating its spec.
    pub(crate) fn of_object(object: &Value, findings: &Findings) -> Option<Self> {
        let mut notes =
            findings.warnings().filter(|finding| finding.rule == RuleId::InstanceInsecureTransport);
        Some(Self {
            metadata: Metadata::of_object(Resource::Instance, object)?,
            spec_errors: join_errors(findings),
            note: notes.next().map(Finding::line),
            spec: object.get("spec").and_then(|spec| Deserialize::deserialize(spec).ok()).unwrap_or_default(),
            own_database: EffectiveInstance::of_object(object).database.to_owned(),
            confirmed_server: annotation(object, names::CONFIRMED_SERVER_ANNOTATION),
            status: status::stored(object),
        })
    }
}

fn locale(name: Option<&str>, encoding: Option<&str>) -> Locale {
    Locale { name: name.map(str::to_owned), encoding: encoding.map(str::to_owned) }
}

pub(crate) fn annotation(object: &Value, name: &str) -> Option<String> {
    raw::text(object.pointer("/metadata/annotations"), name).map(str::to_owned)
}

/// The validation errors as one message, or `None` if there are none.
fn join_errors(findings: &Findings) -> Option<String> {
    findings.has_errors().then(|| findings.errors().map(Finding::line).collect::<Vec<_>>().join("; "))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn malformed_object_is_invalid_and_does_not_panic() {
        let metadata = json!({"name": "orders", "namespace": "team", "uid": "1", "resourceVersion": "7",
            "finalizers": ["a/b", 3], "deletionTimestamp": "2026-01-01T00:00:00Z"});
        for spec in [json!(null), json!([]), json!({"provision": 3}), json!({"databaseRef": {"name": []}})] {
            let object = json!({"metadata": metadata, "spec": spec, "status": {"phase": {"a": 1}}});
            let tenant = Tenant::of_object(&object, &Findings::new()).unwrap();
            assert_eq!(tenant.target, Target::Invalid);
            assert!(tenant.spec_errors.is_some());
            assert!(tenant.metadata.is_deleting);
            assert_eq!(tenant.metadata.finalizers, ["a/b"]);
            assert_eq!(tenant.status.phase, None);
            assert_eq!(Database::of_object(&object, &Findings::new()).unwrap().instance, "");
        }
        assert_eq!(Tenant::of_object(&json!({"metadata": {"name": "x"}}), &Findings::new()), None);
        assert_eq!(Instance::of_object(&json!(3), &Findings::new()), None);
    }

    #[test]
    fn omitted_names_default_to_the_tenant_name() {
        let object = json!({"metadata": {"name": "orders", "namespace": "team", "uid": "1", "resourceVersion": "7"},
            "spec": {"provision": {"instanceRef": {"name": "main"}, "loginRole": "app"}}});
        let tenant = Tenant::of_object(&object, &Findings::new()).unwrap();
        let (instance, database, login_role) = ("main".to_owned(), "orders".to_owned(), "app".to_owned());
        assert_eq!(tenant.target, Target::Provision { instance, database, login_role });
        assert_eq!(tenant.named_database().as_deref(), Some("tenant-1"));
    }
}

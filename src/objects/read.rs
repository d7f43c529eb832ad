//! Parses JSON objects from the API server. A field of the wrong type is treated as absent here, because validation reports it.

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::{Database, Instance, Locale, Metadata, Reservation, Resource, Target, Tenant, grants};
use crate::api::postgresql_database::effective::{EffectiveDatabase, ReclaimPolicy, Source};
use crate::api::postgresql_database::{CredentialRef, PostgreSQLDatabaseStatus};
use crate::api::postgresql_instance::effective::EffectiveInstance;
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::api::postgresql_tenant::effective::{EffectiveTenant, TenantSource};
use crate::api::postgresql_tenant::rotation::{Requests, RotationPolicy};
use crate::api::refs::TenantRef;
use crate::api::{names, raw};

impl Metadata {
    /// Parses an object's metadata. Returns `None` if the name, UID or resourceVersion is missing; the API server always
    /// sets them.
    pub(crate) fn of_object(resource: Resource, object: &Value) -> Option<Self> {
        let metadata = Self::read(resource, object);
        let required = [&metadata.name, &metadata.uid, &metadata.resource_version];
        required.iter().all(|field| !field.is_empty()).then_some(metadata)
    }

    fn read(resource: Resource, object: &Value) -> Self {
        let namespace = if resource == Resource::Tenant { raw::namespace_of(object) } else { "" };
        let finalizers = raw::texts(object.get("metadata"), "finalizers");
        Self {
            resource,
            namespace: namespace.to_owned(),
            name: raw::name_of(object).to_owned(),
            uid: raw::uid(object).to_owned(),
            resource_version: raw::resource_version(object).to_owned(),
            generation: raw::generation(object).unwrap_or_default(),
            created_at: raw::string(object.get("metadata"), "creationTimestamp"),
            is_deleting: raw::is_deleting(object),
            finalizers: finalizers.map(|finalizer| finalizer.value.to_owned()).collect(),
        }
    }
}

impl Tenant {
    /// Parses a Tenant, without validating its spec. The caller decides how much of an unreadable `status` counts.
    pub(crate) fn new(object: &Value, status: PostgreSQLTenantStatus) -> Self {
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

        Self {
            metadata: Metadata::read(Resource::Tenant, object),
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
            spec_errors: (target == Target::Invalid)
                .then(|| "spec: Invalid value: names no target".to_owned()),
            target,
            status,
        }
    }
}

impl Database {
    /// Parses a Database, like [`Tenant::new`].
    pub(crate) fn new(object: &Value, status: PostgreSQLDatabaseStatus) -> Self {
        let effective = EffectiveDatabase::of_object(object);
        let text = |text: Option<&str>| text.unwrap_or_default().to_owned();
        let tenant_ref = effective.tenant.map(|tenant| TenantRef {
            namespace: text(tenant.namespace),
            name: text(tenant.name),
            uid: text(tenant.uid),
        });

        Self {
            metadata: Metadata::read(Resource::Database, object),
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
            // Git or a backup can put an old mark on a Database that has a Tenant.
            is_marked_for_drop: annotation(object, names::DROP_REQUESTED_ANNOTATION).is_some()
                && tenant_ref.is_none(),
            tenant_ref,
            spec_errors: None,
            confirmed_instance: annotation(object, names::CONFIRMED_INSTANCE_ANNOTATION),
            requests: status.requests(object),
            unrecorded: Requests::default(),
            former_uid: annotation(object, names::FORMER_UID_ANNOTATION),
            credential_uid: annotation(object, names::CREDENTIAL_UID_ANNOTATION),
            is_abandoned: annotation(object, names::ABANDON_ANNOTATION).is_some(),
            reservation: Reservation::of_object(object),
            access_checked: annotation(object, names::ACCESS_CHECKED_ANNOTATION),
            last_tenant: annotation(object, names::LAST_TENANT_ANNOTATION).map(|value| tenant_in(&value)),
            wants_hand_back: annotation(object, names::HAND_BACK_ANNOTATION).is_some(),
            confirmed_database: annotation(object, names::CONFIRMED_DATABASE_ANNOTATION),
            status,
        }
    }
}

impl Instance {
    /// Parses an Instance, without validating its spec.
    pub(crate) fn of_object(object: &Value) -> Self {
        Self {
            metadata: Metadata::read(Resource::Instance, object),
            spec_errors: None,
            note: None,
            spec: object.get("spec").and_then(|spec| Deserialize::deserialize(spec).ok()).unwrap_or_default(),
            own_database: EffectiveInstance::of_object(object).database.to_owned(),
            confirmed_server: annotation(object, names::CONFIRMED_SERVER_ANNOTATION),
            status: stored(object),
        }
    }
}

/// Parses the `status` of `object`. A missing or malformed status is returned as empty, so that the controller rewrites it.
pub(crate) fn stored<S: DeserializeOwned + Default>(object: &Value) -> S {
    object.get("status").and_then(|status| S::deserialize(status).ok()).unwrap_or_default()
}

fn locale(name: Option<&str>, encoding: Option<&str>) -> Locale {
    Locale { name: name.map(str::to_owned), encoding: encoding.map(str::to_owned) }
}

pub(crate) fn annotation(object: &Value, name: &str) -> Option<String> {
    raw::text(object.pointer("/metadata/annotations"), name).map(str::to_owned)
}

/// Parses `NAMESPACE/NAME/UID`. A malformed value still shows that some team has had the database.
fn tenant_in(value: &str) -> TenantRef {
    let mut parts = value.splitn(3, '/');
    let mut next = || parts.next().unwrap_or_default().to_owned();
    TenantRef { namespace: next(), name: next(), uid: next() }
}

#[cfg(test)]
impl Tenant {
    pub(crate) fn of_object(object: &Value) -> Self {
        Self::new(object, stored(object))
    }
}

#[cfg(test)]
impl Database {
    pub(crate) fn of_object(object: &Value) -> Self {
        Self::new(object, stored(object))
    }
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
            let tenant = Tenant::of_object(&object);
            assert_eq!(tenant.target, Target::Invalid);
            assert!(tenant.spec_errors.is_some());
            assert!(tenant.metadata.is_deleting);
            assert_eq!(tenant.metadata.finalizers, ["a/b"]);
            assert_eq!(tenant.status.phase, None);
            assert_eq!(Database::of_object(&object).instance, "");
        }
        assert_eq!(Metadata::of_object(Resource::Tenant, &json!({"metadata": {"name": "x"}})), None);
        assert_eq!(Metadata::of_object(Resource::Instance, &json!(3)), None);
    }

    #[test]
    fn omitted_names_default_to_the_tenant_name() {
        let object = json!({"metadata": {"name": "orders", "namespace": "team", "uid": "1", "resourceVersion": "7"},
            "spec": {"provision": {"instanceRef": {"name": "main"}, "loginRole": "app"}}});
        let tenant = Tenant::of_object(&object);
        let (instance, database, login_role) = ("main".to_owned(), "orders".to_owned(), "app".to_owned());
        assert_eq!(tenant.target, Target::Provision { instance, database, login_role });
        assert_eq!(tenant.named_database().as_deref(), Some("tenant-1"));
    }
}

//! Accessors for the metadata and status fields of stored objects.

use serde_json::Value;

use crate::api::phases::DatabasePhase::{Deleting, Released, Releasing};
use crate::api::phases::TenantPhase;
use crate::api::{Kind, raw};
use crate::rules::world::{Key, World};

fn metadata<'a>(object: &'a Value, field: &str) -> &'a str {
    raw::text(raw::object(Some(object), "metadata"), field).unwrap_or_default()
}

/// The name; empty where there is none.
pub(super) fn name(object: &Value) -> &str {
    metadata(object, "name")
}

/// The namespace; empty where there is none.
pub(super) fn namespace(object: &Value) -> &str {
    metadata(object, "namespace")
}

/// The UID; empty where there is none.
pub(super) fn uid(object: &Value) -> &str {
    metadata(object, "uid")
}

/// Whether the object is being deleted.
pub(super) fn is_deleting(object: &Value) -> bool {
    !metadata(object, "deletionTimestamp").is_empty()
}

/// `spec`, if it is there.
pub(super) fn spec(object: &Value) -> Option<&Value> {
    raw::object(Some(object), "spec")
}

/// `status`, if it is there.
pub(super) fn status(object: &Value) -> Option<&Value> {
    raw::object(Some(object), "status")
}

/// `status.phase`; empty where there is none.
pub(super) fn phase(object: &Value) -> &str {
    raw::text(status(object), "phase").unwrap_or_default()
}

/// `status.<field>.uid`; empty where there is none.
pub(super) fn recorded_uid<'a>(object: &'a Value, field: &str) -> &'a str {
    raw::text(raw::object(status(object), field), "uid").unwrap_or_default()
}

/// The record of a Database's release.
pub(super) fn release(database: &Value) -> Option<&Value> {
    raw::object(status(database), "release")
}

/// UID of the Tenant in `spec.tenantRef`; empty where there is none.
pub(super) fn tenant_uid(database: &Value) -> &str {
    raw::text(raw::object(spec(database), "tenantRef"), "uid").unwrap_or_default()
}

/// Whether `spec.tenantRef` has the namespace and name of `tenant`, with whichever UID.
pub(super) fn names_tenant(database: &Value, tenant: &Value) -> bool {
    let reference = raw::object(spec(database), "tenantRef");
    raw::text(reference, "namespace") == Some(namespace(tenant))
        && raw::text(reference, "name") == Some(name(tenant))
}

/// Whether the object is being deleted or released, so that another object may already request its names.
pub(super) fn is_leaving(object: &Value) -> bool {
    let leaving = [Releasing.as_str(), Released.as_str(), Deleting.as_str()];
    is_deleting(object) || release(object).is_some() || leaving.contains(&phase(object))
}

/// Whether a Database was observed on its server or is bound, which makes its identifying fields immutable.
pub(super) fn is_fixed_database(database: &Value) -> bool {
    let was_observed = raw::text(status(database), "instanceUID").is_some_and(|uid| !uid.is_empty());
    was_observed || raw::object(spec(database), "tenantRef").is_some()
}

/// Whether binding of a Tenant has begun. A phase of a later version counts as begun.
pub(super) fn has_begun(tenant: &Value) -> bool {
    !["", TenantPhase::Pending.as_str()].contains(&phase(tenant))
}

/// The Database that carries the UID of `tenant`.
pub(super) fn database_of<'a>(tenant: &Value, world: &'a dyn World) -> Option<&'a Value> {
    let wanted = uid(tenant);
    if wanted.is_empty() {
        return None;
    }
    world.having(Kind::PostgreSQLDatabase, &Key::BoundTenant(wanted.to_owned())).next()
}

/// The Tenant with this UID, deleting or not.
pub(super) fn tenant_of<'a>(wanted: &str, world: &'a dyn World) -> Option<&'a Value> {
    if wanted.is_empty() {
        return None;
    }
    world.having(Kind::PostgreSQLTenant, &Key::Uid(wanted.to_owned())).next()
}

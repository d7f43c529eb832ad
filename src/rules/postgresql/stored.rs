//! Accessors for the spec and status fields of stored objects.

use serde_json::Value;

use crate::api::phases::DatabasePhase::{Deleting, Released, Releasing};
use crate::api::phases::TenantPhase;
use crate::api::{Kind, raw};
use crate::rules::world::{Key, World};

pub(super) fn spec(object: &Value) -> Option<&Value> {
    raw::object(Some(object), "spec")
}

pub(super) fn status(object: &Value) -> Option<&Value> {
    raw::object(Some(object), "status")
}

/// `status.phase`, or an empty string.
pub(super) fn phase(object: &Value) -> &str {
    raw::text(status(object), "phase").unwrap_or_default()
}

/// `status.<field>.uid`, or an empty string.
pub(super) fn recorded_uid<'a>(object: &'a Value, field: &str) -> &'a str {
    raw::text(raw::object(status(object), field), "uid").unwrap_or_default()
}

/// A Database's `status.release`, which records that its Tenant was deleted. The controller sets this field when it starts
/// to detach the Database from the Tenant.
pub(super) fn release(database: &Value) -> Option<&Value> {
    raw::object(status(database), "release")
}

/// A Database's `spec.tenantRef.uid`, or an empty string.
pub(super) fn tenant_uid(database: &Value) -> &str {
    raw::text(raw::object(spec(database), "tenantRef"), "uid").unwrap_or_default()
}

/// Whether the Database's `spec.tenantRef` has the namespace and name of `tenant`. The UID is not compared.
pub(super) fn names_tenant(database: &Value, tenant: &Value) -> bool {
    let reference = raw::object(spec(database), "tenantRef");
    raw::text(reference, "namespace") == Some(raw::namespace_of(tenant))
        && raw::text(reference, "name") == Some(raw::name_of(tenant))
}

/// Whether the object is going away, so that another object may request its database and role names. This is true for any
/// object that is being deleted. It is also true for a Database whose Tenant was deleted.
pub(super) fn is_leaving(object: &Value) -> bool {
    let leaving = [Releasing.as_str(), Released.as_str(), Deleting.as_str()];
    raw::is_deleting(object) || release(object).is_some() || leaving.contains(&phase(object))
}

/// Whether a Database's identifying fields are immutable. They become immutable when the Database is linked to a Tenant, or
/// when the controller has seen it on its server.
pub(super) fn is_fixed_database(database: &Value) -> bool {
    let was_observed = raw::text(status(database), "instanceUID").is_some_and(|uid| !uid.is_empty());
    was_observed || raw::object(spec(database), "tenantRef").is_some()
}

/// Whether the controller has started to bind the Tenant. An unknown phase, written by a newer version, counts as started.
pub(super) fn has_begun(tenant: &Value) -> bool {
    !["", TenantPhase::Pending.as_str()].contains(&phase(tenant))
}

/// Finds the Database whose `spec.tenantRef` has the UID of `tenant`.
pub(super) fn database_of<'a>(tenant: &Value, world: &'a dyn World) -> Option<&'a Value> {
    let wanted = raw::uid(tenant);
    if wanted.is_empty() {
        return None;
    }
    world.having(Kind::PostgreSQLDatabase, &Key::BoundTenant(wanted.to_owned())).next()
}

/// Finds the Tenant with this UID, even if it is being deleted.
pub(super) fn tenant_of<'a>(wanted: &str, world: &'a dyn World) -> Option<&'a Value> {
    if wanted.is_empty() {
        return None;
    }
    world.having(Kind::PostgreSQLTenant, &Key::Uid(wanted.to_owned())).next()
}

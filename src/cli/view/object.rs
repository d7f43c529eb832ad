//! A Tenant or Database as the controller sees it, together with its JSON.
//!
//! An older or newer controller may have written the status. A field that this version cannot read is therefore left out,
//! and the others stay.

use std::ops::Deref;

use jiff::Timestamp;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::target::Target;
use crate::api::{Kind, raw};
use crate::objects::{Database, Tenant};

/// The fields of a Tenant's or Database's status that show unfinished work, or lead to it.
pub(super) const WORK_FIELDS: &[&str] = &[
    "conditions",
    "databaseRef",
    "grants",
    "handBackPending",
    "hasGrants",
    "login",
    "pendingRequests",
    "revocation",
    "rotation",
    "secretName",
    "twinRole",
];

/// One version of an object.
pub(crate) struct View<'a, Parsed> {
    pub(crate) object: &'a Value,
    pub(crate) target: Target,
    pub(crate) parsed: Parsed,
    /// Whether one of [`WORK_FIELDS`] cannot be read. The status then does not prove that anything is complete.
    pub(crate) may_hide_work: bool,
}

pub(crate) type TenantView<'a> = View<'a, Tenant>;
pub(crate) type DatabaseView<'a> = View<'a, Database>;

impl<Parsed> Deref for View<'_, Parsed> {
    type Target = Parsed;

    fn deref(&self) -> &Parsed {
        &self.parsed
    }
}

impl<'a> TenantView<'a> {
    pub(crate) fn of(object: &'a Value) -> Self {
        let (status, may_hide_work) = read_status(object);
        let target = Target::of(Kind::PostgreSQLTenant, object);
        Self { object, target, parsed: Tenant::new(object, status), may_hide_work }
    }

    pub(crate) fn database_target(&self) -> Option<Target> {
        Some(Target::new(Kind::PostgreSQLDatabase, "", self.recorded_database()?))
    }
}

impl<'a> DatabaseView<'a> {
    pub(crate) fn of(object: &'a Value) -> Self {
        let (status, may_hide_work) = read_status(object);
        let target = Target::of(Kind::PostgreSQLDatabase, object);
        Self { object, target, parsed: Database::new(object, status), may_hide_work }
    }

    pub(crate) fn instance_target(&self) -> Target {
        Target::new(Kind::PostgreSQLInstance, "", &self.instance)
    }

    pub(crate) fn password_time(&self) -> Option<Timestamp> {
        self.status.password_time.as_ref()?.parse().ok()
    }

    /// The Tenant in `spec.tenantRef`. It may be gone.
    pub(crate) fn holder(&self) -> Option<Target> {
        self.tenant_ref.as_ref().map(|tenant| Target::tenant(&tenant.namespace, &tenant.name))
    }

    /// Whether admission refuses a change of the policy. Any `status.release` has that effect, even an unreadable one.
    pub(crate) fn is_policy_frozen(&self) -> bool {
        raw::field(self.object.get("status"), "release").is_some()
    }
}

/// The readable fields of the status. This is all that a contract or an Instance needs beside its effective spec.
pub(crate) fn status_of<Status: DeserializeOwned + Default>(object: &Value) -> Status {
    read_status(object).0
}

/// Returns the readable fields of the status, and whether the others may hide work.
fn read_status<Status: DeserializeOwned + Default>(object: &Value) -> (Status, bool) {
    let Some(stored) = raw::field(Some(object), "status") else { return (Status::default(), false) };
    if let Ok(status) = Status::deserialize(stored) {
        return (status, false);
    }

    let mut readable = stored.clone();
    remove_unreadable(&mut readable, &|status| Status::deserialize(status).is_ok());
    let Ok(status) = Status::deserialize(&readable) else { return (Status::default(), true) };
    (status, WORK_FIELDS.iter().any(|field| readable.get(field) != stored.get(field)))
}

/// Removes each field of `value`, at any depth, that `can_read` rejects by itself. A list stays or goes as a whole.
fn remove_unreadable(value: &mut Value, can_read: &dyn Fn(&Value) -> bool) {
    let Value::Object(fields) = value else { return };
    fields.retain(|name, field| {
        let can_read_field = |field: &Value| can_read(&json!({name: field}));
        remove_unreadable(field, &can_read_field);
        can_read_field(field)
    });
}

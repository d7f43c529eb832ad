//! What the commands ask about a Tenant.

use serde_json::Value;

use super::object::View;
use crate::api::postgresql_tenant::{EffectiveTenant, PostgreSQLTenantStatus};
use crate::api::{Kind, raw};

pub(crate) type TenantView<'a> = View<'a, EffectiveTenant<'a>, PostgreSQLTenantStatus>;

impl<'a> TenantView<'a> {
    pub(crate) fn of(object: &'a Value) -> Self {
        Self::new(Kind::PostgreSQLTenant, object, EffectiveTenant::of_object(object))
    }

    /// The name of the Database that the status records.
    pub(crate) fn bound_database(&self) -> Option<&str> {
        Some(self.status.database_ref.as_ref()?.name.as_str()).filter(|name| !name.is_empty())
    }

    /// Whether a Secret was delivered. An unreadable record counts, because its password may work.
    pub(crate) fn has_binding(&self) -> bool {
        self.object.pointer("/status/binding").is_some()
    }

    /// The name of the Secret, once it has been delivered.
    pub(crate) fn delivered_secret(&self) -> Option<&str> {
        Some(self.status.binding.as_ref()?.name.as_str()).filter(|name| !name.is_empty())
    }

    /// The database in which the Tenant asks to be a guest.
    pub(crate) fn host_database(&self) -> Option<&'a str> {
        raw::text(self.spec.delivery, "database")
    }

    pub(crate) fn allows_rotation(&self) -> bool {
        self.object.pointer("/spec/rotation").is_some()
    }

    pub(crate) fn has_rotation_schedule(&self) -> bool {
        self.object.pointer("/spec/rotation/every").is_some()
    }

    /// The old role of a rotation whose overlap period is running.
    pub(crate) fn previous_username(&self) -> Option<&str> {
        self.status.login.as_ref()?.previous_username.as_deref()
    }
}

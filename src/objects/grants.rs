//! What the specs and statuses of a Tenant and a Database say about grants.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize as _;
use serde_json::Value;

use super::{Database, ObjectName, Tenant};
use crate::api::postgresql_database::FormerPassword;
use crate::api::postgresql_tenant::grants::{Access, Grant, GrantState, GrantStatus};
use crate::api::raw;

/// The values of a Database's `status.formerPassword`.
pub(crate) const REVOKED: &str = FormerPassword::Revoked.as_str();
pub(crate) const INHERITED: &str = FormerPassword::Inherited.as_str();

/// Reads `spec.grants`. A stored spec may be invalid: an unreadable entry then grants nothing, and of two entries for one
/// guest the narrower counts.
pub(super) fn read(tenant: &Value) -> BTreeMap<ObjectName, Access> {
    let own_namespace = raw::text(tenant.get("metadata"), "namespace").unwrap_or_default();
    let entries = tenant.pointer("/spec/grants").and_then(Value::as_array).into_iter().flatten();
    let mut grants = BTreeMap::new();
    for Grant { tenant_ref, access } in entries.filter_map(|entry| Grant::deserialize(entry).ok()) {
        let Some(access) = Access::from_word(&access) else { continue };
        let guest =
            ObjectName::new(tenant_ref.namespace.as_deref().unwrap_or(own_namespace), tenant_ref.name);
        let known = grants.entry(guest).or_insert(access);
        *known = access.min(*known);
    }
    grants
}

impl GrantStatus {
    pub(crate) fn guest(&self) -> ObjectName {
        ObjectName::new(&self.tenant_ref.namespace, &self.tenant_ref.name)
    }

    pub(crate) fn is(&self, state: GrantState) -> bool {
        self.state == state.as_str()
    }
}

impl Tenant {
    /// The Tenants that `spec.grants` or `status.grants` names.
    pub(crate) fn named_guests(&self) -> BTreeSet<ObjectName> {
        self.grants.keys().cloned().chain(self.status.grants.iter().map(GrantStatus::guest)).collect()
    }

    pub(crate) fn grant_status(&self, guest: &ObjectName) -> Option<&GrantStatus> {
        self.status.grants.iter().find(|entry| entry.guest() == *guest)
    }
}

impl Database {
    /// Whether a former team may still have access: the Database was re-opened for other Tenants, and no revocation has been
    /// completed on it or on its new `tenant` since. A rotation is not enough, because a session that stays open can set the
    /// old password again.
    pub(crate) fn needs_revocation(&self, tenant: Option<&Tenant>) -> bool {
        let is_inherited = if let Some(password_state) = self.status.former_password.as_deref() {
            password_state != REVOKED
        } else {
            // Older versions of Covenant did not write `formerPassword`. Infer a change of team from the Tenants' names.
            let had_earlier_tenant = self.status.last_release.is_some();
            // `former_tenant_uid` returns the earlier Tenant only if it was named like the current one.
            let had_same_namespace_and_name = self.former_tenant_uid().is_some();
            had_earlier_tenant && !had_same_namespace_and_name
        };
        is_inherited && tenant.is_none_or(|tenant| tenant.status.answered().revoke.is_none())
    }
}

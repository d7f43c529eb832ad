//! What a Tenant's spec and status say about its Database.

use super::{Database, Target, Tenant, tenant_database};
use crate::api::names;
use crate::api::phases::TenantPhase;
use crate::api::refs::TenantRef;

impl Tenant {
    /// The name of the Database that the Tenant asks for: `spec.databaseRef.name`, or `tenant-<UID>` for a new one.
    pub(crate) fn named_database(&self) -> Option<String> {
        match &self.target {
            Target::Provision { .. } => Some(tenant_database(&self.metadata.uid)),
            Target::Existing { name } => Some(name.clone()),
            Target::Invalid => None,
        }
    }

    /// `spec.databaseRef.name`.
    pub(crate) fn database_ref(&self) -> Option<&str> {
        if let Target::Existing { name } = &self.target { Some(name) } else { None }
    }

    /// The Instance in `spec.provision`.
    pub(crate) fn instance(&self) -> Option<&str> {
        match &self.target {
            Target::Provision { instance, .. } => Some(instance),
            Target::Existing { .. } | Target::Invalid => None,
        }
    }

    /// Whether the Tenant is waiting for a new Database on this Instance. A Lost Tenant never gets one, so it is not
    /// waiting.
    pub(crate) fn waits_for(&self, instance: &str) -> bool {
        self.instance() == Some(instance)
            && !self.metadata.is_deleting
            && self.recorded_database().is_none()
            && self.phase() != Some(TenantPhase::Lost)
    }

    /// Whether [`Self::named_database`] would return `database`.
    pub(crate) fn names(&self, database: &str) -> bool {
        match &self.target {
            Target::Provision { .. } => {
                database.strip_prefix(names::TENANT_DATABASE_PREFIX) == Some(&self.metadata.uid)
            }
            Target::Existing { name } => name == database,
            Target::Invalid => false,
        }
    }

    /// The name in `status.databaseRef`.
    pub(crate) fn recorded_database(&self) -> Option<&str> {
        let record = self.status.database_ref.as_ref().filter(|record| !record.uid.is_empty())?;
        Some(&record.name)
    }

    /// Whether the Tenant has got a Secret.
    pub(crate) const fn has_secret(&self) -> bool {
        self.status.binding.is_some()
    }

    /// The name of the Secret, once it has been delivered.
    pub(crate) fn delivered_secret(&self) -> Option<&str> {
        Some(self.status.binding.as_ref()?.name.as_str()).filter(|name| !name.is_empty())
    }

    /// The old role of a rotation whose overlap period is running.
    pub(crate) fn previous_username(&self) -> Option<&str> {
        self.status.login.as_ref()?.previous_username.as_deref()
    }

    /// Whether `status.databaseRef` has this Database's UID.
    pub(crate) fn records(&self, database: &Database) -> bool {
        self.status.database_ref.as_ref().is_some_and(|record| record.uid == database.metadata.uid)
    }

    /// Whether the Tenant may have been bound to a Database, even if `status.databaseRef` was cleared. That is the case if
    /// it has Covenant's finalizer and its phase is neither Pending nor Binding.
    pub(crate) fn may_be_bound(&self) -> bool {
        self.metadata.has_finalizer(names::TENANT_FINALIZER)
            && !matches!(self.phase(), Some(TenantPhase::Pending | TenantPhase::Binding))
    }

    /// Whether the phase shows that the Tenant was bound to a Database, but `status.databaseRef` was cleared.
    pub(crate) fn has_lost_its_record(&self) -> bool {
        self.may_be_bound() && self.is_frozen() && self.recorded_database().is_none()
    }

    /// A reference to this Tenant: its namespace, name and UID.
    pub(crate) fn identity(&self) -> TenantRef {
        TenantRef {
            namespace: self.metadata.namespace.clone(),
            name: self.metadata.name.clone(),
            uid: self.metadata.uid.clone(),
        }
    }

    /// `spec.delivery.database`, unless that is the Tenant's own database.
    pub(crate) fn shared_database(&self, own: &Database) -> Option<&str> {
        self.delivery.database.as_deref().filter(|name| *name != own.database)
    }
}

//! Recognizes objects that were restored from a backup. They get new UIDs, appear in any order, and may have lost their
//! status.

use super::claims::{CLAIMS, Lease};
use super::graph::{Graph, Object};
use super::index::Link;
use crate::api::conditions::DatabaseReason;
use crate::objects::{Database, Metadata, Resource, Tenant};

impl Database {
    /// Whether this Database is known to have no data: it was created for a Tenant, and that Tenant was deleted before
    /// provisioning began.
    ///
    /// A status without signs of provisioning is not proof, because a restore from backup may have erased them. So
    /// `status.release.completed` must also be set. The controller sets that field only if it saw the Tenant being deleted.
    pub(super) fn was_never_provisioned(&self) -> bool {
        self.is_dynamic() && self.status.was_released_unprovisioned()
    }

    /// Whether the Tenant that this Database was created for was deleted before it could get a Secret. Provisioning may have
    /// begun and failed, for example because of a misspelled locale.
    pub(super) fn was_never_ready(&self) -> bool {
        self.is_dynamic()
            && self.status.was_released_unverified()
            // A take-over may have reached existing data.
            && (self.former_uid.is_none() || self.status.attempt.is_none())
    }
}

impl Graph {
    /// Whether `database` is an unused duplicate of the original Database of `tenant`. If a Tenant is restored from a backup
    /// before its Database, Covenant creates a second Database for it. That duplicate reports a Conflict and provisions
    /// nothing.
    ///
    /// If `tenant` is already bound to `database`, then `database` must also hold both Leases that reserve its database and
    /// role names. Otherwise this returns false, and an administrator must resolve the conflict.
    pub(super) fn is_superseded(&self, database: &Database, tenant: &Tenant) -> bool {
        let original_exists = || {
            self.databases_by(Link::Tenant(tenant.metadata.key().1)).any(|other| other.is_kept_for(tenant))
        };
        let holds_both_leases = || self.leases_of(database).count() >= CLAIMS;
        database.is_made_for(&tenant.metadata.uid)
            && database.reason() == Some(DatabaseReason::Conflict)
            && !database.has_provisioning_record()
            && (!tenant.records(database) || holds_both_leases())
            && original_exists()
    }

    /// Whether the status of `tenant` was restored from a backup of its predecessor: it names a Database that is kept for a
    /// former Tenant of the same name.
    ///
    /// The Database's spec and status must agree on that former Tenant. Otherwise someone may have changed `spec.tenantRef` of
    /// a Database that does belong to `tenant`.
    pub(super) fn has_restored_status(&self, tenant: &Tenant) -> bool {
        let recorded = tenant.recorded_database().and_then(|name| self.database(name));
        recorded.is_some_and(|kept| kept.is_kept_for(tenant) && kept.recorded_tenant() == kept.tenant_ref)
    }

    /// Finds a Lease that still refers to the UID that `database` had before a restore from backup. The caller must delete
    /// that Lease: a restored Lease has no owner reference, so Kubernetes never garbage collects it.
    pub(super) fn restored_claim(&self, database: &Database) -> Option<&Lease> {
        let Metadata { name, uid, .. } = &database.metadata;
        self.linked(Resource::Lease, &Link::Database(name.clone()))
            .filter_map(Object::as_lease)
            .find(|lease| lease.holder != *uid)
    }
}

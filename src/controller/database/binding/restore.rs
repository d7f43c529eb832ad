//! Recognizes objects that were restored from a backup. They get new UIDs, appear in any order, and may have lost their
//! status.

use super::claims::{CLAIMS, Lease};
use super::graph::{Graph, Object};
use super::index::Link;
use super::objects::{Database, Metadata, Resource, Tenant};
use crate::api::conditions::DatabaseReason;

impl Database {
    /// Whether the status shows that provisioning has begun, or that the database was verified.
    const fn has_provisioning_record(&self) -> bool {
        self.status.attempt.is_some() || self.status.identity.is_some()
    }

    /// Whether this Database was created for a Tenant that was deleted before provisioning began.
    ///
    /// A Database that was restored without its status also looks unprovisioned. To exclude it, this requires
    /// `status.release.completed`, which is set only if the controller saw the Tenant being deleted.
    pub(super) fn was_never_provisioned(&self) -> bool {
        self.is_dynamic()
            && !self.has_provisioning_record()
            && self.status.last_release.is_none()
            && self.status.release.as_ref().is_some_and(|release| release.completed.is_some())
    }
}

impl Graph {
    /// Whether `database` is an unused duplicate. Covenant creates one if a restore from backup brings back `tenant` before
    /// its original Database. The duplicate reports a Conflict and has provisioned nothing.
    ///
    /// False if `tenant` is bound to `database` and the Lease that reserves the database name or the role name is missing.
    /// An administrator must resolve that case.
    pub(super) fn is_superseded(&self, database: &Database, tenant: &Tenant) -> bool {
        let holds_claims = || self.leases_of(database).count() >= CLAIMS;
        database.is_made_for(&tenant.metadata.uid)
            && database.reason() == Some(DatabaseReason::Conflict)
            && !database.has_provisioning_record()
            && (!tenant.records(database) || holds_claims())
            && self.databases_by(Link::Tenant(tenant.metadata.key().1)).any(|kept| kept.is_kept_for(tenant))
    }

    /// Finds a Lease that is held by an earlier Database with the same name but another UID. A Lease that was restored from
    /// a backup has no owner reference, so it is never garbage collected.
    pub(super) fn restored_claim(&self, database: &Database) -> Option<&Lease> {
        let Metadata { name, uid, .. } = &database.metadata;
        self.linked(Resource::Lease, &Link::Database(name.clone())).find_map(|object| match object {
            Object::Lease(lease) if lease.holder != *uid => Some(&**lease),
            _ => None,
        })
    }
}

//! Recognizes what a restore from a backup leaves behind: objects with new UIDs, in any order, with or without their status.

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

    /// Whether its first Tenant was seen being deleted before provisioning began. A restored Database without a status has no
    /// provisioning record either, but its Tenant was merely absent.
    pub(super) fn was_never_provisioned(&self) -> bool {
        self.is_dynamic()
            && !self.has_provisioning_record()
            && self.status.last_release.is_none()
            && self.status.release.as_ref().is_some_and(|release| release.completed.is_some())
    }
}

impl Graph {
    /// Whether a Database was created for this Tenant, met a conflict before it provisioned anything, and duplicates the Database
    /// of a former Tenant of the same name. A complete binding that has lost a claim is left to an administrator.
    pub(super) fn is_superseded(&self, database: &Database, tenant: &Tenant) -> bool {
        let holds_claims = || self.leases_of(database).count() >= CLAIMS;
        database.is_made_for(&tenant.metadata.uid)
            && database.reason() == Some(DatabaseReason::Conflict)
            && !database.has_provisioning_record()
            && (!tenant.records(database) || holds_claims())
            && self.databases_by(Link::Tenant(tenant.metadata.key().1)).any(|kept| kept.is_kept_for(tenant))
    }

    /// A claim of an earlier Database with this one's name. A restored claim has no owner, so it is never garbage collected.
    pub(super) fn restored_claim(&self, database: &Database) -> Option<&Lease> {
        let Metadata { name, uid, .. } = &database.metadata;
        self.linked(Resource::Lease, &Link::Database(name.clone())).find_map(|object| match object {
            Object::Lease(lease) if lease.holder != *uid => Some(&**lease),
            _ => None,
        })
    }
}

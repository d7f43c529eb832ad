//! What a Database's spec and status say about its Tenant, its Instance and its deletion.

use super::{Database, Effect, Instance, Metadata, ObjectName, Target, Tenant};
use crate::api::names;
use crate::api::phases::DatabasePhase;
use crate::api::postgresql_database::Release;
use crate::api::postgresql_database::effective::{ReclaimPolicy, Source};
use crate::api::refs::TenantRef;

impl Database {
    /// Whether the database was imported instead of created by Covenant.
    pub(crate) fn is_import(&self) -> bool {
        self.source == Source::Import.as_str()
    }

    /// The namespace in `spec.tenantRef`, or an empty string if the Database is not bound.
    pub(crate) fn tenant_namespace(&self) -> &str {
        self.tenant_ref.as_ref().map_or("", |tenant| &tenant.namespace)
    }

    /// Whether `spec.tenantRef` has this UID.
    pub(crate) fn is_assigned_to(&self, tenant_uid: &str) -> bool {
        self.tenant_ref.as_ref().is_some_and(|bound| bound.uid == tenant_uid)
    }

    /// Whether both refer to each other. After a restore, the names match and the UIDs do not.
    pub(crate) fn is_bound_to(&self, tenant: &Tenant) -> bool {
        self.is_assigned_to(&tenant.metadata.uid) && tenant.records(self)
    }

    pub(crate) fn has_delete_policy(&self) -> bool {
        self.reclaim_policy == ReclaimPolicy::Delete
    }

    /// The Tenant in `status.tenantRef`.
    pub(crate) fn recorded_tenant(&self) -> Option<TenantRef> {
        self.status.tenant_ref.as_ref().filter(|record| !record.uid.is_empty()).map(TenantRef::from)
    }

    /// `status.release`, if it names the Tenant with this UID.
    pub(crate) fn release_of(&self, uid: &str) -> Option<&Release> {
        self.status.release_of(uid)
    }

    /// The record of the deletion of the Tenant in `spec.tenantRef`.
    pub(crate) fn release_of_holder(&self) -> Option<&Release> {
        self.release_of(&self.tenant_ref.as_ref()?.uid)
    }

    /// Whether the status has this phase for the current generation.
    pub(crate) fn is_currently(&self, phase: DatabasePhase) -> bool {
        self.phase() == Some(phase) && self.status.observed_generation == Some(self.metadata.generation)
    }

    /// The namespace and name of the Database's Tenant, from `spec.tenantRef`, else `status.release`, else
    /// `status.tenantRef`.
    pub(crate) fn named_tenant(&self) -> Option<(&str, &str)> {
        if let Some(bound) = &self.tenant_ref {
            return Some((&bound.namespace, &bound.name));
        }
        let released = self.status.release.as_ref().and_then(|release| release.tenant_ref.as_ref());
        let record = released.or(self.status.tenant_ref.as_ref())?;
        Some((&record.namespace, &record.name))
    }

    /// Whether this Database belongs on `instance`, judging by the Instance's UID. The UID must match `status.instanceUID`,
    /// if that is set. An administrator can also accept a different UID with an annotation.
    pub(crate) fn is_on(&self, instance: &Instance) -> bool {
        let uid = Some(instance.metadata.uid.as_str());
        let recorded = self.status.instance_uid.as_deref().filter(|uid| !uid.is_empty());
        recorded.is_none() || recorded == uid || self.confirmed_instance.as_deref() == uid
    }

    /// Whether the Database could next be given to a Tenant or lose its finalizer.
    ///
    /// Both steps are unsafe if a Tenant still refers to the Database, and a stale cache could miss that Tenant. So the
    /// caller must first list such Tenants from the API server.
    pub(crate) const fn may_be_assigned_or_removed(&self) -> bool {
        self.tenant_ref.is_none() || self.metadata.is_deleting
    }

    /// Whether the Database has no `spec.tenantRef`, but is not reported as Available yet.
    pub(crate) fn becomes_free(&self) -> bool {
        self.tenant_ref.is_none() && !self.is_currently(DatabasePhase::Available)
    }

    /// Whether the Database's database name and role name stay reserved even without their Leases. True if `spec.tenantRef`
    /// or `status.instanceUID` is set, because the names may then be in use on the server.
    pub(crate) const fn keeps_its_names(&self) -> bool {
        self.tenant_ref.is_some() || self.status.instance_uid.is_some()
    }

    /// Whether Covenant created this Database for a Tenant with `spec.provision`. That Tenant need not be the current one.
    pub(crate) fn is_dynamic(&self) -> bool {
        self.metadata.name.starts_with(names::TENANT_DATABASE_PREFIX)
    }

    /// Whether a `hand-back` annotation was accepted and the database has not been verified on its server since.
    pub(crate) fn is_being_handed_back(&self) -> bool {
        self.status.hand_back_pending == Some(true)
    }

    /// Whether an administrator could give this Database to `tenant` with the `hand-back` annotation.
    ///
    /// `tenant` must be a recreation of the Tenant in `spec.tenantRef`: same namespace and name, but a new UID. Its spec
    /// must also ask for this database.
    pub(crate) fn is_kept_for(&self, tenant: &Tenant) -> bool {
        let Metadata { namespace, name, uid, .. } = &tenant.metadata;
        let is_former =
            |former: &TenantRef| former.namespace == *namespace && former.name == *name && former.uid != *uid;
        self.is_asked_for_by(tenant)
            && !self.metadata.is_deleting
            && self.tenant_ref.as_ref().is_some_and(is_former)
    }

    /// Whether the spec of `tenant` describes this Database.
    pub(crate) fn is_asked_for_by(&self, tenant: &Tenant) -> bool {
        match &tenant.target {
            Target::Provision { instance, database, login_role } => {
                self.is_dynamic()
                    && self.source == Source::Provision.as_str()
                    && (&self.instance, &self.database, &self.login_role) == (instance, database, login_role)
                    && (tenant.locale.is_default() || tenant.locale == self.locale)
            }
            Target::Existing { name } => self.metadata.name == *name,
            Target::Invalid => false,
        }
    }

    /// The UID of the Database's previous Tenant, if that Tenant had the same namespace and name as the current one.
    pub(crate) fn former_tenant_uid(&self) -> Option<&str> {
        let current = self.tenant_ref.as_ref()?;
        let former = self.status.last_release.as_ref()?.tenant_ref.as_ref()?;
        let is_namesake = former.namespace == current.namespace && former.name == current.name;
        is_namesake.then_some(&former.uid)
    }

    /// The record of the last Tenant's deletion. A re-opening moves it to another field, but does not change it.
    pub(crate) fn latest_release(&self) -> Option<&Release> {
        self.status.release.as_ref().or(self.status.last_release.as_ref())
    }

    /// The Tenant in [`Self::latest_release`].
    pub(crate) fn released_tenant(&self) -> Option<ObjectName> {
        let tenant = self.latest_release()?.tenant_ref.as_ref()?;
        Some(ObjectName::new(&tenant.namespace, &tenant.name))
    }

    /// `namespace/name` from `spec.tenantRef`.
    pub(crate) fn tenant_name(&self) -> Option<String> {
        Some(ObjectName::of_tenant(self.tenant_ref.as_ref()?).to_string())
    }

    /// Whether the lock-out of the former team waits until a drop is cancelled. A drop may yet be skipped for a duplicate,
    /// which then still needs the password.
    pub(crate) fn postpones_lock_out(&self) -> bool {
        self.is_marked_for_drop && !self.is_import() && self.former_team().is_some()
    }

    /// Whether Covenant created this Database for the Tenant with this UID, judging by its name.
    pub(crate) fn is_made_for(&self, tenant_uid: &str) -> bool {
        self.metadata.name.strip_prefix(names::TENANT_DATABASE_PREFIX) == Some(tenant_uid)
    }

    /// Whether the database must be dropped on the server. All of these must be true:
    ///
    /// - The Database object is being deleted.
    ///
    /// - The reclaim policy in the spec is Delete. If `status.release` has a policy, that is Delete too.
    ///
    /// - Provisioning has begun or, for an import, the database was verified.
    ///
    /// - No administrator has set the `abandon` annotation.
    ///
    /// Because the spec must say Delete, a forged status alone cannot cause a drop.
    pub(crate) fn is_to_be_dropped(&self) -> bool {
        self.metadata.is_deleting && self.is_dropped_on_deletion()
    }

    /// Whether the database will be dropped unless an administrator abandons it. That is settled once the deletion of its
    /// Tenant is recorded, a little before the Database itself is deleted.
    pub(crate) fn awaits_drop(&self) -> bool {
        let is_released = self.release_of_holder().is_some_and(|release| release.policy.is_some());
        (self.metadata.is_deleting || is_released) && self.is_dropped_on_deletion()
    }

    /// Whether deleting the Database or its Tenant drops the database.
    pub(crate) fn is_dropped_on_deletion(&self) -> bool {
        self.deletion_effect() == Effect::Drops
    }

    /// Whether the status shows that provisioning has begun, or that the database was verified. If not, the server may still
    /// have its data, because a restore from backup can erase the status.
    pub(crate) const fn has_provisioning_record(&self) -> bool {
        self.status.attempt.is_some() || self.status.identity.is_some()
    }
}

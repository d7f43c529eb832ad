//! The invariants that the simulation checks before each controller write. They compare the write with the stored objects,
//! and with the simulation's own list of which Database belongs to which Tenant.
//!
//! Two more are checked elsewhere: `model` checks that `spec.tenantRef` is never replaced, and `property` checks that the
//! controllers stop writing.

use super::model::Server;
use super::simulation::Simulation;
use crate::api::refs::DatabaseIdentity;
use crate::controller::database::binding::{Operation, Status, StepName};
use crate::objects::Resource;

/// Returns the UID of the Tenant's Database if that Database is an unused duplicate. A duplicate has not been provisioned,
/// and exists next to a Database that was retained from a former Tenant of the same name.
///
/// A controller may undo a completed binding only for such a duplicate. It may also discard a status that names the Database
/// of a former Tenant.
fn duplicate<'a>(server: &'a Server, tenant_uid: &str) -> Option<&'a str> {
    let tenant = server.tenants.values().find(|tenant| tenant.metadata.uid == tenant_uid)?;
    let own = server.databases.values().find(|database| database.is_made_for(tenant_uid))?;
    let is_restored = server.databases.values().any(|database| database.is_kept_for(tenant));
    (is_restored && own.status.attempt.is_none()).then_some(&own.metadata.uid)
}

impl Simulation {
    /// Checks the invariants for a write that a controller is about to make.
    pub(super) fn check(&self, before: &Server, step: StepName, operation: &Operation) {
        match operation {
            Operation::ReplaceStatus { object, status } => match status {
                Status::Tenant(status) => {
                    let key = format!("{}/{}", object.namespace, object.name);
                    let stored = &before.tenants[&key].status.database_ref;
                    if stored.as_ref().is_some_and(|record| !record.uid.is_empty()) {
                        let tenant = &before.tenants[&key];
                        let recorded = tenant.recorded_database().and_then(|name| before.databases.get(name));
                        let is_inherited = recorded.is_some_and(|database| database.is_kept_for(tenant));
                        let is_undone = status.database_ref.is_none()
                            && (is_inherited || duplicate(before, &object.uid).is_some());
                        assert!(*stored == status.database_ref || is_undone, "the record has changed");
                    } else if let Some(record) = &status.database_ref {
                        self.check_completion(before, &key, record);
                    }
                    if status.phase.as_deref() == Some("Lost")
                        && !self.is_forged(&key)
                        && let Some(record) = &status.database_ref
                    {
                        let uid = &record.uid;
                        let lives = before.databases.values().any(|database| database.metadata.uid == *uid);
                        assert!(!lives, "lost, and it lives");
                    }
                }
                Status::Database(status) => {
                    let stored = &before.databases[&object.name];
                    if step == StepName::RecordRelease {
                        let uid = &stored.tenant_ref.as_ref().unwrap().uid;
                        let lives = before
                            .tenants
                            .values()
                            .any(|tenant| tenant.metadata.uid == *uid && !tenant.metadata.is_deleting);
                        assert!(!lives, "a release of a living tenant");
                        let drops = status.release.as_ref().unwrap().policy.as_deref() == Some("Delete");
                        let is_asked_for = stored.metadata.is_deleting || self.deleted.contains(uid);
                        assert!(!drops || is_asked_for, "a drop, and no deletion was seen");
                    }
                    if status.phase.as_deref() == Some("Available") {
                        self.check_no_unreleased_binding(&object.uid, None);
                        assert_eq!(stored.tenant_ref, None, "available, and bound");
                        assert_eq!(stored.status.tenant_ref, None, "available, and bound recorded");
                        self.check_no_tenant_refers_to(before, &object.uid, "available, and a tenant has it");
                    }
                }
                Status::Instance(_) => {}
            },
            Operation::Update { object, tenant_ref: Some(tenant_ref), .. } => {
                let stored = &before.databases[&object.name];
                assert_eq!(
                    stored.status.phase.as_deref(),
                    Some("Available"),
                    "BindDatabase without verification"
                );
                self.check_no_tenant_refers_to(before, &object.uid, "bound, and another tenant has it");
                self.check_no_unreleased_binding(&object.uid, None);
                let key = format!("{}/{}", tenant_ref.namespace, tenant_ref.name);
                let other = before.tenants.get(&key).filter(|found| found.metadata.uid == tenant_ref.uid);
                assert!(
                    other.is_none_or(|tenant| tenant.recorded_database().is_none() || self.config.tampering)
                );
            }
            Operation::Delete { object } if object.resource == Resource::Database => {
                self.check_no_live_tenant_refers_to(
                    before,
                    &object.uid,
                    "deleted, and a living tenant has it",
                );
                self.check_not_bound_to_live_tenant(before, &object.name);
                assert_eq!(before.databases[&object.name].status.attempt, None);
            }
            Operation::Update { object, .. } if step == StepName::RemoveDatabaseFinalizer => {
                self.check_no_live_tenant_refers_to(
                    before,
                    &object.uid,
                    "let go of, and a living tenant has it",
                );
                self.check_not_bound_to_live_tenant(before, &object.name);
            }
            Operation::Delete { object } => {
                let holder = &before.leases[&object.name].holder;
                let lives = before.databases.values().any(|database| database.metadata.uid == *holder);
                assert!(!lives, "a claim was taken away from a living holder");
            }
            _ => {}
        }
    }

    /// Updates `owed`, which maps each Database to the Tenant that it belongs to. The step CompleteBinding adds an entry.
    /// The entry is removed when the Database's status records the Tenant's deletion.
    pub(super) fn note(&mut self, step: StepName, operation: &Operation) {
        let Operation::ReplaceStatus { object, status } = operation else { return };
        match (step, status) {
            (StepName::CompleteBinding, Status::Tenant(status)) => {
                let record = status.database_ref.as_ref().unwrap();
                self.owed.insert(record.uid.clone(), object.uid.clone());
            }
            (StepName::BackToPending, _) => {
                if let Some(uid) = duplicate(&self.server, &object.uid) {
                    self.owed.remove(uid);
                }
            }
            (StepName::RecordRelease, Status::Database(status)) => {
                let released = status.release.as_ref().unwrap().tenant_ref.as_ref().unwrap();
                if self.owed.get(&object.uid) == Some(&released.uid) {
                    self.owed.remove(&object.uid);
                }
            }
            _ => {}
        }
    }

    /// Asserts that the Database with this `uid` has no Tenant, or only the Tenant whose UID is `but`. Erasing the
    /// references between the two objects does not free a Database. It is free only once its status records its Tenant's
    /// deletion.
    fn check_no_unreleased_binding(&self, uid: &str, but: Option<&str>) {
        let owed = self.owed.get(uid).map(String::as_str);
        assert!(owed.is_none() || owed == but, "{uid} is still owed to {owed:?}");
    }

    /// Asserts that a Database that is about to be deleted is not bound to a live Tenant, even one whose status was cleared.
    fn check_not_bound_to_live_tenant(&self, before: &Server, name: &str) {
        let database = &before.databases[name];
        let Some(bound) = &database.tenant_ref else { return };
        let is_owed = self.owed.get(&database.metadata.uid) == Some(&bound.uid);
        let lives = before
            .tenants
            .values()
            .any(|tenant| tenant.metadata.uid == bound.uid && !tenant.metadata.is_deleting);
        assert!(!is_owed || !lives, "taken from under a living tenant");
    }

    /// Checks a CompleteBinding write: the Database must name this Tenant and hold both Leases, and no other Tenant may have
    /// it.
    fn check_completion(&self, before: &Server, key: &str, record: &DatabaseIdentity) {
        let tenant = &before.tenants[key];
        assert!(!tenant.metadata.is_deleting, "bound while being deleted");
        self.check_no_unreleased_binding(&record.uid, Some(&tenant.metadata.uid));
        let database = before.databases.get(&record.name).filter(|found| found.metadata.uid == record.uid);
        if !self.config.tampering {
            let Some(database) = database else {
                // The Database can only be missing here if a user removed its finalizer. The Tenant will then report Lost.
                assert!(self.forced.contains(&record.uid), "bound to a database that is gone");
                return;
            };
            let bound = database.tenant_ref.as_ref().map(|bound| bound.uid.as_str());
            assert_eq!(bound, Some(tenant.metadata.uid.as_str()), "both records agree");
            let held = before.leases.values().filter(|lease| lease.holder == record.uid).count();
            assert!(held >= 2, "CompleteBinding without both claims");
        }
        for (other, found) in &before.tenants {
            let same = found.status.database_ref.as_ref().is_some_and(|held| held.uid == record.uid);
            assert!(other == key || !same || self.is_forged(other), "two tenants with one database");
        }
    }

    fn check_no_tenant_refers_to(&self, before: &Server, uid: &str, what: &str) {
        for (key, tenant) in &before.tenants {
            let has = tenant.status.database_ref.as_ref().is_some_and(|record| record.uid == uid);
            assert!(!has || self.is_forged(key), "{what}");
        }
    }

    fn check_no_live_tenant_refers_to(&self, before: &Server, uid: &str, what: &str) {
        for (key, tenant) in &before.tenants {
            let has = tenant.status.database_ref.as_ref().is_some_and(|record| record.uid == uid);
            assert!(!has || tenant.metadata.is_deleting || self.is_forged(key), "{what}");
        }
    }

    fn is_forged(&self, key: &str) -> bool {
        self.forged.iter().any(|forged| forged == key)
    }
}

//! Simulates user edits: those that admission allows, and those that bypass it.

use super::build::{TenantExt as _, legacy, tenant, tenant_for_legacy};
use super::model::{Server, delete};
use super::simulation::Simulation;
use crate::api::postgresql_database::PostgreSQLDatabaseStatus;
use crate::api::postgresql_database::effective::ReclaimPolicy;
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::api::refs::{DatabaseIdentity, TenantIdentity, TenantRef};
use crate::objects::{Target, Tenant};

const TENANTS: [&str; 4] = ["a/orders", "a/bills", "b/orders", "b/mail"];
const DATABASES: [&str; 2] = ["legacy", "other"];

impl Simulation {
    /// Makes a random edit that admission allows.
    pub(super) fn user(&mut self) {
        let key = self.random.pick(&TENANTS).unwrap();
        let name = self.random.pick(&self.server.databases.keys().cloned().collect::<Vec<_>>());
        let name = name.unwrap_or_default();
        match self.random.below(20) {
            0..=4 => {
                let tenant = self.any_tenant(key);
                self.server.create_tenant(tenant);
                self.log.push(format!("user creates {key}"));
            }
            5 | 6 => {
                self.log.push(format!("user deletes {key}"));
                self.server.edit_tenant(key, |tenant| delete(&mut tenant.metadata));
            }
            7 => {
                let target = self.any_tenant(key).target;
                self.server.edit_tenant(key, |tenant| {
                    if matches!(tenant.status.phase.as_deref(), None | Some("Pending")) {
                        tenant.target = target;
                        tenant.metadata.generation += 1;
                    }
                });
            }
            8 => self.import(),
            9 => {
                self.log.push(format!("user deletes database {name}"));
                self.server.edit_database(&name, |database| delete(&mut database.metadata));
            }
            10 => {
                let policy = self.random.pick(&[ReclaimPolicy::Retain, ReclaimPolicy::Delete]).unwrap();
                self.server.edit_database(&name, |database| {
                    if database.status.release.is_none() && !database.metadata.is_deleting {
                        database.reclaim_policy = policy;
                        database.metadata.generation += 1;
                    }
                });
            }
            11 | 12 => self.reopen(&name),
            13 => {
                self.log.push(format!("somebody forces {key}"));
                self.forget(key);
                self.server.edit_tenant(key, |tenant| tenant.metadata.finalizers.clear());
            }
            14 => {
                self.log.push(format!("somebody forces database {name}"));
                self.forced.extend(self.server.databases.get(&name).map(|found| found.metadata.uid.clone()));
                self.server.edit_database(&name, |database| database.metadata.finalizers.clear());
            }
            15 if self.random.chance(30) => {
                self.log.push("somebody forces the instance and recreates it".to_owned());
                self.server.edit_instance("main", |instance| {
                    instance.metadata.finalizers.clear();
                    delete(&mut instance.metadata);
                });
                self.server.create_instance();
            }
            16 => self.restore(),
            17 | 18 => self.repair(&name),
            _ => self.server.edit_tenant(key, |_| {}),
        }
    }

    /// Restores a Database from a backup. Its `spec.tenantRef` has the UID of a Tenant that no longer exists.
    fn restore(&mut self) {
        self.log.push("somebody restores a database".to_owned());
        let mut database = legacy();
        database.metadata.name = "tenant-before".to_owned();
        "Provision".clone_into(&mut database.source);
        let (namespace, name, uid) = ("a".to_owned(), "orders".to_owned(), "before".to_owned());
        database.tenant_ref = Some(TenantRef { namespace, name, uid });
        self.server.create_database(database);
    }

    fn any_tenant(&mut self, key: &str) -> Tenant {
        let (namespace, name) = key.split_once('/').unwrap();
        let mut tenant = if self.random.chance(50) { tenant_for_legacy() } else { tenant() };
        tenant.metadata.namespace = namespace.to_owned();
        name.clone_into(&mut tenant.metadata.name);
        let role = self.random.pick(&["orders", "mail"]).unwrap();
        match &mut tenant.target {
            Target::Provision { database, login_role, .. } => {
                name.clone_into(database);
                role.clone_into(login_role);
            }
            Target::Existing { name } => self.random.pick(&DATABASES).unwrap().clone_into(name),
            Target::Invalid => {}
        }
        tenant
    }

    fn import(&mut self) {
        let mut database = legacy();
        self.random.pick(&DATABASES).unwrap().clone_into(&mut database.metadata.name);
        let name = self.random.pick(&["orders", "old", "older"]).unwrap();
        database.database = name.to_owned();
        database.login_role = name.to_owned();
        self.server.create_database(database);
    }

    /// Removes `spec.tenantRef` from a Database whose Tenant was deleted, if the webhook and the admission policy would
    /// allow that.
    fn reopen(&mut self, name: &str) {
        let Some(database) = self.server.databases.get(name) else { return };
        let released = database.status.release.as_ref().and_then(|release| release.tenant_ref.clone());
        let (Some(bound), Some(released)) = (&database.tenant_ref, released) else { return };
        let lives = self.server.tenants.values().any(|tenant| tenant.metadata.uid == bound.uid);
        let is_releasing = database.status.phase.as_deref() == Some("Releasing");
        if bound.uid == released.uid && !lives && !is_releasing && !database.metadata.is_deleting {
            self.log.push(format!("administrator re-opens {name}"));
            self.server.edit_database(name, |database| {
                database.tenant_ref = None;
                database.access_checked = database.former_team().map(str::to_owned);
                database.metadata.generation += 1;
            });
        }
    }

    /// Simulates an administrator who repairs a Database whose `spec.tenantRef` differs from its `status.tenantRef`. A wrong
    /// `spec.tenantRef` is removed, and a missing one is copied from the status. Makes only edits that the webhook allows.
    fn repair(&mut self, name: &str) {
        let Some(database) = self.server.databases.get(name) else { return };
        let record = database.status.tenant_ref.clone().filter(|record| !record.uid.is_empty());
        let Some(record) = record.filter(|_| database.status.release.is_none()) else { return };
        let has_it = |bound: &TenantRef| {
            self.server.tenants.values().any(|tenant| {
                let held = tenant.status.database_ref.as_ref();
                tenant.metadata.uid == bound.uid && held.is_some_and(|held| held.uid == database.metadata.uid)
            })
        };
        let after = match &database.tenant_ref {
            Some(bound) if bound.uid == record.uid || has_it(bound) || database.metadata.is_deleting => {
                return;
            }
            Some(_) => None,
            None => {
                let TenantIdentity { namespace, name, uid } = record;
                Some(TenantRef { namespace, name, uid })
            }
        };
        self.log.push(format!("administrator repairs {name}: {after:?}"));
        self.server.edit_database(name, |database| {
            database.tenant_ref = after;
            database.metadata.generation += 1;
        });
    }

    /// Whether a Database and its Tenant name each other.
    fn is_complete(&self, name: &str) -> bool {
        let database = &self.server.databases[name];
        let Some(bound) = &database.tenant_ref else { return false };
        self.server.tenants.values().any(|tenant| {
            let record = tenant.status.database_ref.as_ref();
            tenant.metadata.uid == bound.uid
                && record.is_some_and(|record| record.uid == database.metadata.uid)
        })
    }

    /// Stops checking that this Tenant keeps its Database. Call it when the Tenant loses the status or finalizer that
    /// protects the Database.
    fn forget(&mut self, key: &str) {
        if let Some(tenant) = self.server.tenants.get(key) {
            self.owed.retain(|_, uid| *uid != tenant.metadata.uid);
        }
    }

    /// Whether the Database in the Tenant's `status.databaseRef` refers back to the Tenant, in its spec or its status.
    fn is_named_by_its_database(&self, key: &str) -> bool {
        let Some(tenant) = self.server.tenants.get(key) else { return false };
        let uid = &tenant.metadata.uid;
        let recorded = tenant.status.database_ref.as_ref();
        let database = self
            .server
            .databases
            .values()
            .find(|found| recorded.is_some_and(|record| record.uid == found.metadata.uid));
        database.is_some_and(|found| {
            found.tenant_ref.as_ref().is_some_and(|bound| bound.uid == *uid)
                || found.status.tenant_ref.as_ref().is_some_and(|record| record.uid == *uid)
        })
    }

    /// Makes a random edit that bypasses admission.
    pub(super) fn tamper(&mut self) {
        let key = self.random.pick(&TENANTS).unwrap();
        let name = self.random.pick(&self.server.databases.keys().cloned().collect::<Vec<_>>());
        let Some(name) = name else { return };
        let kind = self.random.below(9);
        self.log.push(format!("tampering {kind} with {key} or {name}"));
        let uid = self.server.databases[&name].metadata.uid.clone();
        let is_complete = self.is_complete(&name);
        match kind {
            0 => {
                self.forget(key);
                self.server.edit_tenant(key, |tenant| tenant.status = PostgreSQLTenantStatus::default());
            }
            1 => {
                // The Database's status may be the only place that still names its Tenant. The controller can repair the
                // loss only if the Tenant's reconcile notices it in time. Otherwise, stop asserting that the Tenant keeps
                // this Database.
                if self.owed.get(&uid).is_some_and(|tenant| !self.will_notice(tenant)) {
                    self.owed.remove(&uid);
                }
                self.server
                    .edit_database(&name, |database| database.status = PostgreSQLDatabaseStatus::default());
            }
            2 => {
                self.forget(key);
                self.owed.remove(&uid);
                self.forged.push(key.to_owned());
                self.server.edit_tenant(key, |tenant| {
                    tenant.status.database_ref = Some(DatabaseIdentity { name: name.clone(), uid });
                });
            }
            3 => self.server.edit_database(&name, |database| {
                database.status.phase = Some("Available".to_owned());
            }),
            4 => self.server.edit_database(&name, |database| {
                database.tenant_ref = None;
                database.metadata.generation += 1;
            }),
            5 if is_complete => {
                let other: Option<TenantRef> = self.server.tenants.get(key).map(Tenant::identity);
                self.server.edit_database(&name, |database| {
                    database.tenant_ref = other;
                    database.metadata.generation += 1;
                });
            }
            6 => {
                let lease = self.random.pick(&self.server.leases.keys().cloned().collect::<Vec<_>>());
                lease.and_then(|lease| self.server.leases.remove(&lease));
            }
            7 => {
                if !self.is_named_by_its_database(key) {
                    self.forget(key);
                }
                self.server.edit_tenant(key, |tenant| tenant.status.database_ref = None);
            }
            _ => self
                .server
                .edit_tenant(key, |tenant| *tenant = tenant.clone().phase("Bound", "BindingComplete")),
        }
        self.untrack_unrecorded_bindings();
    }

    /// Stops asserting that a Tenant keeps its Database once neither object refers to the other.
    fn untrack_unrecorded_bindings(&mut self) {
        let Server { databases, tenants, .. } = &self.server;
        self.owed.retain(|database, tenant| {
            let by_database =
                databases.values().filter(|found| found.metadata.uid == *database).any(|found| {
                    let bound = found.tenant_ref.as_ref().map(|bound| &bound.uid);
                    let record = found.status.tenant_ref.as_ref().map(|record| &record.uid);
                    bound == Some(tenant) || record == Some(tenant)
                });
            let by_tenant = tenants.values().filter(|found| found.metadata.uid == *tenant).any(|found| {
                found.status.database_ref.as_ref().is_some_and(|record| record.uid == *database)
            });
            by_database || by_tenant
        });
    }
}

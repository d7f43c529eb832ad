//! Restores the cluster from a backup that any number of steps have outdated.
//!
//! The model does not predict what each restored Database finds, so the test looks at the server. If the team's data is intact,
//! the advice must lead back to it, and a revocation and a drop must work. In any case, none of this may touch another team.

use harness::lab::{DATABASE, INSTANCE, TENANT, message, uid};
use harness::world::backup::{back_up, restore, restore_status};
use harness::world::evidence::has_reason;
use serde_json::{Value, json};

use super::actions::REPORTS;
use super::administrator::Trust;
use super::partner::belongs_to_partner;
use super::record::{Fate, Record, Task};
use super::run::Run;
use super::state::{Database, Stage};
use super::steps::{Name, Scope};
use super::waiting::{IDLE, IDLE_WITH_REQUEST, require};

pub struct OlderBackup {
    objects: Vec<Value>,
    databases: Vec<BackedUp>,
}

struct BackedUp {
    name: Name,
    database: String,
    /// `None` if the Database was Released.
    tenant: Option<String>,
    /// How many Tenants the database had had.
    tenants: usize,
}

/// What the server has of a team's database.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Remains {
    Intact,
    /// It is intact, but was re-opened, and another Tenant has got it.
    HandedOn,
    /// It was left behind closed, renamed, with another owner, or before it had a marker row.
    Damaged,
    Nothing,
}

impl Run<'_> {
    pub fn back_up(&mut self) {
        let existing = Name::ALL.into_iter().filter(|name| self.state[*name].stage != Stage::Absent);
        let databases = existing.map(|name| BackedUp {
            name,
            database: self[name].database.clone(),
            tenant: (self.state[name].stage == Stage::Bound).then(|| self[name].tenant().to_owned()),
            tenants: self[name].tenants.len(),
        });
        let mut objects = back_up(self.world);
        objects.retain(|object| !belongs_to_partner(object));
        self.older_backup = Some(OlderBackup { databases: databases.collect(), objects });
    }

    pub fn restore_older(&mut self, with_status: bool) {
        let OlderBackup { objects, databases } = self.older_backup.take().expect("a backup");
        self.lose(Scope::Cluster);
        self.forget_partner();
        for name in Name::ALL {
            while !self[name].consumers.is_empty() {
                self.stop_application(name);
            }
            self.retire(name);
            self.state[name] = Database::default();
        }
        // The grants in this database would block the drops.
        self.clients.as_superuser("postgres", &format!("DROP DATABASE IF EXISTS {REPORTS} WITH (FORCE)"));
        self.read_catalog();
        let remains: Vec<Remains> = databases.iter().map(|backed_up| self.resume(backed_up)).collect();
        let others = self.retained_roles();

        restore(self.world, &objects);
        if with_status {
            restore_status(self.world, &objects);
        }
        for (backed_up, remains) in databases.iter().zip(remains) {
            let owner = self[backed_up.name].owner.clone();
            let before = self.role_versions(&[&owner]);
            self.take_back_restored(backed_up, remains);
            self.delete_restored(backed_up, remains);
            if remains == Remains::HandedOn {
                assert_eq!(
                    self.role_versions(&[&owner]),
                    before,
                    "Teams are kept apart: the restore has changed the successor's role"
                );
            }
        }
        assert_eq!(
            self.retained_roles(),
            others,
            "Teams are kept apart: the restore has changed another team's role"
        );
    }

    /// Takes up the bookkeeping for a database of the backup again.
    fn resume(&mut self, backed_up: &BackedUp) -> Remains {
        let index = self.former.iter().position(|record| record.database == backed_up.database).unwrap();
        let Record { database, owner, mut tenants, data, .. } = self.former.remove(index);
        // The restored Tenant is the current one again. The passwords of its successors count as earlier ones.
        tenants.sort_by_key(|tenant| Some(tenant) == backed_up.tenant.as_ref());
        self.clients.allow_relapses(&tenants);
        let is_intact = data.as_ref().map(|data| {
            let query = format!(
                "SELECT datname = '{owner}' AND rolname = datname AND datallowconn AND rolcanlogin \
                 FROM pg_database JOIN pg_roles ON pg_roles.oid = datdba WHERE pg_database.oid = {}",
                data.database_oid
            );
            self.clients.as_superuser("postgres", &query).pop()
        });
        let is_name_used = self.last_catalog.databases.values().any(|database| *database == owner);
        let whole = if tenants.len() > backed_up.tenants { Remains::HandedOn } else { Remains::Intact };
        let (remains, fate) = match is_intact {
            Some(Some(answer)) if answer == "t" => (whole, Fate::Stays),
            Some(Some(_)) | None => (Remains::Damaged, Fate::Stays),
            Some(None) => (Remains::Nothing, if is_name_used { Fate::MayBeDropped } else { Fate::Lost }),
        };
        self[backed_up.name] =
            Record { database, owner, tenants, data, fate, has_old_passwords: true, ..Record::default() };
        self[backed_up.name].allow_lock_out();
        remains
    }

    /// Hands a restored Database back if it has a Tenant, and then revokes its passwords.
    fn take_back_restored(&mut self, backed_up: &BackedUp, remains: Remains) {
        let name = backed_up.name;
        if backed_up.tenant.is_some() {
            self.hand_back(name);
            match remains {
                Remains::Intact => self.regain_access(name),
                Remains::HandedOn => self.until_successor_is_reported(name),
                Remains::Damaged => {}
                Remains::Nothing => self.until_loss_is_reported(name),
            }
        } else {
            self.annotate_database(
                name,
                "confirmed-instance-uid",
                &uid(&self.world.lab.get(INSTANCE, "main")),
            );
            self.until_released(name);
        }
        if remains == Remains::Intact {
            self.revoke(name);
        } else {
            self.request_revocation(name);
            self.until_idle(IDLE_WITH_REQUEST);
        }
    }

    fn until_successor_is_reported(&mut self, name: Name) {
        // The restored Tenant is the last in the list.
        let both: Vec<String> = self[name].tenants.iter().rev().take(2).cloned().collect();
        self.until(|run, snapshot| {
            let database = &snapshot.of(name).database;
            let is_taken = run.role_versions(&[&run[name].owner]).concat().contains(&uid(database));
            assert!(!is_taken, "Teams are kept apart: the hand-back has taken the database of {}", both[1]);
            let names_both = both.iter().all(|tenant| message(database).contains(tenant));
            require(has_reason(database, "Conflict") && names_both, "the Conflict names both Tenants")
        });
        self.annotate_database(name, "rotate", "restored");
    }

    fn until_loss_is_reported(&mut self, name: Name) {
        let trust = Trust { overrides_ownership: false, requests_password: true };
        self.follow_advice(name, trust, |_, snapshot| {
            let database = &snapshot.of(name).database;
            let is_reported = has_reason(database, "DatabaseLost") || has_reason(database, "Conflict");
            require(is_reported, "the Database says that its data is not there")
        });
    }

    /// Deletes a restored Tenant with the policy Delete, or a Released Database with the policy Retain.
    fn delete_restored(&mut self, backed_up: &BackedUp, remains: Remains) {
        let (lab, name) = (&self.world.lab, backed_up.name);
        if let Some(tenant) = &backed_up.tenant {
            let edit = json!({"spec": {"reclaimPolicy": "Delete"}});
            self.until(|_, _| {
                require(lab.patch(DATABASE, &backed_up.database, &edit).is_ok(), "the policy can be set")
            });
            if self[name].fate == Fate::Stays && remains != Remains::HandedOn {
                self[name].fate = Fate::MayBeDropped;
            }
            if remains == Remains::Intact {
                self[name].must_be_dropped = true;
                self.owe(name, Task::Drop);
            }
            lab.delete(TENANT, tenant);
        } else {
            lab.delete(DATABASE, &backed_up.database);
        }
        if remains != Remains::Intact {
            self.until(|_, snapshot| {
                let database = &snapshot.of(name).database;
                require(
                    database.is_null() || message(database).contains("set the annotation abandon"),
                    "the deletion has a way out",
                )
            });
            self.until_idle(IDLE);
            self[name].owed.clear();
            self.annotate_database(name, "abandon", "true");
        }
        self.until(|_, snapshot| {
            require(snapshot.of(name).database.is_null(), "the restored Database is gone")
        });
    }
}

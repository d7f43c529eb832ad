//! Checks the invariants that must hold at every moment, listed under "What Covenant promises" in `docs/postgresql.md`.
//!
//! A check reads the Secrets first, then the Tenants and Databases, and tries the logins last. The order matters because the
//! controller keeps running: if a status reports a change, PostgreSQL must already show that change.

use std::process::Command;

use serde_json::Value;

use super::clients::{Catalog, Login};
use super::record::{Effect, Objects, Obligation, Report};
use super::run::Run;
use super::state::Stage;
use super::steps::{Name, Outage};
use crate::binding::lab::{DATABASE, TENANT};
use crate::dataplane::team::rotation;
use crate::support::{COVENANT, program};

/// The Tenants, Databases and PostgreSQL catalog that were read by one call to `Run::check`.
pub struct Snapshot {
    objects: [Objects; 2],
    /// The server's roles and databases, or `None` while PostgreSQL is stopped.
    pub catalog: Option<Catalog>,
}

impl Snapshot {
    pub fn of(&self, name: Name) -> &Objects {
        &self.objects[name as usize]
    }
}

impl Run {
    /// Reads the current state, panics if it violates an invariant, and returns it.
    pub fn check(&mut self) -> Snapshot {
        let delivered = Name::ALL.map(|name| self.clients.delivered(&self[name].tenants));
        let (tenants, databases) = (self.world.lab.all(TENANT), self.world.lab.all(DATABASE));
        let named = |all: &[Value], name: &str| {
            all.iter().find(|object| object["metadata"]["name"] == name).cloned().unwrap_or_default()
        };
        let objects = Name::ALL.map(|name| Objects {
            tenant: named(&tenants, self[name].tenant()),
            database: named(&databases, &self[name].database),
        });
        let snapshot = Snapshot { objects, catalog: self.catalog() };
        for (name, delivered) in Name::ALL.into_iter().zip(delivered) {
            self.check_reports(name, &snapshot);
            if let Some(catalog) = &snapshot.catalog {
                self.check_data(name, catalog);
                self.check_complete_rotation(name, &snapshot.of(name).tenant, &delivered, catalog);
                self.check_no_lock_out(name, delivered.last(), catalog);
            }
        }
        if let Some(catalog) = &snapshot.catalog {
            for (step, login) in &self.ended {
                let roles = self.clients.roles_with(&login.password, catalog);
                assert!(
                    roles.is_empty(),
                    "Access ends: a password that step {step} ended logs in again as {roles:?}"
                );
            }
        }
        snapshot
    }

    fn catalog(&mut self) -> Option<Catalog> {
        (self.state.outage != Some(Outage::Server)).then(|| self.clients.catalog())
    }

    /// Asserts that every request that Covenant reports as done has really taken effect.
    fn check_reports(&mut self, name: Name, snapshot: &Snapshot) {
        let objects = snapshot.of(name);
        let data = self[name].data.as_ref().zip(snapshot.catalog.as_ref());
        let is_dropped = data.is_some_and(|(data, catalog)| !catalog.oids.contains(&data.database_oid));
        for owed in self[name].owed.clone() {
            let Some(report) = owed.report else { continue };
            let is_reported = match report {
                Report::Answer(annotation, value) => objects.answers(annotation, value),
                Report::Reopened => matches!(objects.phase(), "Available" | "Bound"),
                Report::Dropped => is_dropped || objects.database.is_null(),
            };
            if is_reported {
                if let Some(missing) = self.missing(name, &owed, snapshot.catalog.as_ref()) {
                    let promise = if matches!(report, Report::Answer(..)) {
                        "A request is done"
                    } else {
                        "Access ends"
                    };
                    panic!("{promise}: step {} is reported as {report:?}, but {missing}", owed.step);
                }
                self.discharge(name, owed);
            }
        }
    }

    /// Asserts that `covenant status --wait` does not succeed before all pending requests have taken effect.
    pub fn check_exit_code(&mut self, name: Name) {
        let lab = &self.world.lab;
        let mut command = Command::new(COVENANT);
        command.args(["status", "pgt", self[name].tenant(), "-n", &lab.namespace, "--wait=1ms"]);
        let status = program::run(command.env("KUBECONFIG", lab.plane().kubeconfig()), "");
        assert!(status.code < 2, "{}", status.err);
        if status.code == 0 {
            let catalog = self.catalog();
            for owed in self[name].owed.clone() {
                if let Some(missing) = self.missing(name, &owed, catalog.as_ref()) {
                    panic!(
                        "A request is done: `covenant status --wait` succeeds after step {}, but {missing}",
                        owed.step
                    );
                }
            }
        }
    }

    /// Returns `None` if the requested effect has happened. Otherwise describes what is missing, such as an old password
    /// that still works.
    pub fn missing(&mut self, name: Name, owed: &Obligation, catalog: Option<&Catalog>) -> Option<String> {
        if owed.effect == Effect::NewPassword {
            let login = self.clients.login_in(self[name].tenant());
            let is_new =
                login.is_some_and(|login| owed.earlier.iter().all(|old| old.password != login.password));
            return (!is_new).then(|| "the Secret has no new password".to_owned());
        }
        let Some(catalog) = catalog else { return Some("the server has been stopped since".to_owned()) };
        if let Some(open) = self.still_open(&owed.earlier, catalog) {
            return Some(open);
        }
        let mut older =
            self[name].pods.iter().filter(|pod| owed.effect == Effect::AccessEnds && pod.step < owed.step);
        let connected = older.find(|pod| {
            pod.session.as_ref().is_some_and(|session| self.clients.query(session, "SELECT 1").is_ok())
        });
        connected.map(|pod| format!("the Pod of step {} still has its session", pod.step))
    }

    fn still_open(&mut self, logins: &[Login], catalog: &Catalog) -> Option<String> {
        logins.iter().find_map(|Login { secret, username, password }| {
            let roles = self.clients.roles_with(password, catalog);
            (!roles.is_empty()).then(|| {
                format!("a password that {secret:?} had for {username:?} before still logs in as {roles:?}")
            })
        })
    }

    /// Removes a fulfilled obligation. If it invalidated passwords, remembers them, so that later checks assert they never
    /// work again.
    pub fn discharge(&mut self, name: Name, owed: Obligation) {
        self[name].owed.retain(|other| other.step != owed.step);
        self[name].owed_after_hand_back.retain(|other| other.step != owed.step);
        if owed.effect != Effect::NewPassword {
            self.ended.extend(owed.earlier.into_iter().map(|login| (owed.step, login)));
        }
    }

    fn check_data(&self, name: Name, catalog: &Catalog) {
        let is_kept = !matches!(self.state[name].stage, Stage::Dropping | Stage::Absent);
        if let Some(data) = self[name].data.as_ref().filter(|_| is_kept) {
            assert!(
                catalog.oids.contains(&data.database_oid),
                "Data is dropped only on request: {name:?} is gone"
            );
        }
    }

    /// Asserts that the old logins no longer work once the Tenant's RotationComplete condition is True. A login is old if
    /// the Secret contained it before the one in `status.login`.
    fn check_complete_rotation(
        &mut self,
        name: Name,
        tenant: &Value,
        delivered: &[Login],
        catalog: &Catalog,
    ) {
        let current =
            delivered.iter().rposition(|login| tenant["status"]["login"]["username"] == login.username);
        if let Some(current) = current.filter(|_| rotation(tenant)["status"] == "True")
            && let Some(open) = self.still_open(&delivered[..current], catalog)
        {
            panic!("A request is done: the rotation of {name:?} is reported as complete, but {open}");
        }
    }

    /// Asserts that the team is not locked out. The latest login written to the Tenant's Secret must work, even after the
    /// Tenant was deleted. So must the logins and sessions of running Pods.
    fn check_no_lock_out(&mut self, name: Name, latest: Option<&Login>, catalog: &Catalog) {
        let (record, clients) = (&self.records[name as usize], &mut self.clients);
        if let Some(latest) = latest.filter(|_| !record.may_lock_out)
            && !clients.roles_with(&latest.password, catalog).contains(&latest.username)
        {
            clients.catch_up();
            let is_replaced = clients.delivered(&record.tenants).last().unwrap().password != latest.password;
            assert!(is_replaced, "No lock-out: the login in {:?} is refused", record.tenant());
        }
        for pod in record.pods.iter().filter(|pod| pod.is_protected) {
            let logs_in = clients.roles_with(&pod.login.password, catalog).contains(&pod.login.username);
            assert!(logs_in, "No lock-out: the login of the Pod of step {} is refused", pod.step);
            let is_connected =
                pod.session.as_ref().is_none_or(|session| clients.query(session, "SELECT 1").is_ok());
            assert!(is_connected, "No lock-out: the session of the Pod of step {} was ended", pod.step);
        }
    }
}

//! Checks the invariants that must hold at every moment, listed in `docs/details/promises.md`.
//!
//! A check reads the Events and the Secrets first, then the Tenants and Databases, and the server last. The order matters
//! because the controller keeps running: if a status reports a change, PostgreSQL must already show that change.

use harness::environment::Command;
use harness::lab::{DATABASE, TENANT};
use harness::world::evidence::has_reason;
use harness::world::held_login::HeldLogin;
use harness::world::team::rotation;
use harness::{binary, program};
use serde_json::Value;

use super::clients::{Catalog, Login};
use super::record::{Fate, Objects, Obligation, Task, has_value};
use super::run::Run;
use super::steps::{Damage, Name, Outage};
use super::unfinished_drop::check_rival;
use super::waiting::is_ready;

/// The Tenants, Databases and PostgreSQL catalog that were read by one call to `Run::check`.
pub struct Snapshot {
    objects: [Objects; 2],
    all: Vec<Value>,
    /// The server's roles and databases, or `None` while PostgreSQL is stopped.
    pub catalog: Option<Catalog>,
}

impl Snapshot {
    pub fn of(&self, name: Name) -> &Objects {
        &self.objects[name as usize]
    }

    /// The Tenant or Database with this name, or JSON null.
    pub fn named(&self, name: &str) -> &Value {
        named(&self.all, name)
    }
}

fn named<'a>(objects: &'a [Value], name: &str) -> &'a Value {
    objects.iter().find(|object| object["metadata"]["name"] == name).unwrap_or(&Value::Null)
}

impl Run<'_> {
    /// Reads the current state, panics if it violates an invariant, and returns it.
    pub fn check(&mut self) -> Snapshot {
        let events = std::mem::take(&mut self.faults.plan().events);
        let delivered = Name::ALL.map(|name| self.clients.delivered(&self[name].tenants));
        let has_next_team = Name::ALL.map(|name| self.has_next_team(name));
        let all: Vec<Value> =
            [TENANT, DATABASE].into_iter().flat_map(|kind| self.world.lab.all(kind)).collect();
        let objects = Name::ALL.map(|name| Objects {
            tenant: named(&all, self[name].tenant()).clone(),
            database: named(&all, &self[name].database).clone(),
        });
        let snapshot = Snapshot { objects, all, catalog: self.read_catalog() };
        self.check_grant(&snapshot);
        for tenant in snapshot.all.iter().filter(|object| object["kind"] == TENANT) {
            self.check_secret_fits(tenant);
        }
        for (name, delivered) in Name::ALL.into_iter().zip(delivered) {
            check_rival(name, &snapshot.of(name).database);
            self.check_events(name, &events);
            self.check_refusal(name, &snapshot.of(name).tenant);
            self.check_deliveries(name, snapshot.of(name), &delivered);
            if let Some(catalog) = &snapshot.catalog {
                self.check_data(name, snapshot.of(name), catalog);
                self.check_no_lock_out(name, delivered.last(), catalog);
                if let Some(latest) = delivered.last() {
                    self.check_isolation(name, latest, catalog);
                }
                self.check_former_team(name, snapshot.of(name), has_next_team[name as usize], catalog);
                self.check_disabled_login(name, catalog);
                self.check_complete_rotation(name, &snapshot.of(name).tenant, &delivered, catalog);
                self.remember_roles(name, catalog);
            }
            self.check_reports(name, &snapshot);
        }
        if let Some(catalog) = &snapshot.catalog {
            for (step, login) in &self.ended {
                let roles = self.clients.roles_with(&login.password, catalog);
                assert!(
                    roles.is_empty(),
                    "Access ends: a password that step {step} ended logs in again as {roles:?}"
                );
            }
            self.check_retained(catalog);
        }
        snapshot
    }

    /// Returns `None` while the server is stopped.
    pub fn read_catalog(&mut self) -> Option<Catalog> {
        if self.state.outage == Some(Outage::Server) {
            return None;
        }
        self.last_catalog = self.clients.catalog();
        Some(self.last_catalog.clone())
    }

    /// Keeps the state of the roles as a backup of the server, unless the team is locked out in it.
    fn remember_roles(&mut self, name: Name, catalog: &Catalog) {
        let record = &mut self[name];
        let roles = catalog.roles_of(&record.owner);
        let is_open = roles.iter().any(|role| role.name == record.owner && role.can_login);
        if is_open && record.role_history.last() != Some(&roles) {
            record.role_history.push(roles);
        }
    }

    /// Whether the test's data is on the server. `None` before the test has written any, or if the test has dropped it.
    fn has_data(&self, name: Name) -> Option<bool> {
        let data = self[name].data.as_ref().filter(|_| self[name].fate != Fate::Lost)?;
        Some(self.last_catalog.databases.contains_key(&data.database_oid))
    }

    /// Asserts that the Events about the data are true, and holds Covenant to them from now on.
    fn check_events(&mut self, name: Name, events: &[Value]) {
        let Some(has_data) = self.has_data(name) else { return };
        for event in events {
            if event["regarding"]["name"] != self[name].database {
                continue;
            }
            let record = &mut self[name];
            let is_true = match event["reason"].as_str() {
                Some("DatabaseDropped") => !has_data,
                // After `abandon`, this Event also reports a drop that stopped when only a role was left.
                Some("DatabaseRetained") if has_data => {
                    record.fate = Fate::Stays;
                    true
                }
                Some("DatabaseRetained") => !record.must_be_dropped,
                _ => true,
            };
            assert!(is_true, "The status is accurate: {name:?} has the false Event {}", event["note"]);
        }
    }

    /// Asserts that every request that Covenant reports as done has really taken effect.
    fn check_reports(&mut self, name: Name, snapshot: &Snapshot) {
        let objects = snapshot.of(name);
        assert!(
            objects.phase() != "Deleting" || !has_reason(&objects.database, "ServerNotObserved"),
            "The status is accurate: the drop of {name:?} is shown as a pending verification"
        );
        for owed in self[name].owed.clone() {
            let is_reported = match owed.task {
                Task::Request(annotation, value) => {
                    has_value(objects.with(annotation), annotation.answer(), value)
                }
                // While the server runs, `check_former_team` judges this.
                Task::LockOut => snapshot.catalog.is_none() && objects.phase() == "Available",
                Task::Drop => self.has_data(name) == Some(false) || objects.database.is_null(),
            };
            if is_reported && owed.needs_report && self.can_judge(&owed) {
                if let Some(missing) = self.missing(name, &owed, snapshot.catalog.as_ref()) {
                    panic!("The status is accurate: step {} is reported as done, but {missing}", owed.step);
                }
                self.discharge(name, owed);
            }
        }
    }

    /// While the server is stopped, the test cannot tell whether an earlier request had taken effect.
    fn can_judge(&self, owed: &Obligation) -> bool {
        self.state.outage != Some(Outage::Server) || owed.step > self.outage_step
    }

    /// Asserts that the Secret gets a new password when the Tenant says so, and that it changes for no other reason.
    fn check_deliveries(&mut self, name: Name, objects: &Objects, delivered: &[Login]) {
        for owed in std::mem::take(&mut self[name].undelivered) {
            if matches!(owed.task, Task::Request(annotation, value) if has_value(&objects.tenant, annotation.answer(), value))
            {
                assert!(
                    self.has_new_password(name, &owed),
                    "The status is accurate: the Tenant answers step {}, but its Secret has no new password",
                    owed.step
                );
            } else {
                self[name].undelivered.push(owed);
            }
        }
        if let Some((lasting, latest)) = self[name].lasting.as_ref().zip(delivered.last()) {
            let is_kept = lasting.password == latest.password;
            assert!(is_kept, "No lock-out: {:?} has a new password, but no request was due", latest.secret);
        }
        if let Some(secret) = self.clients.redirected_from(self.wire.port) {
            panic!(
                "No lock-out: the working port in {secret:?} was replaced with one at which no server answers"
            );
        }
        if let Some(login) = self.clients.relapse() {
            panic!("No lock-out: {:?} went back to a password that it had replaced", login.secret);
        }
    }

    fn has_new_password(&self, name: Name, owed: &Obligation) -> bool {
        let is_seen = || self.clients.delivered(&self[name].tenants).len() > owed.earlier.len();
        is_seen() || {
            self.clients.catch_up();
            is_seen()
        }
    }

    /// Asserts that `covenant status --wait` does not succeed before all pending requests have taken effect.
    pub fn check_exit_code(&mut self, name: Name) {
        let lab = &self.world.lab;
        let mut command = Command::new(binary("covenant"));
        command.args(["status", "pgt", self[name].tenant(), "-n", &lab.namespace, "--wait=1ms"]);
        let status = program::run(command.env("KUBECONFIG", lab.cluster().kubeconfig()), "");
        assert!(status.code < 2, "{}", status.err);
        if status.code == 0 {
            let catalog = self.read_catalog();
            for owed in self[name].owed.clone() {
                if let Some(missing) =
                    self.missing(name, &owed, catalog.as_ref()).filter(|_| self.can_judge(&owed))
                {
                    panic!(
                        "The status is accurate: `covenant status --wait` succeeds after step {}, but {missing}",
                        owed.step
                    );
                }
            }
        }
    }

    /// Returns `None` if the requested effect has happened. Otherwise describes what is missing, such as an old password
    /// that still works.
    pub fn missing(&mut self, name: Name, owed: &Obligation, catalog: Option<&Catalog>) -> Option<String> {
        if owed.has_overlap() {
            return (!self.has_new_password(name, owed)).then(|| "the Secret has no new password".to_owned());
        }
        let Some(catalog) = catalog else { return Some("the server has been stopped since".to_owned()) };
        if let Some(open) = self.still_open(&owed.earlier, catalog) {
            return Some(open);
        }
        if owed.step == self.step && self.held_login.as_ref().is_some_and(HeldLogin::works) {
            return Some("a login that was under way has a session".to_owned());
        }
        // Leave out the applications of an earlier database.
        let mut older = self[name].consumers.iter().filter(|consumer| {
            owed.ends_sessions()
                && consumer.step < owed.step
                && self[name].tenants.contains(&consumer.login.secret)
        });
        let connected = older.find(|consumer| {
            consumer.session.as_ref().is_some_and(|session| self.clients.query(session, "SELECT 1").is_ok())
        });
        connected.map(|consumer| format!("the application of step {} still has its session", consumer.step))
    }

    pub fn still_open(&mut self, logins: &[Login], catalog: &Catalog) -> Option<String> {
        logins.iter().find_map(|Login { secret, username, password, .. }| {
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
        if !owed.has_overlap() {
            self.ended.extend(owed.earlier.into_iter().map(|login| (owed.step, login)));
        }
    }

    fn check_data(&mut self, name: Name, objects: &Objects, catalog: &Catalog) {
        let record = &self[name];
        match record.fate {
            Fate::Stays => {
                assert_ne!(
                    self.has_data(name),
                    Some(false),
                    "Data is dropped only on request: {name:?} is gone"
                );
            }
            Fate::Lost => {
                let is_replaced = catalog.databases.values().any(|database| *database == record.owner);
                assert!(
                    !is_replaced,
                    "The status is accurate: an empty database has taken the place of {name:?}"
                );
            }
            Fate::MayBeDropped => {}
        }
        // Write the data as soon as a new Tenant is Ready, even during an outage.
        if record.data.is_none()
            && !record.may_lock_out
            && is_ready(&objects.tenant)
            && let Err(missing) = self.use_database(name)
        {
            panic!("Ready means that the login works, but not: {missing}");
        }
    }

    fn check_disabled_login(&self, name: Name, catalog: &Catalog) {
        let is_disabled = self.state[name].damage == Some(Damage::LoginDisabled);
        let is_open = catalog.roles_of(&self[name].owner).iter().any(|role| role.can_login);
        assert!(
            !(is_disabled && is_open),
            "Access ends: an administrator disabled {name:?}, and it has LOGIN again"
        );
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
        if let Some(current) =
            current.filter(|_| rotation(tenant)["status"] == "True" && !self[name].has_old_passwords)
            && let Some(open) = self.still_open(&delivered[..current], catalog)
        {
            panic!("The status is accurate: the rotation of {name:?} is reported as complete, but {open}");
        }
    }

    /// Asserts that the team is not locked out. The latest login written to the Tenant's Secret must work, even after the
    /// Tenant was deleted. So must the logins and sessions of running applications.
    fn check_no_lock_out(&mut self, name: Name, latest: Option<&Login>, catalog: &Catalog) {
        let (record, clients) = (&self.records[name as usize], &mut self.clients);
        // Try the latest login even if it may fail. Knowing a role's password saves trying the older ones.
        if let Some(latest) = latest
            && !clients.roles_with(&latest.password, catalog).contains(&latest.username)
            && !record.may_lock_out
        {
            clients.catch_up();
            let is_replaced = clients.delivered(&record.tenants).last().unwrap().password != latest.password;
            assert!(is_replaced, "No lock-out: the login in {:?} is refused", record.tenant());
        }
        for consumer in record.consumers.iter().filter(|consumer| consumer.is_protected) {
            let (step, login) = (consumer.step, &consumer.login);
            let logs_in = clients.roles_with(&login.password, catalog).contains(&login.username);
            assert!(logs_in, "No lock-out: the login of the application of step {step} is refused");
            let is_connected =
                consumer.session.as_ref().is_none_or(|session| clients.query(session, "SELECT 1").is_ok());
            assert!(is_connected, "No lock-out: the session of the application of step {step} was ended");
        }
    }
}

//! Waits for the expected outcome of a test step. The invariants in `promises` are checked on every poll.

use std::time::{Duration, Instant};

use harness::PATIENCE;
use harness::lab::{message, ready};
use harness::world::evidence::has_reason;
use harness::world::team::rotation;
use serde_json::Value;

use super::promises::Snapshot;
use super::reader::reports_refusal;
use super::record::{Data, Fate, Objects, Task, has_value};
use super::run::Run;
use super::state::{Database, Stage};
use super::steps::{Access, Action, Annotation, Damage, Name, Outage, Rotation, Step};

/// The test looks this often whether the controller has written something, and polls if so.
const TICK: Duration = Duration::from_millis(40);
/// The test polls after this many ticks at the latest.
const TICKS: usize = 4;
/// The controller counts as idle after this time without a write to the API server.
pub const IDLE: Duration = Duration::from_millis(300);
/// The same while a request is waiting. This leaves time for the controller's first retry.
pub const IDLE_WITH_REQUEST: Duration = Duration::from_secs(1);
/// The same after a request that meets a lock. The controller gives up waiting for a lock after two seconds.
const IDLE_WITH_LOCK: Duration = Duration::from_millis(2600);
/// The longest wait for something that need not happen, such as a write or an idle controller.
const GRACE: Duration = Duration::from_secs(5);

/// The result of one poll: `Ok` when the wait is over, or an `Err` that says what the test is still waiting for.
pub type Progress = Result<(), String>;

pub fn require(holds: bool, what: &str) -> Progress {
    if holds { Ok(()) } else { Err(what.to_owned()) }
}

pub fn is_ready(object: &Value) -> bool {
    ready(object).is_some_and(|(status, _)| status == "True")
        && object["status"]["observedGeneration"] == object["metadata"]["generation"]
}

impl Run<'_> {
    /// Polls until `progress` returns `Ok`. Each poll checks the invariants, and restarts the controller if a fault has
    /// killed it.
    pub fn until(&mut self, mut progress: impl FnMut(&mut Self, &Snapshot) -> Progress) {
        let begun = Instant::now();
        loop {
            if self.state.outage != Some(Outage::Controller) && !self.world.is_running() {
                // A crash costs the last session, so the manual promises nothing until the server has room.
                self.make_room();
                self.world.start();
            }
            let writes = self.faults.plan().writes;
            let snapshot = self.check();
            let Err(missing) = progress(self, &snapshot) else { return };
            assert!(begun.elapsed() < PATIENCE, "Not within {} s: {missing}", PATIENCE.as_secs());
            for _ in 0..TICKS {
                std::thread::sleep(TICK);
                if self.faults.plan().writes != writes {
                    break;
                }
            }
        }
    }

    /// Waits for all that the controller must do after `step`. `writes` is the number of its writes before the step.
    pub fn wait_after(&mut self, step: Step, writes: usize) {
        if let Step::On(name, Action::Request(annotation, value)) = step {
            self.until_recorded(name, annotation, value, writes);
        }
        if self.state.extra_fault.is_some() {
            return self.until_idle(IDLE);
        }
        self.until(Self::progress);
        let is_hindered = Name::ALL.into_iter().any(|name| !self.can_settle(name));
        let is_passive = matches!(step, Step::Crash { .. } | Step::CrashAtCommit { .. });
        let has_hidden_work = self.records.iter().any(|record| record.has_hidden_work);
        if (is_hindered || has_hidden_work) && !is_passive && self.state.outage != Some(Outage::Controller) {
            self.until_idle(self.idle_time(step));
            self.until(Self::progress);
        }
        for name in Name::ALL {
            if self.can_settle(name) {
                self.note_settled(name);
            }
        }
        if let Step::On(name, Action::Request(..) | Action::TakeBack { .. }) = step
            && self.state[name].stage == Stage::Bound
            && !self[name].owed.is_empty()
        {
            self.check_exit_code(name);
        }
    }

    fn idle_time(&self, step: Step) -> Duration {
        let is_waiting = self.records.iter().flat_map(|record| &record.owed).any(|owed| !owed.has_overlap());
        match (step, self.state.outage) {
            (Step::On(_, Action::Request(..)), Some(Outage::RolesLocked)) => IDLE_WITH_LOCK,
            _ if is_waiting && !self.state.is_frozen() => IDLE_WITH_REQUEST,
            _ => IDLE,
        }
    }

    /// Gives the controller time to do something wrong. On a busy machine this may end too early, so no check may rely on it.
    pub fn until_idle(&mut self, time: Duration) {
        let begun = Instant::now();
        let mut writes_seen = self.faults.plan().writes;
        let mut idle_since = begun;
        self.until(|run, _| {
            let writes = run.faults.plan().writes;
            if writes != writes_seen || !run.world.lab.proxy.is_answered() || !run.world.is_running() {
                writes_seen = writes;
                idle_since = Instant::now();
            }
            require(idle_since.elapsed() >= time || begun.elapsed() > GRACE, "the controller is idle")
        });
    }

    /// Waits until the controller has recorded a request, if a later step may remove its annotation or its object.
    fn until_recorded(&mut self, name: Name, annotation: Annotation, value: u32, writes: usize) {
        if self.state[name].values(annotation).is_recorded {
            self.until(|_, snapshot| {
                let object = snapshot.of(name).with(annotation);
                let is_shown =
                    [annotation.pending(), annotation.answer()].map(|field| has_value(object, field, value));
                require(is_shown.contains(&true), "the status shows the request")
            });
        } else if self.state[name].stage == Stage::Releasing && annotation.is_on_tenant() {
            let begun = Instant::now();
            self.until(|run, _| {
                require(run.faults.plan().writes > writes || begun.elapsed() > GRACE, "a write")
            });
        }
    }

    /// Whether nothing keeps the database from reaching the state that the model predicts.
    pub fn can_settle(&self, name: Name) -> bool {
        let expected = &self.state[name];
        self.state.outage.is_none() && expected.damage.is_none() && expected.stage != Stage::Releasing
    }

    fn progress(&mut self, snapshot: &Snapshot) -> Progress {
        Name::ALL.into_iter().try_for_each(|name| {
            let progress = if self.can_settle(name) {
                self.settled(name, snapshot)
            } else if self.state.can_close_logins() {
                self.hindered(name, snapshot)
            } else {
                Ok(())
            };
            let progress = progress.and_then(|()| self.shows_waiting_request(name, snapshot));
            progress.map_err(|what| format!("{name:?}: {what}"))
        })?;
        self.grant_progress(snapshot)
    }

    /// Whether the Database's message names its pending request, if it has one.
    fn shows_waiting_request(&self, name: Name, snapshot: &Snapshot) -> Progress {
        // No status is written while the reconcile waits for the server.
        let is_silent = matches!(
            self.state.outage,
            Some(Outage::Controller | Outage::SlowServer { .. } | Outage::RolesLocked)
        );
        let database = &snapshot.of(name).database;
        let is_pending = [Annotation::DatabaseRotate, Annotation::DatabaseRevoke]
            .iter()
            .any(|annotation| database.pointer(annotation.pending()).is_some());
        let is_named = ["the revocation is not done", "the new password is not ready yet"]
            .iter()
            .any(|note| message(database).contains(note));
        let is_deleting = database["metadata"]["deletionTimestamp"].is_string();
        require(
            is_silent || is_deleting || !is_pending || is_named,
            "the Database names the request that waits",
        )
    }

    /// Makes the checks strict again for a database that has settled.
    fn note_settled(&mut self, name: Name) {
        self[name].has_hidden_work = false;
        self[name].has_old_passwords = false;
        let expected = &self.state[name];
        if expected.stage == Stage::Bound {
            let is_rotating = expected.may_hold_overlap()
                && (expected.rotation == Rotation::Off || expected.values(Annotation::TenantRotate).is_open);
            self[name].has_reported_refusal = expected.access == Some(Access::Refused);
            self.clients.catch_up();
            self[name].lasting = self.clients.delivered(&self[name].tenants).pop().filter(|_| !is_rotating);
            self[name].may_lock_out = false;
        }
    }

    /// What the controller must do in spite of an obstacle, as long as the server answers: end the access that it was asked
    /// to end, and withdraw a Ready that is no longer true.
    fn hindered(&mut self, name: Name, snapshot: &Snapshot) -> Progress {
        let (expected, objects) = (self.state[name].clone(), snapshot.of(name));
        let has_outage = self.state.outage.is_some();
        if expected.is_unverified {
            let is_lost = expected.damage.is_some_and(Damage::loses_data);
            require(
                !is_lost || has_reason(&objects.database, "DatabaseLost"),
                "the Database says that it is lost",
            )?;
        }
        for owed in self[name].owed.clone() {
            if (owed.is_revocation() || (owed.task == Task::Drop && !has_outage))
                && let Some(missing) = self.missing(name, &owed, snapshot.catalog.as_ref())
            {
                return Err(format!(
                    "step {} ends the access in spite of the obstacle, but {missing}",
                    owed.step
                ));
            }
        }
        if !has_outage && expected.must_end_overlap() {
            self.only_latest_login_works(name, snapshot)?;
        }
        let is_known = expected.damage.is_none() || (expected.is_noticed && !has_outage);
        if expected.stage != Stage::Bound || !is_known || !is_ready(&objects.tenant) {
            return Ok(());
        }
        self.use_database(name).map_err(|missing| format!("Ready is withdrawn, or {missing}"))?;
        if self[name].has_old_passwords && !expected.may_hold_overlap() {
            self.only_latest_login_works(name, snapshot)?;
        }
        Ok(())
    }

    pub fn only_latest_login_works(&mut self, name: Name, snapshot: &Snapshot) -> Progress {
        let mut older = self.clients.delivered(&self[name].tenants);
        older.pop();
        match snapshot.catalog.as_ref().and_then(|catalog| self.still_open(&older, catalog)) {
            Some(open) => Err(format!("the old login is closed, but {open}")),
            None => Ok(()),
        }
    }

    /// Whether the cluster and PostgreSQL match the model's prediction.
    fn settled(&mut self, name: Name, snapshot: &Snapshot) -> Progress {
        let (expected, objects) = (self.state[name].clone(), snapshot.of(name));
        reached(&expected, objects)?;
        for owed in self[name].owed.clone() {
            if owed.has_overlap() && is_overlap_held(&expected, &objects.tenant) {
                continue;
            }
            if let Some(missing) = self.missing(name, &owed, snapshot.catalog.as_ref()) {
                return Err(format!("step {} is carried out, but {missing}", owed.step));
            }
            require(!owed.needs_report, &format!("step {} is reported as done", owed.step))?;
            self.discharge(name, owed);
        }
        if expected.must_end_overlap() {
            self.only_latest_login_works(name, snapshot)?;
        }
        let (record, catalog) = (&mut self.records[name as usize], &self.last_catalog);
        match (expected.stage, &record.data) {
            (Stage::Absent, Some(data)) => {
                let has_data = catalog.databases.contains_key(&data.database_oid);
                let has_role = catalog.roles.iter().any(|role| role.oid == data.role_oid)
                    || !catalog.roles_of(&record.owner).is_empty();
                assert!(
                    !(record.must_be_dropped && (has_data || has_role)),
                    "The status is accurate: the Database of {name:?} is gone, but its data or a role is not"
                );
                if has_data {
                    record.fate = Fate::Stays;
                }
                Ok(())
            }
            (Stage::Bound, _) => self.use_database(name).inspect_err(|missing| {
                assert!(self[name].has_hidden_work, "Ready means that the login works, but not: {missing}");
            }),
            _ => Ok(()),
        }
    }

    /// Logs in with the Tenant's Secret, and checks that the session acts as the database's owner and that the marker row is
    /// intact. The first call for a database writes that row.
    pub fn use_database(&mut self, name: Name) -> Progress {
        let login = self.clients.login_in(self[name].tenant()).ok_or("the Tenant has a Secret")?;
        require(login.port == self.wire.port, "the Secret has the server's port")?;
        let marker = format!("{} of step {}", name.as_str(), self.step);
        let create = if self[name].data.is_none() {
            format!("CREATE TABLE IF NOT EXISTS marker AS SELECT '{marker}';")
        } else {
            String::new()
        };
        let query = format!(
            "{create} TABLE marker; SELECT unnest(ARRAY[oid, datdba]) FROM pg_database \
             WHERE datname = current_database() AND pg_get_userbyid(datdba) = current_user"
        );
        let session = self.clients.connect(&login.username, &login.password, &self[name].owner);
        let session = session.filter(|_| self.can_read(name, &login));
        let rows = session.map(|session| self.clients.query(&session, &query));
        let Some(Ok([marker, database_oid, role_oid])) = rows.as_ref().map(|rows| rows.as_deref()) else {
            // The login may have failed because a delayed rotation has just finished. If the Secret now has a different
            // password, try again.
            if self.clients.login_in(&login.secret).is_some_and(|now| now.password != login.password) {
                return self.use_database(name);
            }
            return Err(format!(
                "{:?} logs in wherever it may, owns its database and reads the marker; it got {rows:?}",
                login.username
            ));
        };
        let found =
            Data { marker: marker.clone(), database_oid: database_oid.clone(), role_oid: role_oid.clone() };
        assert_eq!(self[name].data.get_or_insert(found).marker, *marker, "Data is dropped only on request");
        // The catalog must be at least as new as the data that the checks look for in it.
        self.read_catalog();
        Ok(())
    }
}

fn is_overlap_held(expected: &Database, tenant: &Value) -> bool {
    let condition = rotation(tenant);
    expected.may_hold_overlap()
        && matches!(condition["reason"].as_str(), Some("PodsOutdated" | "SessionsOpen"))
}

/// Checks that the Tenant and Database are in the phase that the model predicts, and that their statuses report the current
/// `rotate` and `revoke` values as complete.
fn reached(expected: &Database, objects: &Objects) -> Progress {
    let Objects { tenant, database } = objects;
    let is_bound = expected.stage == Stage::Bound;
    require(is_bound || expected.stage == Stage::Awaited || tenant.is_null(), "the Tenant is gone")?;
    match expected.stage {
        Stage::Absent => return require(database.is_null(), "the Database is gone"),
        Stage::Dropping => {
            return require(
                has_reason(database, "DropBlocked"),
                "the Database says that its drop is held up",
            );
        }
        Stage::Released => require(objects.phase() == "Released", "the Database is Released")?,
        Stage::Awaited => {
            let waits = ready(tenant).is_some() && !objects.are_bound();
            require(waits && objects.phase() == "Released", "the Tenant waits for the hand-back")?;
        }
        Stage::Available => {
            require(objects.phase() == "Available" && is_ready(database), "the Database is Available")?;
            let is_unfinished = message(database).contains("its drop is unfinished");
            require(is_unfinished == expected.is_marked, "the message follows the mark of a drop")?;
        }
        Stage::Bound if expected.access == Some(Access::Refused) => {
            let is_reported = is_ready(database) && reports_refusal(tenant);
            require(
                objects.are_bound() && is_reported,
                "the Tenant says that the shared database refuses it",
            )?;
        }
        Stage::Bound => {
            let are_ready = is_ready(database) && is_ready(tenant);
            require(objects.are_bound() && are_ready, "Tenant and Database are Ready")?;
        }
        Stage::Releasing | Stage::Leaving => unreachable!("a database does not settle in this stage"),
    }
    let is_held = is_overlap_held(expected, tenant);
    for annotation in Annotation::ALL.into_iter().filter(|annotation| is_bound || !annotation.is_on_tenant())
    {
        if annotation == Annotation::TenantRotate && (is_held || expected.rotation == Rotation::Off) {
            continue;
        }
        let object = objects.with(annotation);
        require(object.pointer(annotation.pending()).is_none(), &format!("no {annotation:?} is pending"))?;
        let Some(value) = expected.values(annotation).current else { continue };
        let answers = |object| has_value(object, annotation.answer(), value);
        require(
            answers(object) && (!is_bound || answers(tenant)),
            &format!("the status answers {annotation:?} {value}"),
        )?;
    }
    let condition = rotation(tenant);
    let is_complete =
        if expected.rotation == Rotation::Off { condition.is_null() } else { condition["status"] == "True" };
    require(!is_bound || is_held || is_complete, "the rotation is complete")
}

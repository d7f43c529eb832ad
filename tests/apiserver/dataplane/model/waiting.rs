//! Waits for the expected outcome of a test step. The invariants in `promises` are checked on every poll.

use std::time::{Duration, Instant};

use serde_json::Value;

use super::promises::Snapshot;
use super::record::{Data, Effect, Objects, has_answer};
use super::run::Run;
use super::state::{Database, Stage};
use super::steps::{Annotation, Name, Outage, Rotation};
use crate::binding::lab::ready;
use crate::dataplane::team::rotation;
use crate::support::PATIENCE;

const POLL: Duration = Duration::from_millis(80);
/// The controller counts as idle after this time without a request to the API server.
const IDLE: Duration = Duration::from_millis(400);
/// How long to wait for the controller to react to an annotation. After this time, the test assumes that the controller has
/// seen the annotation and had nothing to write.
const SEEN: Duration = Duration::from_secs(10);

/// The result of one poll: `Ok` when the wait is over, or an `Err` that says what the test is still waiting for.
pub type Progress = Result<(), String>;

pub fn require(holds: bool, what: &str) -> Progress {
    if holds { Ok(()) } else { Err(what.to_owned()) }
}

fn is_ready(object: &Value) -> bool {
    ready(object).is_some_and(|(status, _)| status == "True")
        && object["status"]["observedGeneration"] == object["metadata"]["generation"]
}

impl Run {
    /// Polls until `progress` returns `Ok`. Each poll checks the invariants, and restarts the controller if a fault has
    /// killed it.
    pub fn until(&mut self, mut progress: impl FnMut(&mut Self, &Snapshot) -> Progress) {
        let begun = Instant::now();
        loop {
            if self.state.outage != Some(Outage::Controller) {
                self.world.start_if_killed();
            }
            let snapshot = self.check();
            let Err(missing) = progress(self, &snapshot) else { return };
            assert!(begun.elapsed() < PATIENCE, "Not within {} s: {missing}", PATIENCE.as_secs());
            std::thread::sleep(POLL);
        }
    }

    pub fn until_idle(&mut self) {
        let mut last = (0, Instant::now());
        self.until(|run, _| {
            let rig = &run.world.lab.rig;
            let requests = rig.writes().len() + rig.reads();
            if requests != last.0 || !rig.is_answered() || !run.world.is_running() {
                last = (requests, Instant::now());
            }
            require(last.1.elapsed() >= IDLE, "the controller is idle")
        });
    }

    /// Waits until the controller has noticed a new annotation and gone idle. `writes` is the number of API writes that it
    /// had made before the annotation was set.
    pub fn until_seen(&mut self, writes: usize) {
        let begun = Instant::now();
        self.until(|run, _| {
            require(run.world.lab.rig.writes().len() > writes || begun.elapsed() > SEEN, "a write")
        });
        self.until_idle();
    }

    /// Waits until the old passwords and sessions no longer work. A revocation must achieve this even while the credential
    /// store is down. If the Tenant is Ready at that point, the login in its Secret must work.
    pub fn until_revoked_without_store(&mut self, name: Name) {
        let step = self.step;
        self.until(|run, snapshot| {
            if let Some(owed) = run[name].owed.iter().find(|owed| owed.step == step).cloned()
                && let Some(missing) = run.missing(name, &owed, snapshot.catalog.as_ref())
            {
                return Err(format!("the revocation ends the access without the store, but {missing}"));
            }
            if is_ready(&snapshot.of(name).tenant) { run.use_database(name) } else { Ok(()) }
        });
    }

    /// Waits until the cluster and PostgreSQL match the model's prediction for both databases.
    pub fn until_settled(&mut self) {
        let all = |run: &mut Self, snapshot: &Snapshot| {
            Name::ALL
                .into_iter()
                .try_for_each(|name| run.settled(name, snapshot).map_err(|what| format!("{name:?}: {what}")))
        };
        self.until(all);
        // Reverting an annotation to an older value counts as a second request, which may start right after the first one
        // completes. Wait until the controller is idle, and check again.
        if self.records.iter().any(|record| record.has_hidden_request) {
            self.until_idle();
            self.until(all);
        }
        for name in Name::ALL {
            let (stage, lacks_credential) = (self.state[name].stage, self.state[name].lacks_credential);
            self[name].has_hidden_request = false;
            self[name].may_lock_out &= stage != Stage::Bound || lacks_credential;
        }
    }

    fn settled(&mut self, name: Name, snapshot: &Snapshot) -> Progress {
        let (expected, objects) = (self.state[name].clone(), snapshot.of(name));
        if expected.lacks_credential {
            return Ok(());
        }
        reached(&expected, objects)?;
        for owed in self[name].owed.clone() {
            if owed.effect == Effect::NewPassword && is_overlap_held(&expected, &objects.tenant) {
                continue;
            }
            if let Some(missing) = self.missing(name, &owed, snapshot.catalog.as_ref()) {
                return Err(format!("step {} is carried out, but {missing}", owed.step));
            }
            require(owed.report.is_none(), &format!("step {} is reported as done", owed.step))?;
            self.discharge(name, owed);
        }
        match (expected.stage, &self[name].data, &snapshot.catalog) {
            (Stage::Absent, Some(data), Some(catalog)) => {
                let is_left =
                    catalog.oids.contains(&data.database_oid) || catalog.oids.contains(&data.role_oid);
                assert!(
                    !is_left,
                    "A request is done: the Database of {name:?} is gone, but its data or its role is not"
                );
                Ok(())
            }
            (Stage::Bound, ..) => self.use_database(name).inspect_err(|missing| {
                assert!(
                    self[name].has_hidden_request,
                    "Ready means that the login works, but not: {missing}"
                );
            }),
            _ => Ok(()),
        }
    }

    /// Logs in with the Tenant's Secret, and checks that the session acts as the database's owner and that the marker row is
    /// intact. The first call for a database writes that row.
    fn use_database(&mut self, name: Name) -> Progress {
        let login = self.clients.login_in(self[name].tenant()).ok_or("the Tenant has a Secret")?;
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
        let session = self.clients.connect(&login.username, &login.password, name.as_str());
        let rows = session.map(|session| self.clients.query(&session, &query));
        let Some(Ok([marker, database_oid, role_oid])) = rows.as_ref().map(|rows| rows.as_deref()) else {
            // The login may have failed because a delayed rotation has just finished. If the Secret now has a different
            // password, try again.
            if self.clients.login_in(&login.secret).is_some_and(|now| now.password != login.password) {
                return self.use_database(name);
            }
            return Err(format!(
                "{:?} logs in, owns its database and reads the marker; it got {rows:?}",
                login.username
            ));
        };
        let found =
            Data { marker: marker.clone(), database_oid: database_oid.clone(), role_oid: role_oid.clone() };
        assert_eq!(self[name].data.get_or_insert(found).marker, *marker, "Data is dropped only on request");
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
    require(is_bound || tenant.is_null(), "the Tenant is gone")?;
    match expected.stage {
        Stage::Absent => return require(database.is_null(), "the Database is gone"),
        Stage::Dropping => {
            let is_blocked = ready(database).is_some_and(|(_, reason)| reason == "DropBlocked");
            return require(is_blocked, "the Database says that its drop is held up");
        }
        Stage::Released => require(objects.phase() == "Released", "the Database is Released")?,
        Stage::Available => {
            require(objects.phase() == "Available" && is_ready(database), "the Database is Available")?;
        }
        Stage::Bound => {
            let is_paired = tenant["status"]["databaseRef"]["uid"] == database["metadata"]["uid"];
            require(is_paired && is_ready(database) && is_ready(tenant), "Tenant and Database are Ready")?;
        }
    }
    let is_held = is_overlap_held(expected, tenant);
    for annotation in Annotation::ALL {
        let Some(value) = expected.values(annotation).current else { continue };
        let waits = annotation == Annotation::TenantRotate && (is_held || expected.rotation == Rotation::Off);
        let by_database = annotation.is_on_tenant() || has_answer(database, annotation, value);
        let by_tenant = !is_bound || waits || has_answer(tenant, annotation, value);
        require(by_database && by_tenant, &format!("the status answers {annotation:?} {value}"))?;
    }
    let condition = rotation(tenant);
    let is_complete =
        if expected.rotation == Rotation::Off { condition.is_null() } else { condition["status"] == "True" };
    require(!is_bound || is_held || is_complete, "the rotation is complete")
}

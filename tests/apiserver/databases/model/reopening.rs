//! Re-opens a Database for any Tenant. At most re-openings without an obstacle, the former team has a friend.

use harness::lab::{DATABASE, GROUP, TENANT};
use harness::world::evidence::has_reason;
use serde_json::{Value, json};

use super::run::Run;
use super::state::State;
use super::steps::Name;
use super::waiting::{IDLE, require};

/// Whether the former team has a friend at a re-opening that is the step with this `number`.
pub fn has_friend(number: usize, name: Name, before: &State) -> bool {
    let is_healthy = before.outage.is_none() && before.extra_fault.is_none() && before[name].damage.is_none();
    is_healthy && !before[name].is_marked && !before[name].reaches_other_data() && !number.is_multiple_of(3)
}

impl Run<'_> {
    pub fn reopen(&mut self, name: Name) {
        self.until_released(name);
        self[name].allow_lock_out();
        if !self.state[name].is_marked {
            let friend = has_friend(self.step, name, &self.state).then(|| self.let_friend_in(name));
            self.expect_lock_out(name).friend = friend.flatten();
        }

        self.write_reopening(name, None);
    }

    /// The write of `covenant reopen`, which the test cannot wait for while it checks the promises.
    pub fn write_reopening(&self, name: Name, reserved_for: Option<&str>) {
        let (lab, record) = (&self.world.lab, &self[name]);
        let database = lab.get(DATABASE, &record.database);
        // The test itself has given the role that access, and means the next team to have it.
        let is_checked = self.state[name].reaches_other_data();
        let annotations = json!({
            format!("{GROUP}/reopened"): database["metadata"]["annotations"][format!("{GROUP}/former-uid")],
            format!("{GROUP}/reserved-for"): reserved_for,
            format!("{GROUP}/access-checked"): is_checked.then(|| Some(format!("{}/rights", database["spec"]["tenantRef"]["uid"].as_str()?))),
        });
        let edit = json!({"metadata": {"annotations": annotations}, "spec": {"tenantRef": null}});
        lab.patch(DATABASE, &record.database, &edit).unwrap();
    }

    /// Lets a Tenant wait for a Database that has a friend. Then takes away the friend's CONNECT, and last its session.
    pub fn end_hold(&mut self, name: Name) {
        let friend = self[name].former_team.as_ref().and_then(|former| former.friend.as_ref());
        let Some(role) = friend.map(|friend| friend.role.clone()) else { return };
        let (lab, database, owner) = (&self.world.lab, self[name].database.clone(), self[name].owner.clone());
        let waiting = format!("waiting-{}", self.step);
        lab.tenant_for(&waiting, &database);

        self.until_held(name, "can still connect to");
        self.clients.as_superuser(&owner, &format!("DROP OWNED BY {role}; GRANT SELECT ON marker TO {role}"));
        self.world.kill();
        self.until_held(name, "open sessions");

        let held = lab.get(DATABASE, &database);
        assert_eq!(held["spec"]["tenantRef"], Value::Null, "A Tenant has bound a held Database");
        lab.delete_and_wait(TENANT, &waiting);
        let friend = self.take_friend(name).unwrap();
        if self.step.is_multiple_of(2) {
            let tenant = &held["status"]["lastRelease"]["tenantRef"]["uid"];
            self.annotate_database(name, "access-checked", tenant.as_str().unwrap());
            self.until(|_, snapshot| {
                require(snapshot.of(name).phase() == "Available", "the confirmation ends the hold")
            });
        }
        self.drop_friend(name, &friend);
        // The next leader checks at once, instead of within a minute.
        self.world.kill();
    }

    fn until_held(&mut self, name: Name, cause: &str) {
        self.until(|_, snapshot| {
            let database = &snapshot.of(name).database;
            let is_held = has_reason(database, "FormerAccessRemains")
                && harness::lab::message(database).contains(cause);
            require(is_held, &format!("the Database is held, and says {cause:?}"))
        });
        self.until_idle(IDLE);
    }
}

//! Re-opens a Database, and checks that no login of the former team can read it once a Tenant can have it.
//!
//! The obligation [`Task::Reopen`] covers the passwords that Covenant has delivered, and their sessions. At most re-openings
//! without an obstacle, the former team also has a *friend*: a second login, which Covenant cannot lock out.

use harness::lab::{DATABASE, TENANT};
use harness::world::evidence::has_reason;
use serde_json::json;
use tokio_postgres::Client;

use super::record::{Objects, Task};
use super::run::Run;
use super::state::State;
use super::steps::Name;
use super::waiting::{IDLE, require};

const GROUP: &str = "database.ayatori.ddupan.top";
const PASSWORD: &str = "of a friend";

pub struct Friend {
    role: String,
    session: Client,
}

/// Whether the former team has a friend at a re-opening that is the step with this `number`.
pub fn has_friend(number: usize, name: Name, before: &State) -> bool {
    let is_healthy = before.outage.is_none() && before.extra_fault.is_none() && before[name].damage.is_none();
    is_healthy && !before[name].is_marked && !number.is_multiple_of(3)
}

impl Run<'_> {
    pub fn reopen(&mut self, name: Name) {
        self.until_released(name);
        self[name].allow_lock_out();
        if !self.state[name].is_marked {
            self.owe(name, Task::Reopen);
        }

        if has_friend(self.step, name, &self.state) && self[name].data.is_some() {
            self[name].friend = Some(self.let_friend_in(name));
        }

        // The write of `covenant reopen`, which the test cannot wait for while it checks the promises.
        let (lab, database) = (&self.world.lab, &self[name].database);
        let former_uid =
            &lab.get(DATABASE, database)["metadata"]["annotations"][format!("{GROUP}/former-uid")];
        let edit = json!({"metadata": {"annotations": {format!("{GROUP}/reopened"): former_uid}}, "spec": {"tenantRef": null}});
        lab.patch(DATABASE, database, &edit).unwrap();
    }

    fn let_friend_in(&self, name: Name) -> Friend {
        let (role, database) = (format!("friend{}", self.step), &self[name].owner);
        let statements = format!(
            "CREATE ROLE {role} LOGIN PASSWORD '{PASSWORD}'; GRANT CONNECT ON DATABASE {database} TO {role}; \
             GRANT SELECT ON marker TO {role}"
        );
        self.clients.as_superuser(database, &statements);
        let session = self.clients.connect(&role, PASSWORD, database).expect("the friend logs in");
        Friend { role, session }
    }

    /// Asserts that no Tenant has the Database, or is offered it, while the friend can read it.
    pub fn check_friend(&self, name: Name, objects: &Objects) {
        let Some(friend) = &self[name].friend else { return };
        let is_offered = objects.phase() == "Available" || objects.database["spec"]["tenantRef"].is_object();
        assert!(
            !is_offered || self.clients.query(&friend.session, "TABLE marker").is_err(),
            "A re-opening locks the former team out: {} reads {name:?}",
            friend.role
        );
    }

    /// Lets a Tenant wait for a Database that has a friend. Then takes away the friend's CONNECT, and last its session.
    pub fn end_hold(&mut self, name: Name) {
        let Some(role) = self[name].friend.as_ref().map(|friend| friend.role.clone()) else { return };
        let (lab, database, owner) = (&self.world.lab, self[name].database.clone(), self[name].owner.clone());
        let waiting = format!("waiting-{}", self.step);
        lab.tenant_for(&waiting, &database);

        self.until_held(name, "other roles can connect");
        self.clients.as_superuser(&owner, &format!("DROP OWNED BY {role}; GRANT SELECT ON marker TO {role}"));
        self.world.kill();
        self.until_held(name, "open sessions");

        lab.delete_and_wait(TENANT, &waiting);
        let friend = self[name].friend.take();
        if self.step.is_multiple_of(2) {
            let tenant = &lab.get(DATABASE, &database)["status"]["lastRelease"]["tenantRef"]["uid"];
            self.annotate_database(name, "access-checked", tenant.as_str().unwrap());
            self.until(|_, snapshot| {
                require(snapshot.of(name).phase() == "Available", "the confirmation ends the hold")
            });
        }
        let statements = format!(
            "SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE usename = '{role}'; \
             DROP OWNED BY {role}; DROP ROLE {role}"
        );
        self.clients.as_superuser(&owner, &statements);
        drop(friend);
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

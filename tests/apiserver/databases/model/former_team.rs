//! Checks one promise: after any re-opening, and whichever way a Database reaches a Tenant of another name, no login of the
//! former team reads it afterwards, unless a person gave `--access-checked`.
//!
//! The obligation [`Task::LockOut`] covers the passwords that Covenant has delivered, and the applications' sessions. The former
//! team may also have a *friend*: a second login, which Covenant cannot lock out, and must hold the database back for.

use tokio_postgres::Client;

use super::clients::Catalog;
use super::record::{Objects, Task};
use super::run::Run;
use super::steps::Name;

const PROMISE: &str = "The former team is locked out";
const PASSWORD: &str = "of a friend";

pub struct FormerTeam {
    /// How many Secrets the test had seen when the team lost the database.
    secrets: usize,
    /// A session with its last password.
    pub session: Option<Client>,
    /// Its friend, until the test ends that access or confirms it with `access-checked`.
    pub friend: Option<Friend>,
}

pub struct Friend {
    pub role: String,
    session: Client,
}

impl Run<'_> {
    /// Call this before the edit that takes the database away from its team.
    pub fn expect_lock_out(&mut self, name: Name) -> &mut FormerTeam {
        self.owe(name, Task::LockOut);
        let secrets = self.clients.secret_count();
        self[name].former_team.insert(FormerTeam { secrets, session: None, friend: None })
    }

    /// Whether a Tenant has got a Secret since then, with whatever password.
    pub fn has_next_team(&self, name: Name) -> bool {
        let former = self[name].former_team.as_ref();
        former.is_some_and(|former| self.clients.has_secret_after(former.secrets, self[name].tenant()))
    }

    /// Asserts the promise, once the Database is offered or the next team has a Secret.
    pub fn check_former_team(
        &mut self,
        name: Name,
        objects: &Objects,
        has_next_team: bool,
        catalog: &Catalog,
    ) {
        let is_offered = objects.phase() == "Available";
        for owed in self[name].owed.clone() {
            if owed.task == Task::LockOut && (has_next_team || (is_offered && owed.needs_report)) {
                if let Some(missing) = self.missing(name, &owed, Some(catalog)) {
                    panic!("{PROMISE}: step {} has passed {name:?} on, but {missing}", owed.step);
                }
                self.discharge(name, owed);
            }
        }

        let Some(former) = self[name].former_team.as_ref().filter(|_| is_offered || has_next_team) else {
            return;
        };
        let reads = |session| self.clients.query(session, "TABLE marker").is_ok();
        assert!(!former.session.as_ref().is_some_and(reads), "{PROMISE}: its session reads {name:?}");
        if let Some(Friend { role, session }) = &former.friend {
            assert!(!reads(session), "{PROMISE}: {role} reads {name:?}");
        }
    }

    /// Returns `None` if the database has no marker row to read.
    pub fn let_friend_in(&self, name: Name) -> Option<Friend> {
        self[name].data.as_ref()?;
        let (role, database) = (format!("friend{}", self.step), &self[name].owner);
        let statements = format!(
            "CREATE ROLE {role} LOGIN PASSWORD '{PASSWORD}'; GRANT CONNECT ON DATABASE {database} TO {role}; \
             GRANT SELECT ON marker TO {role}"
        );
        self.clients.as_superuser(database, &statements);
        let session = self.clients.connect(&role, PASSWORD, database).expect("the friend logs in");
        Some(Friend { role, session })
    }

    /// Exempts the friend from the promise.
    pub fn take_friend(&mut self, name: Name) -> Option<Friend> {
        self[name].former_team.as_mut()?.friend.take()
    }

    pub fn drop_friend(&self, name: Name, Friend { role, .. }: &Friend) {
        let statements = format!(
            "SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE usename = '{role}'; \
             DROP OWNED BY {role}; DROP ROLE {role}"
        );
        self.clients.as_superuser(&self[name].owner, &statements);
    }
}

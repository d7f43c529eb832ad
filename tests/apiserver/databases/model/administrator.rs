//! An administrator who repairs a database by doing what its message says, and nothing else.

use harness::advice;
use harness::lab::message;

use super::promises::Snapshot;
use super::record::Task;
use super::run::Run;
use super::steps::{Annotation, Name};
use super::waiting::{Progress, is_ready, require};

/// The advice that the administrator is willing to follow.
#[derive(Clone, Copy)]
pub struct Trust {
    /// To declare a role the Database's own. A careful administrator first checks whose data it has.
    pub overrides_ownership: bool,
    /// To request a new password. One request must be enough.
    pub requests_password: bool,
}

impl Run<'_> {
    /// Follows the Database's messages until `goal` is reached.
    pub fn follow_advice(
        &mut self,
        name: Name,
        mut trust: Trust,
        mut goal: impl FnMut(&mut Self, &Snapshot) -> Progress,
    ) {
        let mut followed = String::new();
        self.until(|run, snapshot| {
            let database = &snapshot.of(name).database;
            let message = message(database);
            if message != followed && !is_ready(database) {
                if trust.overrides_ownership {
                    run.override_ownership(name, &message);
                }
                // The test does the waiting itself, because it has to check the promises meanwhile.
                if let Some(request) = ["covenant revoke", "covenant rotate"]
                    .into_iter()
                    .find(|command| message.contains(command))
                    && snapshot.of(name).phase() == "Bound"
                    && std::mem::take(&mut trust.requests_password)
                {
                    run.world.lab.follow_without_waiting(&message, request);
                }
                followed = message;
            }
            goal(run, snapshot).map_err(|missing| format!("{name:?}: after following the advice, {missing}"))
        });
    }

    fn override_ownership(&self, name: Name, message: &str) {
        if let Some((_, rest)) = message.split_once("/former-uid=") {
            let uid: String =
                rest.chars().take_while(|digit| digit.is_ascii_hexdigit() || *digit == '-').collect();
            self.annotate_database(name, "former-uid", &uid);
        } else if message.contains("COMMENT ON ROLE") {
            self.clients.as_superuser("postgres", advice::sql(message, "COMMENT ON ROLE"));
        }
    }

    /// Follows the advice until the team reads its marker row again.
    pub fn regain_access(&mut self, name: Name) {
        let trust = Trust { overrides_ownership: true, requests_password: true };
        self.follow_advice(name, trust, |run, snapshot| {
            require(is_ready(&snapshot.of(name).database), "the Database is Ready")?;
            run.use_database(name)
        });
    }

    /// Sets `revoke` on the Database. If it is ever reported, no password that the team has had may work.
    pub fn request_revocation(&mut self, name: Name) {
        // This is above the values that the drawn steps use.
        let value = 1000 + u32::try_from(self.step).unwrap();
        self.owe(name, Task::Request(Annotation::DatabaseRevoke, value));
        self.annotate_database(name, "revoke", &value.to_string());
    }

    /// Sets `revoke` on the Database, and follows the advice until that is reported.
    pub fn revoke(&mut self, name: Name) {
        self.request_revocation(name);
        let trust = Trust { overrides_ownership: true, requests_password: false };
        self.follow_advice(name, trust, |run, _| {
            require(run[name].owed.iter().all(|owed| owed.step != run.step), "the revocation is reported")
        });
    }
}

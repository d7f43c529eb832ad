//! Tracks how long each server, or one of its databases, has given no answer. After [`LIMIT`], the Tenants are no longer known
//! to be Ready.

use std::time::Instant;

use jiff::{SignedDuration, Timestamp};

use super::Store;
use super::database::DatabaseState;
use crate::api::conditions::{Condition, InstanceReason, READY};
use crate::controller::database::backend::Inspection;
use crate::controller::database::binding::{Observation, Silence};
use crate::format::rfc3339;
use crate::objects::{Database, Instance};

/// Long enough for a restart or a failover.
const LIMIT: SignedDuration = SignedDuration::from_mins(5);

/// Whether a server answers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Contact {
    #[default]
    NotTried,
    Answering {
        since: Instant,
    },
    Silent {
        since: Timestamp,
        is_lasting: bool,
    },
}

impl Contact {
    /// The state after `inspection`. A failed inspection is repeated soon, so the limit needs no timer.
    pub(super) fn after(
        self,
        instance: &Instance,
        inspection: &Inspection,
        now: Instant,
        time: Timestamp,
    ) -> Self {
        let failure = inspection.result.as_ref().err();
        if failure.is_some_and(|failure| failure.is_silent) {
            let since = match self {
                Self::Silent { since, .. } => since,
                Self::Answering { .. } => time,
                // A new controller does not start the five minutes again.
                Self::NotTried => unreachable_since(instance).unwrap_or(time),
            };
            return Self::Silent { since, is_lasting: time.duration_since(since) >= LIMIT };
        }

        // Without the admin Secret, the server was not asked.
        let was_asked = failure.is_none() || inspection.endpoint.is_some();
        if was_asked && !matches!(self, Self::Answering { .. }) {
            Self::Answering { since: now }
        } else {
            self
        }
    }
}

fn unreachable_since(instance: &Instance) -> Option<Timestamp> {
    let ready = Condition::find(&instance.status.conditions, READY)?;
    rfc3339::parse(&ready.last_transition_time)
        .filter(|_| instance.reason() == Some(InstanceReason::ServerUnreachable))
}

/// One database can hang while its server answers, as behind a lock or in a login trigger.
fn has_hung_for_long(state: &DatabaseState) -> bool {
    state.hangs_since.zip(state.checked_at).is_some_and(|(since, last)| last - since >= LIMIT.unsigned_abs())
}

impl Store {
    /// What the silence of the database or its server means for its Tenant.
    pub(super) fn silence(&self, database: &Database) -> Silence {
        let Some(server) = self.servers.get(&database.instance) else { return Silence::Undecided };
        let state = self.databases.get(&database.metadata.uid);
        match server.contact {
            Contact::Silent { is_lasting: true, .. } => Silence::Lasting,
            Contact::NotTried | Contact::Silent { .. } => Silence::Undecided,
            Contact::Answering { .. } if server.error().is_some() => Silence::Over,
            Contact::Answering { .. } if state.is_some_and(has_hung_for_long) => Silence::Lasting,
            // The server may have come back with other passwords or data, so the login is tested first.
            Contact::Answering { since } => {
                let is_checked = state.is_some_and(|state| {
                    state.checked_at > Some(since)
                        && !matches!(state.observation(), Observation::Unreachable { .. })
                });
                if is_checked { Silence::Over } else { Silence::Undecided }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::controller::database::backend::Unusable;
    use crate::controller::database::server::ServerInfo;

    #[test]
    fn only_five_minutes_without_any_answer_are_lasting() {
        let object = json!({"metadata": {"name": "main", "uid": "i", "resourceVersion": "1"}});
        let instance = Instance::of_object(&object);
        let failure = |is_silent| {
            Err(Unusable { is_silent, ..Unusable::new(InstanceReason::ServerUnreachable, String::new()) })
        };

        let mut contact = Contact::NotTried;
        for (seconds, result, expected) in [
            (0, failure(true), false),
            (299, failure(true), false),
            (300, failure(true), true),
            // The admin Secret is gone, which is no answer of the server.
            (301, failure(false), true),
            (302, Ok(ServerInfo::default()), false),
            (400, failure(true), false),
            (699, failure(true), false),
            (700, failure(true), true),
        ] {
            let inspection = Inspection { endpoint: None, result, is_full: false };
            contact = contact.after(
                &instance,
                &inspection,
                Instant::now(),
                Timestamp::from_second(seconds).unwrap(),
            );
            assert_eq!(matches!(contact, Contact::Silent { is_lasting: true, .. }), expected, "{seconds}");
        }
    }
}

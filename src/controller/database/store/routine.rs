//! Paces the *routine* checks: those of databases that were healthy at their last check and have not changed since.
//!
//! Each server has a queue, of which one check runs at a time. All other checks bypass it, and so have one of the
//! server's two ordinary connections to themselves.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use super::database::DatabaseState;
use super::{Affected, Store};
use crate::controller::database::backend::Job;
use crate::objects::Resource;

/// The time for one routine login. With the login of the inspection, a server gets fewer than two a second.
pub(crate) const LOGIN_PAUSE: Duration = Duration::from_millis(525);
/// How long one check can hold up the queue. A check that has panicked never reports its end.
const MAX_QUEUE_DELAY: Duration = Duration::from_mins(1);

/// The routine checks of one server.
#[derive(Default)]
pub(super) struct Routine {
    /// The oldest comes first. An entry is void if its database has been checked again.
    waiting: VecDeque<QueuedCheck>,
    last: Option<QueuedCheck>,
    started_at: Option<Instant>,
}

struct QueuedCheck {
    name: String,
    uid: String,
    checked_at: Instant,
    /// A guest also logs in to the shared database, and an owner once more to read its privileges.
    extra_logins: u8,
}

impl Routine {
    /// Queues the next periodic check of a database that was found healthy at `checked_at`.
    ///
    /// Logins are rate limited, so this counts the check's extra ones. A guest, which uses another Tenant's database, also
    /// logs in there. An owner that shares its database logs in once more to read the privileges.
    pub(super) fn push(&mut self, job: &Job, checked_at: Instant) {
        let database = &job.database;
        let is_guest = job.tenant.as_ref().is_some_and(|tenant| tenant.shared_database(database).is_some());
        let is_owner = !database.status.guest_roles.is_empty();
        self.waiting.push_back(QueuedCheck {
            name: database.metadata.name.clone(),
            uid: database.metadata.uid.clone(),
            checked_at,
            extra_logins: u8::from(is_guest) + u8::from(is_owner),
        });
    }
}

impl Store {
    /// Starts the periodic checks of healthy databases, at a rate that limits the logins on each server. Call this every
    /// [`LOGIN_PAUSE`]. For each server, it enqueues at most one Database whose last check is at least `interval` old.
    pub(crate) fn start_routine_checks(&mut self, interval: Duration, now: Instant) -> Affected {
        let mut affected = Affected::new();
        for server in self.servers.values_mut() {
            let Routine { waiting, last, started_at } = &mut server.routine;
            if let Some(check) = last {
                // Skip one call for each additional login that the previous check makes.
                if check.extra_logins > 0 {
                    check.extra_logins -= 1;
                    continue;
                }
                // Wait for the previous check to finish, but do not let a slow one hold up the queue for ever.
                let is_running = self.databases.get(&check.uid).is_some_and(DatabaseState::is_being_checked);
                if is_running && started_at.is_some_and(|at| now < at + MAX_QUEUE_DELAY) {
                    continue;
                }
            }

            *last = None;
            while let Some(check) = waiting.pop_front_if(|check| check.checked_at + interval <= now) {
                let Some(state) = self.databases.get_mut(&check.uid) else { continue };
                // The entry is stale if the database was checked again after it was queued.
                if state.checked_at == Some(check.checked_at) {
                    state.schedule.request();
                    affected.insert(Resource::Database.key(&check.name));
                    *last = Some(check);
                    *started_at = Some(now);
                    break;
                }
            }
        }
        affected
    }
}

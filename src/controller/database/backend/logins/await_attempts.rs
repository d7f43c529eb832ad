//! Keeps closed roles closed until the logins that began before are over.
//!
//! A login reads the verifier, exchanges the password, checks LOGIN, locks its database, and only then shows its user. So NOLOGIN
//! misses a login that is past that check, and also a login whose exchange lasts until the role is opened again. Revocations,
//! re-openings, ends of rotations and drops therefore finish a *closing* before they go on:
//!
//! 1. List the unfinished logins, signal those that have a database, and end the roles' sessions. Nobody is inside after that.
//! 2. Remove the passwords once more, because one of those sessions may have set its own.
//! 3. List the unfinished logins for the last time, and wait until these are over. A fresh list might never be empty.
//!
//! A login without a database can be neither attributed nor ended, so anybody's stalled exchange delays step 3. The server ends
//! it after `authentication_timeout`, which also bounds the wait for a login that cannot be signalled.
//!
//! A closing is kept only in memory. Starting it again is always safe, because the roles are still closed.

use std::time::{Duration, Instant};

use super::disable::end_sessions;
use crate::controller::database::backend::ChangeKind;
use crate::controller::database::backend::pool::Connection;
use crate::controller::database::backend::worker::Worker;
use crate::controller::database::backend::worker::stop::Stop;
use crate::controller::database::duties::Duty;
use crate::controller::database::postgres::{PgError, Session, Signal, UnfinishedLogin};
use crate::controller::database::server::Survivors;

/// How long the call that starts a closing usually waits for it, before it reports the wait.
pub(in super::super) const LOGIN_WAIT: Duration = Duration::from_secs(2);
/// The pause between two rounds. Other calls have the connection meanwhile.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The time that a login gets beyond `authentication_timeout`, for its other steps.
const MARGIN: Duration = Duration::from_secs(3);

/// How far a closing is.
#[derive(Clone, PartialEq, Eq)]
#[must_use]
pub(in super::super) enum Progress {
    Waiting,
    /// The roles may be opened or dropped. `missed` has the logins that could still become sessions.
    Finished {
        missed: Option<Survivors>,
    },
}

#[derive(Clone)]
pub(in super::super) struct Closing {
    roles: Vec<String>,
    /// When the server started. No login outlives its server.
    server_start: String,
    /// `None` if the next round takes a new list.
    list: Option<LoginList>,
    has_removed_passwords: bool,
    progress: Progress,
}

#[derive(Clone)]
struct LoginList {
    logins: Vec<UnfinishedLogin>,
    deadline: Instant,
}

/// What one round has left.
struct Round {
    /// The logins that have a database and could not be signalled, or the fact that none could be listed.
    missed: Option<Survivors>,
    /// Whether the list is empty, or its deadline has passed.
    is_last: bool,
}

impl Closing {
    fn new(roles: &[&str], server_start: String) -> Self {
        let roles = roles.iter().copied().map(str::to_owned).collect();
        Self { roles, server_start, list: None, has_removed_passwords: false, progress: Progress::Waiting }
    }

    fn covers(&self, roles: &[&str]) -> bool {
        roles.iter().all(|role| self.roles.iter().any(|own| own == role))
    }

    /// Polls once for login attempts in progress that may belong to the disabled roles, and tries to terminate them.
    ///
    /// The first round takes a list and sets a deadline. Later rounds only shrink the list, so that new clients cannot
    /// prolong the wait. Each round also terminates the sessions of the roles.
    async fn run_round(&mut self, session: &Session) -> Result<Round, PgError> {
        let roles: Vec<&str> = self.roles.iter().map(String::as_str).collect();
        let started_at = Instant::now();
        let Some(mut current) = session.unfinished_logins(&roles).await? else {
            end_sessions(session, &roles).await?;
            return Ok(Round { missed: Some(Survivors::NotListed), is_last: true });
        };
        let deadline = if let Some(list) = &self.list {
            current.retain(|login| list.logins.iter().any(|listed| listed.is_same_as(login)));
            list.deadline
        } else {
            Instant::now() + session.authentication_timeout().await? + MARGIN
        };

        let mut logins = Vec::new();
        let mut unsignalled = Vec::new();
        for login in current {
            // An attempt cannot be signalled until it has reached a database.
            if login.has_database {
                match session.end_login(&login, &roles).await? {
                    Signal::Sent => {}
                    // The attempt belongs to another role, so take it off the list.
                    Signal::Refused => continue,
                    Signal::Impossible => unsignalled.push(login.pid),
                }
            }
            logins.push(login);
        }

        let is_last = logins.is_empty() || started_at >= deadline;
        self.list = Some(LoginList { logins, deadline });
        // This comes last, because a login that is over may have become a session.
        end_sessions(session, &roles).await?;
        Ok(Round { missed: (!unsignalled.is_empty()).then_some(Survivors::NotEnded(unsignalled)), is_last })
    }
}

impl Worker<'_> {
    /// The disabled roles for which Covenant is still waiting for earlier login attempts to finish.
    pub(in super::super) fn closing_roles(&self) -> Vec<String> {
        match &self.memory().closing {
            Some(Closing { roles, progress: Progress::Waiting, .. }) => roles.clone(),
            _ => Vec::new(),
        }
    }

    /// Discards the wait for the login attempts of `role`, because the role has been given LOGIN or a password since, so new
    /// attempts may have begun. Returns whether such a wait was recorded.
    pub(in super::super) fn forget_closing_of(&self, role: &str) -> bool {
        self.memory().closing.take_if(|closing| closing.covers(&[role])).is_some()
    }

    /// The saved wait for login attempts, if it includes all of `roles`.
    fn closing_of(&self, roles: &[&str]) -> Option<Closing> {
        self.memory().closing.clone().filter(|closing| closing.covers(roles))
    }

    /// The login attempts that the finished wait for `role` may have missed.
    pub(in super::super) fn missed_logins_of(&self, role: &str) -> Option<Survivors> {
        match self.closing_of(&[role])?.progress {
            Progress::Finished { missed } => missed,
            Progress::Waiting => None,
        }
    }

    /// Whether an earlier call has already disabled `roles`, and only the wait for their login attempts in progress is left.
    pub(in super::super) fn is_closing(&self, roles: &[&str]) -> bool {
        self.closing_of(roles).is_some_and(|closing| closing.progress == Progress::Waiting)
    }

    /// Waits for the login attempts that were in progress when `roles` got NOLOGIN, because those could still become
    /// sessions.
    ///
    /// The first call polls for up to `max_wait`, and saves its progress (a `Closing`). Each later call polls once. If the
    /// server has restarted, the wait starts again.
    pub(in super::super) async fn await_logins(
        &self,
        connection: &mut Connection<'_>,
        roles: &[&str],
        max_wait: Duration,
    ) -> Result<Progress, Stop> {
        let server_start = connection.session().ok_or(Stop::Outdated)?.server_start().await?.started_at;
        let (mut closing, give_up_at) = match self.closing_of(roles) {
            Some(closing) if closing.server_start == server_start => (closing, Instant::now()),
            _ => (Closing::new(roles, server_start), Instant::now() + max_wait),
        };

        loop {
            let result = Box::pin(self.advance(connection, &mut closing)).await;
            self.memory().closing = Some(closing.clone());
            result?;
            if closing.progress != Progress::Waiting || Instant::now() >= give_up_at {
                return Ok(closing.progress);
            }

            connection
                .release_during(self.database.tenant_namespace(), tokio::time::sleep(POLL_INTERVAL))
                .await;
            // After a restart, the listed attempts mean nothing. `Outdated` makes the caller decide again.
            if connection.admin_session().await?.server_start().await?.started_at != closing.server_start {
                return Err(Stop::Outdated);
            }
        }
    }

    /// Advances the wait for the login attempts of disabled roles as far as possible without sleeping.
    ///
    /// Each round terminates the roles' sessions and signals their login attempts. After the first round in which every
    /// signal works, the passwords are removed. What remains is to wait for the attempts in progress at that moment.
    async fn advance(&self, connection: &Connection<'_>, closing: &mut Closing) -> Result<(), Stop> {
        while closing.progress == Progress::Waiting {
            let round = closing.run_round(connection.session().ok_or(Stop::Outdated)?).await?;
            let has_every_signal_worked = !matches!(round.missed, Some(Survivors::NotEnded(_)));
            if has_every_signal_worked && !closing.has_removed_passwords {
                // A session may have set a new password for its own role before the round terminated it.
                self.remove_passwords(connection, &closing.roles).await?;
                closing.has_removed_passwords = true;
                // A login with such a password may have begun, so make the next round list the attempts again.
                closing.list = None;
            } else if round.is_last {
                // No listed attempt is left, or the deadline has passed.
                if let Some(missed) = &round.missed {
                    self.warn_of_missed_logins(missed);
                }
                closing.progress = Progress::Finished { missed: round.missed };
            } else {
                // Some attempts are still in progress. The caller polls again later.
                break;
            }
        }
        Ok(())
    }

    /// Removes the passwords of the disabled `roles`. Fails with `Outdated` if a role has LOGIN again, or this process is no
    /// longer the leader.
    async fn remove_passwords(&self, connection: &Connection<'_>, roles: &[String]) -> Result<(), Stop> {
        let roles: Vec<&str> = roles.iter().map(String::as_str).collect();
        let session = connection.session().ok_or(Stop::Outdated)?;
        match session.remove_passwords_of_closed(&roles, || self.backend.fence.is_open()).await {
            Ok(true) => Ok(()),
            Ok(false) => Err(Stop::Outdated),
            Err(error) => Err(self.with_blocking_transaction(connection, error).await.into()),
        }
    }

    /// Reports the login attempts that may still become sessions.
    fn warn_of_missed_logins(&self, missed: &Survivors) {
        // A server that hides `pg_locks` would otherwise get the advice to revoke with each rotation and drop.
        if *missed == Survivors::NotListed && !self.cluster().asks_for(Duty::Revoke) {
            return;
        }
        let warning = missed.warning(self.database.has_started_drop()).message;
        self.report_change_with_advice(
            ChangeKind::LoginClosed,
            "Stopped waiting for logins",
            &format!(" {warning}"),
        );
    }
}

//! Decides when a call gets a connection, and what it may do with it. A call *ends access* if it revokes a password, ends a
//! grant, or disables the old role after `maxOverlap`. That must not wait for the work of other databases, so:
//!
//! - A call that ends access takes an ordinary permit or the reserved one, whichever is free first. So does an inspection.
//! - With the reserved permit, a call only reads, tests a login or ends access. For anything else it queues as usual.
//! - A call in the ordinary queue returns when its inputs change or `maxOverlap` passes, because the next call may have to end
//!   access.
//! - Once it has set a password, a call only reads and then returns, because the application is locked out until the password is
//!   in its Secret.
//! - Nothing is created or dropped with the last session of a full server, because a timeout would close that session.

use std::future::pending;
use std::time::Duration;

use tokio::time::timeout;

use super::Run;
use crate::controller::database::backend::pool::{Connection, Priority};
use crate::controller::database::backend::worker::state::RunState;
use crate::controller::database::backend::worker::stop::Stop;
use crate::controller::database::duties::{self, Effect, Scope};
use crate::process::clock;

/// When an action may run.
pub(super) enum Scheduling {
    Now,
    /// After [`Run::connect_without_priority`].
    InOrdinaryQueue,
    InNextCall,
    /// Not while the server is full, which this message reports.
    Refused(String),
}

impl<'a> Run<'a> {
    /// Decides when an action with this `effect` may run. While a new password awaits delivery, only reads run.
    /// `LongRunning` work, such as creating or dropping, must use neither the last session of a full server nor the
    /// connection reserved for urgent work.
    pub(super) fn schedule(&self, effect: Effect, connection: &Connection<'_>) -> Scheduling {
        if effect != Effect::Reads && self.must_deliver() {
            return Scheduling::InNextCall;
        }
        if effect != Effect::LongRunning {
            return Scheduling::Now;
        }
        if let Some(message) = self.pool.full_server() {
            return Scheduling::Refused(message);
        }
        if connection.is_reserve() { Scheduling::InOrdinaryQueue } else { Scheduling::Now }
    }

    /// Whether the call must return soon, so that the password that it has set reaches the Tenant's Secret. It never
    /// returns early after creating a database.
    pub(super) const fn must_deliver(&self) -> bool {
        self.has_set_password && self.created.is_none()
    }

    /// Waits for a connection, and reads the catalog. A call that must end access gets priority, and a new session in case
    /// the endpoint now leads to another server. A call that has a new password to deliver returns instead of waiting.
    pub(super) async fn connect(&self, state: &mut RunState) -> Result<Connection<'a>, Stop> {
        if self.must_deliver() {
            return Err(Stop::Postponed);
        }
        if !self.must_end_access(state) {
            return self.connect_without_priority(state).await;
        }
        let mut connection = self.wait_for_permit(Priority::Urgent).await?;
        connection.require_new_login();
        self.refresh_catalog(&mut connection, state).await?;
        Ok(connection)
    }

    /// Waits for a connection in the ordinary queue, and reads the catalog. Gives up if the call's inputs change or
    /// `maxOverlap` passes, so that the next call can end access with priority.
    pub(super) async fn connect_without_priority(
        &self,
        state: &mut RunState,
    ) -> Result<Connection<'a>, Stop> {
        let mut connection = tokio::select! {
            biased;
            connection = self.wait_for_permit(Priority::Ordinary) => connection?,
            () = self.wait_until_outdated(self.overlap_left(state)) => return Err(Stop::Postponed),
        };
        self.refresh_catalog(&mut connection, state).await?;
        Ok(connection)
    }

    /// Awaits `read`, which may be slow, but cancels it and postpones the work if the call's inputs change first.
    pub(super) async fn cancel_if_outdated(
        &self,
        read: impl Future<Output = Result<(), Stop>>,
    ) -> Result<(), Stop> {
        tokio::select! {
            biased;
            result = Box::pin(read) => result,
            () = self.wait_until_outdated(None) => Err(Stop::Postponed),
        }
    }

    /// Whether a password must be revoked, a grant must end, or a rotation's `maxOverlap` has passed. Such work is urgent.
    pub(super) fn must_end_access(&self, state: &RunState) -> bool {
        // A database that was never verified has no users yet. After a restore without status, `credential_uid`
        // shows that it was verified.
        let database = &self.job.database;
        let was_verified = database.status.identity.is_some() || database.credential_uid.is_some();
        was_verified
            && (self.worker().cluster().asks_to_end_access(&state.guests)
                || self.overlap_left(state) == Some(Duration::ZERO))
    }

    /// Whether this call may create the database, or has done so.
    fn may_create(&self) -> bool {
        (self.scope == Scope::Provision && self.job.database.status.identity.is_none())
            || self.created.is_some()
    }

    async fn wait_for_permit(&self, priority: Priority) -> Result<Connection<'a>, Stop> {
        let namespace = self.job.database.tenant_namespace();
        self.pool.connection(&self.job.instance, namespace, priority).await.map_err(Stop::Unreachable)
    }

    /// Completes when a waiting call should give up and be planned again: when the controller has newer objects, or when
    /// `overlap_left`, the rest of a rotation's `maxOverlap`, has passed.
    ///
    /// Never completes if the call may create a database.
    async fn wait_until_outdated(&self, overlap_left: Option<Duration>) {
        // Do not interrupt: if the Database is deleted meanwhile, only this call knows that there is a new database to drop.
        if self.may_create() {
            return pending().await;
        }
        match overlap_left {
            // If `maxOverlap` is over already, this call has had its chance to end it.
            None | Some(Duration::ZERO) => self.superseded.cancelled().await,
            Some(left) => timeout(left, self.superseded.cancelled()).await.unwrap_or_default(),
        }
    }

    /// The time until `maxOverlap` forces a rotation to disable the previous role: zero if it has passed, `None` without a
    /// deadline.
    fn overlap_left(&self, state: &RunState) -> Option<Duration> {
        let deadline = duties::overlap_deadline(&self.worker().cluster(), state.login())?;
        Some(deadline.duration_since(clock::now()).try_into().unwrap_or_default())
    }
}

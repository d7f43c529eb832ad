//! Who gets a connection, and what a call may do with it. An *ending* is a revocation, or the end of a grant or of
//! `maxOverlap`. It must not wait for the work of other databases, so:
//!
//! - A call with an ending takes an ordinary permit or the reserve, whichever is free first. So does an inspection.
//! - On the reserve, a call only looks, tests a login or ends access. For anything else it queues as usual.
//! - A call in the ordinary queue gives up when its inputs change or `maxOverlap` passes, because the next one may have an
//!   ending.
//! - Once it has set a password, a call only looks and then returns, because the application is locked out until then.
//! - Nothing is created or dropped with the last session of a full server, because a timeout would close that session.

use std::future::pending;
use std::time::Duration;

use tokio::time::timeout;

use super::Run;
use crate::controller::database::backend::pool::{Connection, Priority};
use crate::controller::database::backend::state::RunState;
use crate::controller::database::backend::stop::Stop;
use crate::controller::database::duties::{self, Effect, Scope};
use crate::process::clock;

/// When an action may run.
pub(super) enum Turn {
    Now,
    /// After [`Run::connect_in_turn`].
    InOrdinaryQueue,
    InNextCall,
    /// Not while the server is full, which this message reports.
    Refused(String),
}

impl<'a> Run<'a> {
    pub(super) fn turn(&self, effect: Effect, connection: &Connection<'_>) -> Turn {
        if effect != Effect::Looks && self.must_deliver() {
            return Turn::InNextCall;
        }
        if effect != Effect::Builds {
            return Turn::Now;
        }
        if let Some(message) = self.pool.full_server() {
            return Turn::Refused(message);
        }
        if connection.is_reserve() { Turn::InOrdinaryQueue } else { Turn::Now }
    }

    /// Whether the call must return soon, so that its new password reaches the Tenant's Secret.
    pub(super) const fn must_deliver(&self) -> bool {
        self.has_set_password && self.superseded.is_some() && self.created.is_none()
    }

    /// Waits for a connection, and reads the catalog.
    pub(super) async fn connect(&self, state: &mut RunState) -> Result<Connection<'a>, Stop> {
        if self.must_deliver() {
            return Err(Stop::Postponed);
        }
        if !self.has_ending(state) {
            return self.connect_in_turn(state).await;
        }
        let mut connection = self.wait_for_permit(Priority::Urgent).await?;
        connection.require_new_login();
        self.refresh_catalog(&mut connection, state).await?;
        Ok(connection)
    }

    /// Like [`Self::connect`], but never takes the reserve.
    pub(super) async fn connect_in_turn(&self, state: &mut RunState) -> Result<Connection<'a>, Stop> {
        let mut connection = tokio::select! {
            biased;
            connection = self.wait_for_permit(Priority::Ordinary) => connection?,
            () = self.until_superseded(self.overlap_left(state)) => return Err(Stop::Postponed),
        };
        self.refresh_catalog(&mut connection, state).await?;
        Ok(connection)
    }

    /// Gives up `read`, which may wait for another server, when the call's inputs change.
    pub(super) async fn unless_superseded(
        &self,
        read: impl Future<Output = Result<(), Stop>>,
    ) -> Result<(), Stop> {
        tokio::select! {
            biased;
            result = Box::pin(read) => result,
            () = self.until_superseded(None) => Err(Stop::Postponed),
        }
    }

    pub(super) fn has_ending(&self, state: &RunState) -> bool {
        // A new database has no access to end. One that was restored without its status has.
        let database = &self.job.database;
        let was_verified = database.status.identity.is_some() || database.credential_uid.is_some();
        was_verified
            && (self.worker().cluster().asks_for_ending(&state.guests)
                || self.overlap_left(state) == Some(Duration::ZERO))
    }

    /// Such a call never gives up, because no other would know what this one has created.
    fn may_create(&self) -> bool {
        (self.scope == Scope::Provision && self.job.database.status.identity.is_none())
            || self.created.is_some()
    }

    async fn wait_for_permit(&self, priority: Priority) -> Result<Connection<'a>, Stop> {
        let namespace = self.job.database.tenant_namespace();
        self.pool.connection(&self.job.instance, namespace, priority).await.map_err(Stop::Unreachable)
    }

    async fn until_superseded(&self, overlap_left: Option<Duration>) {
        let Some(superseded) = &self.superseded else { return pending().await };
        if self.may_create() {
            return pending().await;
        }
        match overlap_left {
            // If `maxOverlap` is over already, this call has had its chance to end it.
            None | Some(Duration::ZERO) => superseded.cancelled().await,
            Some(left) => timeout(left, superseded.cancelled()).await.unwrap_or_default(),
        }
    }

    /// What is left of `maxOverlap`.
    fn overlap_left(&self, state: &RunState) -> Option<Duration> {
        let deadline = duties::overlap_deadline(&self.worker().cluster(), state.login())?;
        Some(deadline.duration_since(clock::now()).try_into().unwrap_or_default())
    }
}

//! Reads a call's inputs again, and invalidates the results of earlier actions that no longer hold.

use std::borrow::Cow;

use super::Run;
use crate::controller::database::backend::pool::Connection;
use crate::controller::database::backend::worker::state::RunState;
use crate::controller::database::backend::worker::stop::Stop;
use crate::controller::database::credentials::Stored;
use crate::controller::database::duties::{DropCause, Scope};
use crate::controller::database::ownership::Ownership;

impl Run<'_> {
    /// Reads the server's catalog into `state`, and invalidates the earlier results that it contradicts.
    pub(super) async fn refresh_catalog(
        &self,
        connection: &mut Connection<'_>,
        state: &mut RunState,
    ) -> Result<(), Stop> {
        let worker = self.worker();
        let before = worker.ownership(state);
        state.catalog = worker.read_catalog(connection).await?;
        self.invalidate_stale_results(&before, state);
        Ok(())
    }

    /// Invalidates the results of earlier actions that the newly read catalog in `state` contradicts, so that those actions are
    /// repeated. `before` says which roles were Covenant's in the previous catalog.
    fn invalidate_stale_results(&self, before: &Ownership, state: &mut RunState) {
        let worker = self.worker();
        let ownership = worker.ownership(state);
        // Someone may have marked another role as Covenant's since access was ended. That role still has its sessions.
        if ownership.has_gained_role_since(before) {
            state.results.safeguards.invalidate_access_ended();
        }
        self.invalidate_closing(&ownership, state);
        // Someone may have set NOLOGIN since the test login, to lock the team out. A rotation must not undo that.
        let is_twin = state.credential().is_some_and(|stored| stored.username != worker.database.login_role);
        let current = if is_twin { &state.catalog.twin } else { &state.catalog.role };
        state.results.has_logged_in &= current.as_ref().is_some_and(|role| role.can_login);
    }

    /// After disabling roles, Covenant waits for the login attempts that were already in progress. That wait is a *closing*.
    /// Discards its progress if a role has since been enabled or dropped, and records in `state` which roles still wait.
    fn invalidate_closing(&self, ownership: &Ownership, state: &mut RunState) {
        let worker = self.worker();
        // If a disabled role has LOGIN again, new login attempts may have begun.
        for role in ownership.roles().filter(|role| role.can_login()) {
            if worker.forget_closing_of(&role.name) {
                state.results.safeguards.invalidate_access_ended();
            }
        }
        // A closing cannot finish if one of its roles was dropped, because it has to remove the password of each.
        let waiting_roles = worker.closing_roles();
        if ownership.roles().any(|role| role.found.is_none() && waiting_roles.contains(&role.name)) {
            worker.memory().closing = None;
        }
        state.results.closing_roles = worker.closing_roles();
    }

    /// Reads the Database's credential from the credential store. Covenant stores none of its own for an imported database.
    pub(super) async fn read_credential(&self) -> Result<Option<Stored>, String> {
        let database = &self.job.database;
        if database.is_import() {
            return Ok(None);
        }
        self.backend.credentials.read(&database.metadata.uid).await.map_err(|error| error.to_string())
    }

    /// Replaces this call's credential, catalog and Kubernetes objects with their current versions. If the Database's spec
    /// was edited, limits the rest of the call to `Scope::Access`, which neither creates nor drops a database.
    ///
    /// The objects are read last. Otherwise the credential could record a newer `rotate` or `revoke` request than the objects
    /// show, and their older request would look unanswered.
    pub(super) async fn refresh_inputs(
        &mut self,
        connection: &mut Connection<'_>,
        state: &mut RunState,
    ) -> Result<(), Stop> {
        // Do not retry a credential store that has failed, because the connection would be held during its timeout.
        if state.stored.is_ok() {
            state.replace_stored(self.read_credential().await);
        }
        self.refresh_catalog(connection, state).await?;

        // The Database was deleted during CREATE DATABASE, so it may no longer exist to be read.
        if matches!(self.scope, Scope::Drop(DropCause::Creation { .. })) {
            return Ok(());
        }

        let live = self.worker().read_job().await?;
        // The planner allowed creating or dropping only for the spec that it saw. Ending access is always allowed.
        if live.database.metadata.generation != self.job.database.metadata.generation {
            self.scope = Scope::Access;
        }
        self.job = Cow::Owned(live);

        // After a failover, an open session may still lead to the former server, where ending access would achieve nothing.
        // So before ending access, require a new session and repeat the reads. This recurses at most once.
        if self.must_end_access(state) && !connection.requires_new_login() {
            connection.require_new_login();
            return Box::pin(self.refresh_inputs(connection, state)).await;
        }
        Ok(())
    }
}

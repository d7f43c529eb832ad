//! Hands one action to the `Worker`, and records whether it has created a database or invalidated the Tenant's credentials.

use super::Run;
use super::log::ActionLog;
use crate::controller::database::backend::pool::Connection;
use crate::controller::database::backend::worker::state::RunState;
use crate::controller::database::backend::worker::stop::Stop;
use crate::controller::database::duties::{Action, Creation, DropCause, Duty, GrantAction};

/// How far a call has got in ending the login in the Tenant's Secret.
#[derive(Clone, Copy)]
pub(super) enum LoginInvalidation {
    NotTried,
    /// The login is closed, or its password is replaced.
    Done,
    /// An action has failed. Its commit may have happened all the same.
    Uncertain,
    /// An action has failed, but one commit is certain.
    PartlyDone,
}

impl LoginInvalidation {
    /// Whether the credentials in the Tenant's Secret are known to have stopped working.
    pub(super) const fn has_ended(self) -> bool {
        matches!(self, Self::Done | Self::PartlyDone)
    }

    /// Whether an action that disables the role or replaces its password has failed.
    pub(super) const fn has_failed(self) -> bool {
        matches!(self, Self::Uncertain | Self::PartlyDone)
    }

    /// The state after one more action that disables the role or replaces its password. An earlier failure is not forgotten,
    /// and neither is an earlier commit.
    ///
    /// `Done`: all such actions have succeeded. `Uncertain`: one has failed, and no commit is certain. `PartlyDone`: one
    /// has failed, and a commit is certain. `has_ended` is true if a commit is certain.
    const fn after(self, outcome: ActionOutcome) -> Self {
        match outcome {
            ActionOutcome::Succeeded if !self.has_failed() => Self::Done,
            ActionOutcome::Failed if !self.has_ended() => Self::Uncertain,
            ActionOutcome::Succeeded | ActionOutcome::FailedAfterCommit | ActionOutcome::Failed => {
                Self::PartlyDone
            }
        }
    }
}

/// The outcome of one action that disables a role or replaces its password.
#[derive(Clone, Copy)]
enum ActionOutcome {
    Succeeded,
    /// The action has failed, but its change is known to be committed on the primary.
    FailedAfterCommit,
    /// The action has failed, and its change may or may not be committed.
    Failed,
}

impl<'a> Run<'a> {
    /// Runs one action, and replaces the connection if that was released. Returns the connection for the next action, and the
    /// result of this one. The outer error means that the whole call must stop, for example because the leader's Lease is
    /// lost.
    pub(super) async fn dispatch_action(
        &mut self,
        duty: Duty,
        action: Action,
        mut connection: Connection<'a>,
        state: &mut RunState,
    ) -> Result<(Connection<'a>, Result<(), Stop>), Stop> {
        let log = ActionLog::start(&self.job.database, duty, &action);
        let result = match action {
            Action::Create(step) => {
                // Give the connection back after each step, so that a burst of new databases does not delay other work.
                let result = log.finish(self.create_and_record(step, connection, state).await);
                connection = self.connect(state).await?;

                // Remember the new database, so that this call can drop it if the Database was deleted meanwhile.
                if step == Creation::CreateDatabase
                    && result.is_ok()
                    && let Some(found) = &state.catalog.database
                {
                    self.created = Some(DropCause::Creation { database_oid: found.oid });
                }
                result
            }
            Action::Grant(GrantAction::Prepare) => {
                // Likewise after each batch of tables.
                let result = log.finish(self.worker().execute(action, &mut connection, state).await);
                connection.release().await;
                result
            }
            // This only reads, but may wait for other servers, so a change of the inputs cancels it.
            Action::FindDuplicate => log
                .finish(self.cancel_if_outdated(self.worker().execute(action, &mut connection, state)).await),
            _ => {
                // Only the leader may change access or drop data.
                if action.needs_live_objects() {
                    self.worker().check_leadership()?;
                }
                log.finish(self.execute_and_record(action, &mut connection, state).await)
            }
        };

        if connection.is_released() {
            connection = self.connect(state).await?;
        }
        Ok((connection, result))
    }

    /// Executes `action`, and records whether it has invalidated the credentials in the Tenant's Secret, by disabling the
    /// role or replacing its password. The Tenant's Ready condition depends on that, even if the action fails.
    async fn execute_and_record(
        &mut self,
        action: Action,
        connection: &mut Connection<'_>,
        state: &mut RunState,
    ) -> Result<(), Stop> {
        let ends_login = action.ends_login();
        let sets_password = matches!(action, Action::SetPassword { .. });
        let commits_before = self.journal.lock().unconfirmed.len();
        let result = self.worker().execute(action, connection, state).await;

        if matches!(result, Err(Stop::AwaitsLogins(..))) {
            self.awaits_logins = true;
            // The action has stopped because clients are still in the middle of logging in. An action that disables a role
            // stops after its commit, so it has succeeded. SetPassword stops before its commit, so it has changed nothing.
            if ends_login && !sets_password {
                self.login = self.login.after(ActionOutcome::Succeeded);
            }
        } else if ends_login {
            // A new entry is a commit that no standby has confirmed. It has taken effect even if the action then failed.
            let has_committed = self.journal.lock().unconfirmed.len() > commits_before;
            let outcome = match &result {
                Ok(()) => ActionOutcome::Succeeded,
                Err(_) if has_committed => ActionOutcome::FailedAfterCommit,
                Err(_) => ActionOutcome::Failed,
            };
            self.login = self.login.after(outcome);
        }

        self.has_set_password |= sets_password && result.is_ok();
        // A new password must reach the Secret soon. So from now on, if the server refuses a session because it is full,
        // release the connection and fail instead of waiting.
        if self.must_deliver() {
            connection.release_if_refused();
        }
        result
    }

    /// Executes one step in creating the database, and updates `state`: keeps a newly stored credential and the UID that it
    /// was inherited from, and discards the results from before the step.
    async fn create_and_record(
        &self,
        step: Creation,
        connection: Connection<'_>,
        state: &mut RunState,
    ) -> Result<(), Stop> {
        let ownership = self.worker().ownership(state);
        let created =
            self.worker().execute_creation_step(step, connection, state.stored(), &ownership).await?;
        state.former_uid = ownership.inherits_from.or(state.former_uid.take());
        if created.is_some() {
            state.replace_stored(Ok(created));
        }
        state.reset_results();
        Ok(())
    }
}

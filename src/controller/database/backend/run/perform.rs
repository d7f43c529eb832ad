//! Performs one action of a call, and keeps track of what the call has created and ended.

use super::Run;
use crate::controller::database::backend::act::RunState;
use crate::controller::database::backend::pool::Connection;
use crate::controller::database::backend::stop::Stop;
use crate::controller::database::duties::{Action, Creation, DropCause, GrantAction};

/// How far a call has got in ending the login in the Tenant's Secret.
#[derive(Clone, Copy)]
pub(super) enum LoginEnding {
    NotTried,
    /// The login is closed, or its password is replaced.
    Done,
    /// An action has failed. Its commit may have happened all the same.
    Uncertain,
    /// An action has failed, but one commit is certain.
    PartlyDone,
}

impl LoginEnding {
    pub(super) const fn has_ended(self) -> bool {
        matches!(self, Self::Done | Self::PartlyDone)
    }

    pub(super) const fn has_failed(self) -> bool {
        matches!(self, Self::Uncertain | Self::PartlyDone)
    }

    /// The state after one more action that ends the login.
    const fn after(self, has_succeeded: bool, has_committed: bool) -> Self {
        if has_succeeded && !self.has_failed() {
            Self::Done
        } else if has_succeeded || has_committed || self.has_ended() {
            Self::PartlyDone
        } else {
            Self::Uncertain
        }
    }
}

impl<'a> Run<'a> {
    /// Returns the connection for the next action, and the result of this one. Fails if the call cannot go on.
    pub(super) async fn perform(
        &mut self,
        action: Action,
        mut connection: Connection<'a>,
        state: &mut RunState,
    ) -> Result<(Connection<'a>, Result<(), Stop>), Stop> {
        let result = match action {
            Action::Create(step) => {
                // Give the connection back after each step, so that a burst of new databases does not delay other work.
                let result = self.create(step, connection, state).await;
                connection = self.connect(state).await?;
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
                let result = self.worker().act(action, &mut connection, state).await;
                connection.release().await;
                result
            }
            Action::FindDuplicate => {
                self.unless_superseded(self.worker().act(action, &mut connection, state)).await
            }
            _ => {
                if action.needs_live_objects() {
                    self.worker().check_leadership()?;
                }
                self.act(action, &mut connection, state).await
            }
        };
        if connection.is_released() {
            connection = self.connect(state).await?;
        }
        Ok((connection, result))
    }

    /// Carries out `action`, and notes what it has done to the login in the Tenant's Secret.
    async fn act(
        &mut self,
        action: Action,
        connection: &mut Connection<'_>,
        state: &mut RunState,
    ) -> Result<(), Stop> {
        let ends_login = action.ends_login();
        let sets_password = matches!(action, Action::SetPassword { .. });
        let commits_before = self.journal.lock().unconfirmed.len();
        let result = self.worker().act(action, connection, state).await;
        if matches!(result, Err(Stop::AwaitsLogins(..))) {
            self.awaits_logins = true;
            // The wait follows the closing of a login, but precedes a new password.
            if ends_login && !sets_password {
                self.login = self.login.after(true, true);
            }
        } else if ends_login {
            let has_committed = self.journal.lock().unconfirmed.len() > commits_before;
            self.login = self.login.after(result.is_ok(), has_committed);
        }
        self.has_set_password |= sets_password && result.is_ok();
        if self.must_deliver() {
            connection.release_if_refused();
        }
        result
    }

    async fn create(
        &self,
        step: Creation,
        connection: Connection<'_>,
        state: &mut RunState,
    ) -> Result<(), Stop> {
        let ownership = self.worker().ownership(state);
        let created = self.worker().create(step, connection, state.stored(), &ownership).await?;
        state.former_uid = ownership.inherits_from.or(state.former_uid.take());
        if created.is_some() {
            state.replace(Ok(created));
        }
        state.forget();
        Ok(())
    }
}

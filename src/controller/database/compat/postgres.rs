//! Functions that Covenant no longer uses, kept for code written against earlier versions of this crate.

use crate::controller::database::postgres::session::SHORT;
use crate::controller::database::postgres::{Commit, LoginChange, PgError, PgErrorKind, Session, statements};
use crate::controller::database::rotation::Logins;
use crate::controller::database::server::{marker, twin_name};

impl Session {
    /// Applies `changes` in one transaction, and commits if `is_still_wanted` resolves to true. Returns whether it
    /// committed.
    #[deprecated(note = "this does not say whether a synchronous standby has confirmed the commit")]
    pub async fn change_logins(
        &self,
        changes: &[LoginChange<'_>],
        is_still_wanted: impl Future<Output = bool>,
    ) -> Result<bool, PgError> {
        match self.commit_logins(changes, is_still_wanted).await? {
            Commit::RolledBack => Ok(false),
            Commit::Cancelled(cancelled) if cancelled.answer.is_none() => Err(PgError {
                kind: PgErrorKind::TimedOut,
                message: "cannot change the login: the server did not answer the COMMIT".to_owned(),
            }),
            // If the server answered a cancelled COMMIT, it has committed locally. Only the wait for a standby was cut
            // short.
            Commit::Confirmed | Commit::Cancelled(_) => Ok(true),
        }
    }

    /// Replaces the comment on a role.
    #[deprecated(note = "this does not check that the role is unchanged since it was inspected")]
    pub async fn set_marker(&self, role: &str, marker: &str) -> Result<(), PgError> {
        let action = format!("cannot set the comment on role \"{role}\"");
        self.run(SHORT, &action, &statements::set_marker(role, marker)).await
    }

    /// Disables the second login role of `owner`, and drops it if `drops` is set. Does nothing unless that role belongs to
    /// the PostgreSQLDatabase with this UID.
    #[deprecated(note = "use `close_for_drop` or `drop_marked_role`")]
    pub async fn remove_twin(&self, owner: &str, uid: &str, drops: bool) -> Result<(), PgError> {
        let twin = twin_name(owner);
        let found = self.inspect("", owner, uid).await?.twin;
        if found.is_none_or(|found| found.comment != Some(marker(uid))) {
            return Ok(());
        }
        if drops { self.drop_marked_role(&twin, uid).await } else { self.close_for_drop(&[&twin], uid).await }
    }

    /// The names of the settings in which `owner` and its second login role differ.
    #[deprecated(note = "use `role_settings`")]
    pub async fn twin_differences(&self, owner: &str, database: &str) -> Result<Vec<String>, PgError> {
        let current = &self.role_settings(owner, database).await?;
        let next = &self.role_settings(&twin_name(owner), database).await?;
        Ok(Logins { database, is_shared: false, owner, current, next }.differing_names())
    }
}

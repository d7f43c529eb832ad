//! Carries out the steps of a drop.
//!
//! For a database that Covenant created, the logins are disabled first, so that access ends even if a later step is blocked.
//! The database and its role are then renamed, so that the drop cannot hit a new database with the same name. An imported
//! database is dropped by logging in as its owner.

use crate::api::conditions::{ConditionStatus, DatabaseCondition, DatabaseReason, READY};
use crate::api::stored_phrases::DROP_PENDING;
use crate::api::texts::AWAITS_LOGINS;
use crate::controller::database::backend::ChangeKind;
use crate::controller::database::backend::logins::await_attempts::{LOGIN_WAIT, Progress};
use crate::controller::database::backend::logins::disable::disabled_message;
use crate::controller::database::backend::pool::Connection;
use crate::controller::database::backend::worker::Worker;
use crate::controller::database::backend::worker::stop::Stop;
use crate::controller::database::duties::{
    DROP_STARTED, DropAction, DropBlockers, DropCause, Remains, Scope, is_data_gone, started_message,
};
use crate::controller::database::ownership::Ownership;
use crate::controller::database::postgres::{PgError, PgErrorKind, Session};
use crate::controller::database::server::{drop_name, twin_name};
use crate::objects::Database;
use crate::process::clock;
use crate::rules::conditions::{Wanted, merged};
use crate::rules::reported;

impl Worker<'_> {
    /// Records the start of the drop in the Database's status. Fails if the Database has changed since it was read.
    pub(super) async fn start_drop(&self, ownership: &Ownership) -> Result<(), Stop> {
        let mut status = self.database.status.clone();
        let message = started_message(is_data_gone(ownership));
        let condition = |type_, status, reason| Wanted { type_, status, reason, message: message.clone() };
        let wanted = [
            condition(READY, ConditionStatus::False, DatabaseReason::Dropping.as_str()),
            condition(DROP_STARTED, ConditionStatus::True, "ReclaimPolicyDelete"),
        ];
        status.conditions =
            merged(&status.conditions, wanted, self.database.metadata.generation, clock::now());
        let warning = (!is_data_gone(ownership)).then_some(DatabaseCondition::DropPending);
        reported::qualify(&mut status.conditions, warning, clock::now());
        self.write_status(status).await
    }

    /// Takes one step in dropping a database that Covenant created. The last step, `Done`, deletes the stored credential.
    pub(super) async fn drop_provisioned(
        &self,
        connection: &Connection<'_>,
        ownership: &Ownership,
        action: &DropAction,
    ) -> Result<(), Stop> {
        let uid = self.uid();
        let remains = Remains::of(ownership);
        if *action == DropAction::Done {
            return self.backend.credentials.remove(uid).await.map_err(|error| {
                let message = format!("{} It cannot be removed: {error}", remains.progress());
                Stop::Failed(DatabaseReason::CredentialStoreFailed, message)
            });
        }

        let session = connection.session().ok_or(Stop::Outdated)?;
        let roles: Vec<&str> = remains.roles.iter().map(String::as_str).collect();
        match self.take_drop_step(session, action, ownership, &roles).await {
            Ok(()) => Ok(()),
            Err(error) => self.fail_drop(session, error).await,
        }
    }

    /// Terminates the sessions of the roles that the drop has disabled.
    pub(super) async fn end_sessions_for_drop(
        &self,
        connection: &Connection<'_>,
        ownership: &Ownership,
    ) -> Result<(), Stop> {
        let remains = Remains::of(ownership);
        let session = connection.session().ok_or(Stop::Outdated)?;
        let roles: Vec<&str> = remains.roles.iter().map(String::as_str).collect();
        match session.end_sessions_of_closed(&roles).await {
            Ok(()) => Ok(()),
            Err(error) => self.fail_drop(session, error).await,
        }
    }

    /// Waits briefly for the login attempts that were in progress when the drop disabled the roles, because they could end up
    /// in a new database of the same name. Fails with `AwaitsLogins` while some are left, so that a later call continues.
    pub(super) async fn await_dropped_logins(
        &self,
        connection: &mut Connection<'_>,
        ownership: &Ownership,
    ) -> Result<(), Stop> {
        // Do not wait if the Database was deleted during CREATE DATABASE: its password was never delivered, and no later
        // call would finish this drop.
        if matches!(self.cluster().scope, Scope::Drop(DropCause::Creation { .. })) {
            return Ok(());
        }

        let remains = Remains::of(ownership);
        let roles: Vec<&str> = remains.roles.iter().map(String::as_str).collect();
        match self.await_logins(connection, &roles, LOGIN_WAIT).await {
            Ok(Progress::Finished { .. }) => Ok(()),
            Ok(Progress::Waiting) => Err(Stop::AwaitsLogins(
                DatabaseReason::Dropping,
                format!("{} {AWAITS_LOGINS}", remains.progress()),
            )),
            Err(Stop::Failed(_, message)) => {
                let session = connection.session().ok_or(Stop::Outdated)?;
                self.fail_drop(session, PgError { kind: PgErrorKind::Other, message }).await
            }
            Err(stop) => Err(stop),
        }
    }

    /// Fails with a report of how far the drop has got, and of what blocks it.
    async fn fail_drop(&self, session: &Session, error: PgError) -> Result<(), Stop> {
        let uid = self.uid();
        let Database { database: name, login_role: role, .. } = self.database;
        if session.is_closed() {
            return Err(error.into());
        }
        // Inspect the server again for an accurate report, because the failed step may have been partly applied.
        let remains = Remains::of(&self.ownership_in(&session.inspect(name, role, uid).await?));
        Err(blocked_drop(&remains, &session.drop_blockers(&remains).await?, error))
    }

    /// Runs the SQL of one step of a drop, and reports the change. The database and its owner are renamed before they are
    /// dropped, so that a late DROP cannot hit a new database with the same name.
    async fn take_drop_step(
        &self,
        session: &Session,
        action: &DropAction,
        ownership: &Ownership,
        roles: &[&str],
    ) -> Result<(), PgError> {
        let uid = self.uid();
        let Database { database: name, login_role: role, .. } = self.database;

        match action {
            DropAction::CloseLogins => {
                let mut closed = session.close_for_drop(roles, uid).await;
                // An application's open transaction can lock its own role indefinitely. Terminate its sessions and try
                // again.
                if closed.as_ref().is_err_and(|error| error.kind == PgErrorKind::Locked) {
                    self.check_leadership()?;
                    session.end_sessions(roles).await?;
                    closed = session.close_for_drop(roles, uid).await;
                }
                closed?;
                session.end_sessions_of_closed(roles).await?;

                let mut what = disabled_message(roles);
                // While the data still exists, the message also announces the drop.
                if self.database.awaits_drop() && !is_data_gone(ownership) {
                    what = format!("{DROP_PENDING} {what}");
                }
                self.report_change(ChangeKind::LoginClosed, what);
            }
            DropAction::Rename { with_database, evidence } => {
                session.regain_membership(role).await?;
                session.rename_for_drop(with_database.then_some(name), role, uid, evidence).await?;
                self.report_change(ChangeKind::RenamedForDrop, renamed_message(role, *with_database, uid));
            }
            DropAction::DropDatabase => {
                session.drop_renamed_database(uid).await?;
                self.report_change(ChangeKind::DatabaseDropped, format!("Dropped database {name:?}"));
            }
            // The twin is the second login role, which rotations use.
            DropAction::DropTwin => {
                let twin = twin_name(role);
                session.drop_marked_role(&twin, uid).await?;
                self.report_change(ChangeKind::RoleDropped, format!("Dropped role {twin:?}"));
            }
            DropAction::DropRole => {
                session.drop_renamed_role(uid).await?;
                self.report_change(ChangeKind::RoleDropped, format!("Dropped role {role:?}"));
            }
            // This step has no SQL. The caller deletes the stored credential.
            DropAction::Done => {}
        }
        Ok(())
    }

    /// Drops an imported database by logging in as its owner, with the credential in `spec.credentialRef`. The role is kept.
    pub(super) async fn drop_imported(
        &self,
        connection: &mut Connection<'_>,
        ownership: &Ownership,
    ) -> Result<(), Stop> {
        let database = self.database;
        let (Some(location), Some(evidence), Some(found)) =
            (&database.credential, &database.status.identity, &ownership.database.found)
        else {
            let message =
                missing_fact_message(database.credential.is_some(), database.status.identity.is_some());
            return Err(Stop::Failed(DatabaseReason::ConflictOnDelete, message.to_owned()));
        };

        let credential = self.backend.credentials.imported(&location.mount, &location.path).await?.credential;
        let access = connection.access.clone();
        let opened = self.log_in_with(connection, &credential, &access.database).await;
        let session = opened.map_err(|error| Stop::login(error, database))?;

        // The login may have been slow. Do not drop if the objects were edited, or leadership was lost, in the meantime.
        self.check_objects().await?;
        self.check_leadership()?;
        if let Err(error) = session.drop_own_database(&database.database, evidence).await {
            if session.is_closed() {
                return Err(error.into());
            }
            let remains = Remains::of_import(&database.database, found);
            return Err(blocked_drop(&remains, &session.drop_blockers(&remains).await?, error));
        }

        self.report_change(ChangeKind::DatabaseDropped, format!("Dropped database {:?}", database.database));
        Ok(())
    }
}

fn renamed_message(role: &str, with_database: bool, uid: &str) -> String {
    let database = if with_database { " and its database" } else { "" };
    format!("Renamed role {role:?}{database} to {:?}", drop_name(uid))
}

/// Says why the drop of an imported database cannot begin.
const fn missing_fact_message(has_credential_ref: bool, was_verified: bool) -> &'static str {
    if !has_credential_ref {
        "Covenant must log in as the owner to drop an imported database, but spec.credentialRef is not set."
    } else if !was_verified {
        "The status has no record that this import was verified, so Covenant cannot tell whether it would drop the right \
         database."
    } else {
        "The imported database was not found on the server."
    }
}

/// Converts the error of a drop step into a failure that says how far the drop got and what blocks it.
fn blocked_drop(remains: &Remains, blockers: &DropBlockers, error: PgError) -> Stop {
    // An unexpected "already exists" or "does not exist" means that the server has changed since it was inspected.
    let is_mismatch = matches!(error.kind, PgErrorKind::Exists | PgErrorKind::Missing);
    // "In use" without a listed blocker still means that a session was in the way. It may have ended since, or Covenant may
    // now be allowed to end it.
    let had_session = error.kind == PgErrorKind::InUse && blockers.all.is_empty();
    match Stop::from(error) {
        Stop::Failed(_, error) if is_mismatch => {
            let message =
                format!("{} The server has changed, and is inspected again: {error}.", remains.progress());
            Stop::Failed(DatabaseReason::ConflictOnDelete, message)
        }
        Stop::Failed(_, error) => {
            let (reason, message) = remains.report(blockers, &error);
            Stop::Failed(if had_session { DatabaseReason::DropBlockedBySessions } else { reason }, message)
        }
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_session_that_has_ended_since_is_still_the_reason() {
        for (kind, expected) in [
            (PgErrorKind::InUse, DatabaseReason::DropBlockedBySessions),
            (PgErrorKind::Other, DatabaseReason::DropBlocked),
        ] {
            let error = PgError { kind, message: "refused".to_owned() };
            let stop = blocked_drop(&Remains::default(), &DropBlockers::default(), error);
            assert!(matches!(stop, Stop::Failed(reason, _) if reason == expected), "{stop:?}");
        }
    }

    #[test]
    fn only_a_database_that_was_renamed_is_mentioned() {
        assert_eq!(
            renamed_message("shop", true, "1"),
            r#"Renamed role "shop" and its database to "covenant-drop-1""#
        );
        assert_eq!(renamed_message("shop", false, "1"), r#"Renamed role "shop" to "covenant-drop-1""#);
    }

    #[test]
    fn the_drop_of_an_import_names_the_fact_that_is_missing() {
        for (has_credential_ref, was_verified, expected) in [
            (false, true, "spec.credentialRef is not set"),
            (true, false, "no record that this import was verified"),
            (true, true, "not found on the server"),
        ] {
            let message = missing_fact_message(has_credential_ref, was_verified);
            assert!(message.contains(expected), "{message}");
        }
    }
}

//! Drops a database. Every drop goes through [`Worker::drop_database`], which requires a [`DropCause`].
//!
//! For a database that Covenant created, the logins are disabled first, so that access ends even if a later step is blocked.
//! The database and its role are then renamed, so that the drop cannot hit a new database with the same name. An imported
//! database is dropped by logging in as its owner.

use super::ChangeKind;
use super::job::Worker;
use super::stop::Stop;
use crate::api::conditions::DatabaseReason;
use crate::controller::database::binding::{Database, Observation};
use crate::controller::database::postgres::{Login, PgError, PgErrorKind, Session};
use crate::controller::database::provision::{
    DropAction, DropBlockers, DropCause, Remains, drop_name, lost_marker, next_drop_action,
};
use crate::controller::database::rotation::twin_name;

/// The maximum number of iterations of the drop loop. A normal drop takes five. A second login role adds one, and a retry
/// adds one more.
const MAX_STEPS: usize = 8;

impl Worker<'_> {
    /// Drops the database, after checking that `cause` really applies to it.
    pub(super) async fn drop_database(&self, cause: DropCause) -> Result<Observation, Stop> {
        match cause {
            DropCause::Deletion if !self.database.is_to_be_dropped() => Err(unrequested()),
            DropCause::Deletion if self.database.is_import() => self.drop_imported().await,
            _ => self.drop_provisioned(cause).await,
        }
    }

    /// Drops a database that Covenant created, and its roles, one step at a time. Then removes the stored credential.
    async fn drop_provisioned(&self, cause: DropCause) -> Result<Observation, Stop> {
        let uid = self.uid();
        let Database { database: name, login_role: role, status, .. } = self.database;
        let (mut has_ended_sessions, mut has_repeated) = (false, false);
        for _ in 0..MAX_STEPS {
            let (connection, found) = self.inspect().await?;
            let Some(session) = connection.session() else { continue };
            if !cause.covers(&found) {
                return Err(unrequested());
            }
            if let Some(message) = lost_marker(uid, role, status.identity.as_ref(), &found) {
                return Err(Stop::Failed(DatabaseReason::ConflictOnDelete, message));
            }
            self.check_leadership()?;
            let remains = Remains::of_provisioned(uid, name, role, &found);
            let action = next_drop_action(uid, role, &found);
            if action == DropAction::Done {
                drop(connection);
                self.backend.credentials.remove(uid).await.map_err(|error| {
                    let message = format!("{} It cannot be removed: {error}", remains.progress());
                    Stop::Failed(DatabaseReason::CredentialStoreFailed, message)
                })?;
                return Ok(Observation::Dropped { kept_role: None, kept_database: found.database.is_some() });
            }
            let roles: Vec<&str> = remains.roles.iter().map(String::as_str).collect();
            let step = async {
                // Terminate leftover sessions: an earlier attempt may have disabled the logins but failed to end their
                // sessions.
                if !has_ended_sessions && action != DropAction::CloseLogins {
                    session.end_sessions_of_closed(&roles).await?;
                }
                self.take_drop_step(session, &action, &roles).await
            };
            let Err(error) = step.await else {
                has_ended_sessions = true;
                continue;
            };
            if session.is_closed() {
                return Err(error.into());
            }
            // Inspect the server again for an accurate report, because the failed step may have been partly applied.
            let found = session.inspect(name, role, uid).await?;
            let remains = Remains::of_provisioned(uid, name, role, &found);
            let blockers = session.drop_blockers(&remains).await?;
            // The database was in use, but no session blocks the drop now. That session probably just ended, so retry once.
            if error.kind == PgErrorKind::InUse && blockers.all.is_empty() && !has_repeated {
                has_repeated = true;
                continue;
            }
            return Err(blocked(&remains, &blockers, error));
        }
        Err(Stop::Failed(
            DatabaseReason::ConflictOnDelete,
            "The database changes while it is being dropped; it is tried again.".to_owned(),
        ))
    }

    async fn take_drop_step(
        &self,
        session: &Session,
        action: &DropAction,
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
                    session.end_sessions(roles).await?;
                    closed = session.close_for_drop(roles, uid).await;
                }
                closed?;
                session.end_sessions_of_closed(roles).await?;
                let roles: Vec<String> = roles.iter().map(|role| format!("{role:?}")).collect();
                let what = format!("Closed {} and ended all sessions", roles.join(" and "));
                self.changed(ChangeKind::LoginClosed, what);
            }
            DropAction::Rename { with_database, evidence } => {
                session.rename_for_drop(with_database.then_some(name), role, uid, evidence).await?;
                let what = format!("Renamed role {role:?} and its database to {:?}", drop_name(uid));
                self.changed(ChangeKind::RenamedForDrop, what);
            }
            DropAction::DropDatabase => {
                session.drop_renamed_database(uid).await?;
                self.changed(ChangeKind::DatabaseDropped, format!("Dropped database {name:?}"));
            }
            DropAction::DropTwin => {
                let twin = twin_name(role);
                session.drop_marked_role(&twin, uid).await?;
                self.changed(ChangeKind::RoleDropped, format!("Dropped role {twin:?}"));
            }
            DropAction::DropRole => {
                session.drop_renamed_role(uid).await?;
                self.changed(ChangeKind::RoleDropped, format!("Dropped role {role:?}"));
            }
            DropAction::Done => {}
        }
        Ok(())
    }

    async fn drop_imported(&self) -> Result<Observation, Stop> {
        let database = self.database;
        let (Some(location), Some(evidence)) = (&database.credential, &database.status.identity) else {
            return Err(unrequested());
        };
        let dropped = |kept_database| {
            Ok(Observation::Dropped { kept_role: Some(database.login_role.clone()), kept_database })
        };
        let (mut connection, found) = self.inspect().await?;
        let Some(found) = found.database else { return dropped(false) };
        if found.oid != evidence.database_oid || found.owner != database.login_role {
            return dropped(true);
        }
        let credential = self.backend.credentials.imported(&location.mount, &location.path).await?.credential;
        self.check_leadership()?;
        let (user, password) = (credential.username.as_str(), credential.password.expose());
        let login = Login { user, password, database: &connection.access.database.clone() };
        let session = connection.log_in(&login).await.map_err(|error| Stop::login(error, database))?;
        if let Err(error) = session.drop_own_database(&database.database, evidence).await {
            if session.is_closed() {
                return Err(error.into());
            }
            let remains = Remains::of_import(&database.database, &found);
            return Err(blocked(&remains, &session.drop_blockers(&remains).await?, error));
        }
        self.changed(ChangeKind::DatabaseDropped, format!("Dropped database {:?}", database.database));
        dropped(false)
    }
}

fn unrequested() -> Stop {
    let message = "No deletion with reclaimPolicy Delete asks for this drop, so nothing is dropped.";
    Stop::Failed(DatabaseReason::ConflictOnDelete, message.to_owned())
}

/// Converts the error of a drop step into a failure that says how far the drop got and what blocks it.
fn blocked(remains: &Remains, blockers: &DropBlockers, error: PgError) -> Stop {
    let is_mismatch = matches!(error.kind, PgErrorKind::Exists | PgErrorKind::Missing);
    match Stop::from(error) {
        Stop::Failed(_, error) if is_mismatch => {
            let message =
                format!("{} The server has changed, and is inspected again: {error}.", remains.progress());
            Stop::Failed(DatabaseReason::ConflictOnDelete, message)
        }
        Stop::Failed(_, error) => {
            let (reason, message) = remains.report(blockers, &error);
            Stop::Failed(reason, message)
        }
        unreachable @ Stop::Unreachable(_) => unreachable,
    }
}

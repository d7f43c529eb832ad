//! Drops a database and its role: what Covenant has made under names that nobody else asks for, what was imported by the login
//! of its own role.

use super::job::Job;
use super::stop::Stop;
use crate::api::conditions::DatabaseReason;
use crate::controller::database::binding::{Database, Observation};
use crate::controller::database::postgres::{Login, PgError, PgErrorKind};
use crate::controller::database::provision::{DropAction, next_drop_action};

/// The most rounds: a drop takes four.
const ROUNDS: usize = 8;

impl Job<'_> {
    /// Drops until nothing is left, then forgets the credential.
    pub(super) async fn leave(&self) -> Result<Observation, Stop> {
        let uid = self.uid();
        let Database { database: name, login_role: role, .. } = self.database;
        for _ in 0..ROUNDS {
            let (turn, found) = self.look().await?;
            let Some(session) = turn.session() else { continue };
            self.may_write()?;
            let done = match next_drop_action(uid, role, &found) {
                DropAction::Rename { with_database, evidence } => {
                    session.rename_for_drop(with_database.then_some(name), role, uid, &evidence).await
                }
                DropAction::DropDatabase => session.drop_renamed_database(uid).await,
                DropAction::DropRole => session.drop_renamed_role(uid).await,
                DropAction::Done => {
                    drop(turn);
                    self.servers.store.remove(uid).await?;
                    return Ok(Observation::Dropped { kept_role: None });
                }
            };
            done.map_err(not_dropped)?;
        }
        Err(Stop::Failed(
            DatabaseReason::ConflictOnDelete,
            "The database changes while it is being dropped; it is tried again.".to_owned(),
        ))
    }

    pub(super) async fn leave_import(&self) -> Result<Observation, Stop> {
        let database = self.database;
        let (Some(place), Some(evidence)) = (&database.credential, &database.status.identity) else {
            return Ok(Observation::Dropped { kept_role: None });
        };
        let credential = self.servers.store.imported(&place.mount, &place.path).await?.credential;
        let (mut turn, found) = self.look().await?;
        // What has the name by now is another database.
        if found.database.is_some_and(|found| found.oid == evidence.database_oid) {
            self.may_write()?;
            let (user, password) = (credential.username.as_str(), credential.password.expose());
            let login = Login { user, password, database: &turn.access.database.clone() };
            let session = turn.log_in(&login).await;
            let session = session.map_err(|fault| Stop::login(fault, database))?;
            session.drop_own_database(&database.database, evidence).await.map_err(not_dropped)?;
        }
        Ok(Observation::Dropped { kept_role: Some(database.login_role.clone()) })
    }
}

fn not_dropped(fault: PgError) -> Stop {
    match fault.kind {
        PgErrorKind::NotPermitted | PgErrorKind::InUse | PgErrorKind::DependedOn | PgErrorKind::Other => {
            Stop::Failed(DatabaseReason::ConflictOnDelete, fault.message)
        }
        _ => fault.into(),
    }
}
